// SPDX-License-Identifier: Apache-2.0
// Reads an API page by page. A page's last records are committed together with the position of the next page, so a kill
// repeats no page. A page that is read again (it was interrupted, or is polled) may have changed, so its records are
// recognised by their digests: any number of them if its start is unchanged, and otherwise kMaxRemembered in any order.
#include "connectors/http/source.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "connectors/http/page_client.hpp"
#include "connectors/http/position.hpp"
#include "core/diagnostics.hpp"
#include "runtime/config/units.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::http {

using core::Result;

namespace {

constexpr std::size_t kMaxRemembered = 20'000, kMaxVisitedPages = 100'000;
/// Those of the previous poll, the new ones, and the overlaps of pages.
constexpr std::size_t kMaxKnown = 3 * kMaxRemembered;
/// An ETag may cover only the body, so a 304 can hide that a next page has appeared.
constexpr std::uint64_t kMaxUnmodifiedPolls = 9;

class PagedSource final : public core::Source {
 public:
  PagedSource(std::string name, Options options, std::unique_ptr<Api> api)
      : name_(std::move(name)), options_(std::move(options)), api_(std::move(api)) {}

  bool redelivers() const override { return false; }

  Result<void> run(core::Intake& intake) override {
    intake_ = &intake;
    auto result = read();
    if (result || result.error().kind == core::ErrorKind::cancelled) return core::ok();
    const auto page = position_.pages_before > 0 ? ": page " + std::to_string(position_.pages_before + 1) : "";
    result.error().message = name_ + page + ": " + api_->hide_secrets(result.error().message);
    return result;
  }

 private:
  Result<void> read() {
    FLEXI_TRY(position_, Position::parse(intake_->checkpoint()));
    FLEXI_TRY(first_page_, pages_.first_page());
    if (position_.finished && !options_.polls()) {
      intake_->report_notice(name_ + " has already been read (to read it again, use `copy --restart` or `sources "
                                     "reset`; to poll it, add #every=1m)");
      return core::ok();
    }
    if (std::exchange(position_.parameter, options_.parameter()) != options_.parameter() && !position_.page.empty())
      return core::invalid_argument("the stored position belongs to other paging options: restore them, or use `copy "
                                    "--restart` or `sources reset`");
    position_.finished = false;
    report_misplaced_options();
    count_unmatched();
    do {
      FLEXI_TRY(poll());
      intake_->report_caught_up();
    } while (options_.polls() && intake_->sleep(options_.every));
    return core::ok();
  }

  Result<void> poll() {
    visited_.clear();
    FLEXI_TRY(position_.page.empty() && !knows_first_page_ ? detect_first_page() : core::ok());
    for (std::int64_t empty_pages = 0; empty_pages < options_.max_empty_pages;) {
      FLEXI_TRY(auto page, pages_.fetch(*intake_, requested_page(),
                                        position_.unmodified_polls < kMaxUnmodifiedPolls ? position_.etag : ""));
      position_.unmodified_polls = page ? 0 : position_.unmodified_polls + 1;
      FLEXI_TRY(const bool has_next, page ? take_page(*page) : Result<bool>(false));
      intake_->report_connected();
      if (!has_next) return push();
      empty_pages = page->size == 0u ? empty_pages + 1 : 0;
    }
    if (!options_.polls_last_page())
      intake_->diagnostics().report("pages-missed"_code,
                                    "stopped after " + std::to_string(options_.max_empty_pages) +
                                        " empty pages, and resumes there next time",
                                    "to read on, raise max_empty_pages");
    return push();
  }

  Result<void> detect_first_page() {
    FLEXI_TRY(const auto numbering, pages_.detect_numbering(*intake_));
    if (numbering == PageClient::Numbering::unclear)
      intake_->diagnostics().report("pages-missed"_code, "reading starts at page 1, but the API may count from 0",
                                    "add " + options_.page_param + "=0 or " + options_.page_param + "=1 to the query");
    if (numbering == PageClient::Numbering::from_zero) detected_first_page_ = "0";
    return core::ok();
  }

  /// Empty: the one that the address names.
  const std::string& requested_page() const { return position_.page.empty() ? detected_first_page_ : position_.page; }
  const std::string& current_page() const { return requested_page().empty() ? first_page_ : requested_page(); }

  /// Adds its new records and moves the position. @return whether another page follows
  Result<bool> take_page(Page& page) {
    if (position_.page.empty() && page.diagnostic) intake_->diagnostics().report(*page.diagnostic);
    knows_first_page_ |= position_.page.empty() && page.size != 0u;
    if (pages_may_overlap()) report_if_stuck(page);
    if (repeats_previous(page) || (options_.is_numbered() && page.size == 0u)) page = {};
    FLEXI_TRY(const auto next, find_next(page));
    const auto sequence = position_.sequence;
    position_.etag.clear();
    FLEXI_TRY(add_new_records(page));
    if (next.empty()) {
      end_poll(page);
      return false;
    }
    FLEXI_TRY(refuse_loop(next));
    remember(page);
    move_to(next, page.digest);
    FLEXI_TRY(position_.sequence != sequence || !options_.polls_all_pages() ? push() : core::ok());
    return true;
  }

  /// Some APIs answer with their last page again when asked for a later one.
  bool repeats_previous(const Page& page) {
    if (page.size == 0u || page.digest != position_.previous_digest ||
        !(options_.is_numbered() || page.next == position_.page))
      return false;
    if (position_.pages_before == 1 && !options_.parameter().empty())
      intake_->diagnostics().report("pages-missed"_code, "the second page equals the first",
                                    "if there should be more, check that the API takes the parameter " +
                                        options_.parameter());
    return true;
  }

  /// @param page is replaced if it has to be read again @return empty: it is the last
  Result<std::string> find_next(Page& page) {
    if (!options_.is_numbered()) return page.next == current_page() ? "" : page.next;
    if (page.size == 0u) return std::string();
    const auto number = static_cast<std::uint64_t>(runtime::number_without_unit(current_page()).value_or(0));
    if (options_.page_param.empty()) return std::to_string(number + *page.size);
    const auto next = std::to_string(number + 1);
    if (!options_.polls_last_page() || page.size == full_page_size_) return next;
    // The page may still grow. It is complete only if it is read after the next one has begun.
    FLEXI_TRY(const auto following, pages_.fetch(*intake_, next));
    if (following->size == 0u || following->digest_of_first(*page.size) == page.digest) return std::string();
    FLEXI_TRY(auto complete, pages_.fetch(*intake_, requested_page()));
    page = std::move(*complete);
    full_page_size_ = std::max(full_page_size_, *page.size);
    return next;
  }

  Result<void> refuse_loop(const std::string& next) {
    if (visited_.size() == kMaxVisitedPages) visited_.clear();
    visited_.insert(runtime::murmur64(current_page()));
    const auto digest = runtime::murmur64(next);
    if (!visited_.contains(digest) && digest != position_.looping_next) return core::ok();
    position_.looping_next = digest;
    FLEXI_TRY(push());
    return core::invalid_argument(
        "its next page has already been read, so the API's pages form a loop: check the paging options");
  }

  Result<void> add_new_records(const Page& page) {
    const bool has_same_start = page.digest_of_first(position_.taken) == position_.taken_digest;
    if (!has_same_start && position_.taken > kMaxRemembered) report_repeats();
    const auto already_taken = has_same_start ? position_.taken : 0;
    for (std::size_t count = 0; const auto& item : page.records) {
      const auto match = unmatched_.find(item.digest);
      const bool is_known = match != unmatched_.end() && match->second-- > 0;
      if (++count <= already_taken || is_known) continue;
      if (position_.known.size() < kMaxKnown) position_.known.push_back(item.digest);
      const auto key = std::to_string(++position_.sequence);
      const core::Origin origin{.partition = "pages",
                                .sequence = position_.sequence,
                                .dedup_key = key,
                                .is_csv_row = page.has_csv_rows,
                                .defect = item.defect,
                                .cell_format = page.cell_format};
      if (intake_->add({.value = item.value, .content_type = page.content_type}, origin) ||
          count == page.records.size())
        continue;
      mark_taken(page, count);
      FLEXI_TRY(push());
    }
    if (!page.records.empty()) mark_taken(page, page.records.size());
    return core::ok();
  }

  void mark_taken(const Page& page, std::size_t count) {
    position_.taken = count;
    position_.taken_digest = page.digest_of_first(count);
  }

  /// A cursor such as $.items[-1].updated is often inclusive. Elsewhere, equal records on different pages are different
  /// records.
  bool pages_may_overlap() const {
    return options_.cursor_path &&
           std::ranges::any_of(options_.cursor_path->segments, [](auto& segment) { return segment.index.has_value(); });
  }

  /// An inclusive cursor cannot pass more equal values than fit on a page.
  void report_if_stuck(const Page& page) {
    if (page.next == position_.page && full_page_size_ > 1 && page.size >= full_page_size_)
      intake_->diagnostics().report("pages-missed"_code,
                                    "a whole page has the same " + options_.cursor +
                                        ", so later items may be out of reach",
                                    "ask for larger pages");
    full_page_size_ = std::max(full_page_size_, page.size.value_or(0));
  }

  /// Decides which records are skipped on the pages after this one.
  void remember(const Page& page) {
    if (pages_may_overlap() || options_.polls_all_pages()) add_to_seen(page);
    if (!options_.polls_all_pages()) return forget_unseen();
    if (!pages_may_overlap()) return;
    for (const auto& item : page.records)
      if (position_.known.size() < kMaxKnown) position_.known.push_back(item.digest);
    count_unmatched();
  }

  void add_to_seen(const Page& page) {
    for (const auto& item : page.records)
      if (position_.seen.size() < kMaxRemembered) position_.seen.push_back(item.digest);
  }

  void forget_unseen() {
    position_.known = std::exchange(position_.seen, {});
    count_unmatched();
  }

  void count_unmatched() {
    unmatched_.clear();
    for (const auto digest : position_.known) ++unmatched_[digest];
    for (const auto digest : position_.seen) --unmatched_[digest];
  }

  void move_to(const std::string& page, std::uint64_t previous_digest) {
    position_.page = page;
    position_.pages_before = page.empty() ? 0 : position_.pages_before + 1;
    position_.previous_digest = previous_digest;
    position_.taken = position_.taken_digest = position_.looping_next = 0;
  }

  void end_poll(const Page& page) {
    position_.finished = !options_.polls();
    add_to_seen(page);
    if (options_.polls_all_pages() && !position_.page.empty()) {
      if (position_.seen.size() == kMaxRemembered) report_repeats();
      move_to({}, 0);
    } else if (options_.page_param.empty()) {
      position_.etag = page.etag;
    }
    // An empty answer may be a passing fault, after which everything would look new.
    if (position_.seen.empty()) count_unmatched();
    else forget_unseen();
  }

  Result<void> push() {
    if (intake_->push(position_.str()) && !intake_->stopping()) return core::ok();
    return core::cancelled("the source is stopping");
  }

  /// Only of those that no API is likely to have.
  void report_misplaced_options() {
    for (const std::string option : {"page_param=", "offset_param=", "cursor_param=", "items=$", "cursor=$"})
      if (api_->url().find('?' + option) != std::string::npos || api_->url().find('&' + option) != std::string::npos)
        intake_->diagnostics().report("option-in-query"_code,
                                      option.substr(0, option.find('=')) + " is sent to the API as part of its query",
                                      "options follow a #");
  }

  void report_repeats() {
    intake_->diagnostics().report("records-repeat"_code,
                                  "only " + std::to_string(kMaxRemembered) +
                                      " records are remembered, so further ones are read again",
                                  "to drop them, set id or poll=last");
  }

  const std::string name_;
  const Options options_;
  const std::unique_ptr<Api> api_;
  PageClient pages_{*api_, options_};
  core::Intake* intake_ = nullptr;
  Position position_;
  std::string first_page_, detected_first_page_;
  bool knows_first_page_ = false;  ///< an empty API does not show how it counts
  std::size_t full_page_size_ = 0;
  std::unordered_map<std::uint64_t, std::int64_t> unmatched_;  ///< how often each known record may still come
  std::unordered_set<std::uint64_t> visited_;
};

}  // namespace

std::unique_ptr<core::Source> make_source(std::string name, Options options, std::unique_ptr<Api> api) {
  return std::make_unique<PagedSource>(std::move(name), std::move(options), std::move(api));
}

std::string describe_checkpoint(const std::string& checkpoint) {
  const auto position = Position::parse(checkpoint);
  if (!position || checkpoint.empty()) return {};
  return position.value().finished ? "the end" : "page " + std::to_string(position.value().pages_before + 1);
}

}  // namespace flexi::connectors::http
