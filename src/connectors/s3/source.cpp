// SPDX-License-Identifier: Apache-2.0
// Each round lists the pattern, and reads the objects that the ReadState lacks: the oldest first, in groups that are
// sorted by key.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "connectors/s3/bucket.hpp"
#include "connectors/s3/read_state.hpp"
#include "connectors/s3/s3.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/path_pattern.hpp"
#include "formats/container_formats.hpp"
#include "formats/folder_survey.hpp"
#include "formats/objects/object_reader.hpp"
#include "formats/parser_choice.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::connectors::s3 {

using core::Result;

namespace {

constexpr std::size_t kMaxRoundObjects = 50'000, kGroupObjects = 10'000;
constexpr std::chrono::milliseconds kPushInterval{200}, kFailedObjectRetry{300'000};

struct SourceOptions {
  formats::ReadOptions reading{.format = "auto"};
  std::chrono::milliseconds interval = std::chrono::seconds(10), late = std::chrono::hours(1);

  void describe(runtime::OptionVisitor& v) {
    reading.describe(v);
    v.field("interval", interval, "With follow: the time between listings", {.least = 10});
    v.field("late", late, "How long after their modification time any number of objects may appear");
  }
};

/// Finds the objects that a source's path names.
class Lister {
 public:
  /// @return whether to continue
  using Visit = std::function<bool(std::span<ListedObject> page)>;

  Lister(Bucket& bucket, drivers::http::Client& client, std::string path, Cancelled cancelled)
      : bucket_(bucket), client_(client), path_(std::move(path)), cancelled_(std::move(cancelled)) {}

  Result<void> list(formats::FolderRules rules, const Visit& visit) {
    FLEXI_TRY(auto named, find_named());
    if (named) {
      visit({&*named, 1});
      return core::ok();
    }
    const auto pattern = key_pattern(path_), prefix = pattern.substr(0, pattern.find_first_of("*?["));
    const auto folder_bytes = prefix.rfind('/') + 1;
    const auto below = pattern.substr(folder_bytes);
    root_ = pattern.substr(0, folder_bytes);
    const bool is_plain_folder = rules == formats::FolderRules::partitioned && pattern != path_ && below == "**";
    Call call{.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", prefix}}, .cancelled = cancelled_};
    if (!below.contains('/') && !below.starts_with("**")) call.query["delimiter"] = "/";
    for (;;) {
      FLEXI_TRY(auto page, read_page(call));
      std::erase_if(page.objects, [&](auto& object) {
        return !object.key.starts_with(prefix) || object.key.ends_with('/') ||
               !drivers::matches_pattern(below, object.key.substr(folder_bytes)) ||
               formats::is_artifact(object.key.substr(folder_bytes), below);
      });
      if (is_plain_folder) remove_subfolders(page.objects);
      if (!visit(page.objects) || page.next.empty()) return core::ok();
      if (std::exchange(call.query["continuation-token"], page.next) == page.next)
        return core::unavailable(bucket_.address().name + ": the server repeats a page of the listing");
    }
  }

  /// The folder that the listed keys begin with. None: the path names an object.
  const std::optional<std::string>& root() const { return root_; }
  /// The first one that a plain folder has left out.
  const std::string& skipped_subfolder() const { return skipped_subfolder_; }

  /// formats::TableFormatCheck::Contains
  bool contains(const std::string& folder, std::string_view ending) {
    const auto page = read_page({.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", folder}},
                                 .cancelled = cancelled_});
    return page &&
           std::ranges::any_of(page.value().objects, [ending](auto& object) { return object.key.ends_with(ending); });
  }

 private:
  void remove_subfolders(std::vector<ListedObject>& objects) {
    const auto is_skipped = [this](const ListedObject& object) {
      return formats::table_folder(object.key).size() > root_->size();
    };
    const auto first = std::ranges::find_if(objects, is_skipped);
    if (first != objects.end() && skipped_subfolder_.empty()) skipped_subfolder_ = formats::table_folder(first->key);
    std::erase_if(objects, is_skipped);
  }

  /// Needs no permission to list.
  Result<std::optional<ListedObject>> find_named() {
    if (path_.empty() || path_.ends_with('/') || path_.contains('*')) return std::nullopt;
    FLEXI_TRY(const auto response, bucket_.inspect(client_, path_, cancelled_));
    if (response.status == 416) return ListedObject{.key = path_};
    if (const auto code = error_code(response); code == "NoSuchKey" || code == "AccessDenied") return std::nullopt;
    if (!response.ok()) return bucket_.error_of(response, "s3:GetObject");
    const std::string range(response.header("content-range"));
    const auto bytes =
        range.empty() ? response.body.size() : std::strtoull(range.c_str() + (range.find('/') + 1), nullptr, 10);
    if (bytes == 0) return std::nullopt;  // some servers show a folder as an empty object
    return ListedObject{.key = path_, .etag = unquoted_etag(response.header("etag")), .bytes = bytes};
  }

  Result<ListingPage> read_page(const Call& call) {
    FLEXI_TRY(const auto response, bucket_.send(client_, call));
    if (!response.ok()) return bucket_.error_of(response, "s3:ListBucket");
    auto page = parse_listing(response.body);
    if (!page) page.error().message.insert(0, bucket_.address().name + ": ");
    return page;
  }

  Bucket& bucket_;
  drivers::http::Client& client_;
  const std::string path_;
  const Cancelled cancelled_;
  std::optional<std::string> root_;
  std::string skipped_subfolder_;
};

/// One call of Source::run().
class SourceRun {
 public:
  SourceRun(Bucket& bucket, const std::string& path, const SourceOptions& options, core::Intake& intake)
      : bucket_(bucket), options_(options), intake_(intake), lister_(bucket, *client_, path, stopping_),
        state_(ReadState::decode(intake.checkpoint())) {}

  Result<void> run() {
    if (intake_.checkpoint().empty()) state_.adopt(formats::FolderRules::partitioned);
    for (bool is_first = intake_.checkpoint().empty();; is_first = false) {
      FLEXI_TRY(auto round, list());
      report_folders(is_first);
      if (is_first && !round.has_match) {
        const auto message = bucket_.address().name + ": no object matches";
        const auto* advice = intake_.is_draining() ? "" : " (to wait for one, add follow=yes)";
        if (!options_.reading.follow) return core::not_found(message + advice);
        intake_.report_notice(message + "; waiting for one");
      }
      const auto read = read_round(round);
      push();
      FLEXI_TRY(read);
      intake_.report_connected();
      if (round.has_more) continue;
      auto failure = failures_.empty() ? "" : failures_.begin()->second.reason;
      if (failures_.size() > 1) failure += " (" + std::to_string(failures_.size()) + " objects can't be read)";
      if (!failure.empty() && (!options_.reading.follow || intake_.is_draining()))
        return core::invalid_argument(failure);
      intake_.report_partial_failure(failure);
      intake_.report_caught_up();
      if (!options_.reading.follow || !intake_.sleep(options_.interval)) return core::ok();
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct Round {
    std::vector<ListedObject> unread{};
    std::int64_t settled = 0;  ///< no object before this time will still appear
    bool has_match = false, has_more = false;

    void keep_oldest() {
      std::ranges::sort(unread, {}, [](auto& object) { return std::tie(object.modified, object.key); });
      has_more |= unread.size() > kMaxRoundObjects;
      unread.resize(std::min(unread.size(), kMaxRoundObjects));
    }
  };
  struct Failure {
    std::string reason;
    Clock::time_point retry_at;
  };

  std::string name_of(const std::string& key) const { return "s3://" + bucket_.address().bucket + "/" + key; }

  void survey(std::span<const ListedObject> page) {
    if (!lister_.root()) return;
    if (state_.rules() == formats::FolderRules::partitioned) folders_.enable(name_of(*lister_.root()));
    for (const auto& object : page) {
      folders_.observe(name_of(object.key));
      table_formats_.observe(object.key);
    }
  }

  void report_folders(bool is_first) {
    const auto& skipped = lister_.skipped_subfolder();
    if (is_first && !skipped.empty()) intake_.diagnostics().report(formats::skipped_subfolder(skipped));
    table_formats_.observe(skipped);
    table_formats_.report(std::bind_front(&Lister::contains, &lister_), intake_.diagnostics());
  }

  void report_empty(const std::string& key) {
    if (key.ends_with('/')) return;  // a folder
    const auto& reading = options_.reading;
    auto header = formats::ParserChoice().header(formats::format_named(reading.format, key), reading);
    if (formats::container_format(reading.format, key)) header.emplace();
    core::report_header(intake_, name_of(key), header);
  }

  Result<Round> list() {
    Round round{.settled = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now() - options_.late)};
    auto failures = std::exchange(failures_, {});
    total_bytes_ = done_bytes_;
    const auto visit = [&](std::span<ListedObject> page) {
      survey(page);
      round.has_match |= !page.empty();
      for (auto& object : page) {
        if (object.bytes == 0) report_empty(object.key);
        if (object.bytes == 0 || !state_.observe(object)) continue;
        if (auto failure = failures.extract(ReadState::fingerprint(object));
            failure && (!options_.reading.follow || Clock::now() < failure.mapped().retry_at)) {
          failures_.insert(std::move(failure));
          continue;
        }
        total_bytes_ += object.bytes;
        round.unread.push_back(std::move(object));
      }
      if (round.unread.size() > 2 * kMaxRoundObjects) round.keep_oldest();
      return true;
    };
    FLEXI_TRY(lister_.list(state_.rules(), visit));
    round.keep_oldest();
    const auto late = state_.end_listing();
    round.has_more |= !late.fingerprints.empty();
    if (late.unidentified > 0)
      intake_.report_lost(0,
                          "at least " + std::to_string(late.unidentified) +
                              " objects appeared later than the option late allows: raise it, and upload them again");
    return round;
  }

  Result<void> read_round(Round& round) {
    for (std::span rest(round.unread); !rest.empty();) {
      const auto group = rest.first(std::min(rest.size(), kGroupObjects));
      rest = rest.subspan(group.size());
      const auto newest = group.back().modified;
      std::ranges::sort(group, {}, &ListedObject::key);
      for (const auto& object : group) {
        FLEXI_TRY(const bool is_current, read_object(object));
        round.has_more |= !is_current;
        if (Clock::now() > push_at_) push();
      }
      state_.forget_before(std::min(newest, round.settled));
    }
    return core::ok();
  }

  /// A damaged or forbidden object is noted, and holds up no other.
  /// @return false if it has been replaced or deleted since the listing
  Result<bool> read_object(const ListedObject& object) {
    const auto name = name_of(object.key);
    const auto fingerprint = ReadState::fingerprint(object);
    state_.mark(object, state_.position_of(object));
    Call call{.key = object.key, .streams = true, .cancelled = stopping_};
    if (!object.etag.empty()) call.headers["if-match"] = '"' + object.etag + '"';
    FLEXI_TRY(const auto response, bucket_.send(*client_, std::move(call)));
    const auto read = response.ok() ? read_body(object, name) : bucket_.error_of(response, "s3:GetObject", name);
    if (read) return true;
    const bool is_gone = response.status == 412 || error_code(response) == "NoSuchKey";
    if (!is_gone &&
        read.error().kind != (response.ok() ? core::ErrorKind::invalid_argument : core::ErrorKind::permission_denied))
      return read.error();
    if (is_gone)
      intake_.diagnostics().report("file-unfinished"_code, name + " was replaced or deleted before it was read");
    failures_[fingerprint] = {.reason = read.error().message, .retry_at = Clock::now() + kFailedObjectRetry};
    return !is_gone;
  }

  Result<void> read_body(const ListedObject& object, const std::string& name) {
    intake_.report_connected();
    const auto partition = std::to_string(ReadState::fingerprint(object));
    formats::ObjectInput input{
        .name = name, .partition = partition, .folders = folders_, .position = state_.position_of(object)};
    input.read = [this, left = object.bytes]() mutable -> Result<std::string_view> {
      FLEXI_TRY(const auto bytes, client_->read());
      if (bytes.empty() && left > 0) return core::unavailable("the download ended early");
      left -= std::min<std::uint64_t>(left, bytes.size());
      intake_.report_progress(done_bytes_ += bytes.size(), total_bytes_);
      return bytes;
    };
    input.push = [&] {
      state_.mark(object, input.position);
      push();
    };
    auto read = formats::read_object(input, options_.reading, intake_);
    state_.mark(object, read ? std::nullopt : std::optional(input.position));
    return read;
  }

  /// After a dropped batch, no later checkpoint may be committed.
  void push() {
    is_refused_ = is_refused_ || !intake_.push(state_.encode());
    push_at_ = Clock::now() + kPushInterval;
  }

  Bucket& bucket_;
  const SourceOptions& options_;
  core::Intake& intake_;
  const Cancelled stopping_ = [this] { return intake_.stopping(); };
  const std::unique_ptr<drivers::http::Client> client_ = bucket_.make_client();
  Lister lister_;
  ReadState state_;
  std::map<std::uint64_t, Failure> failures_;  ///< by fingerprint
  formats::PartitionFolders folders_;
  formats::TableFormatCheck table_formats_;
  Clock::time_point push_at_{};
  bool is_refused_ = false;
  std::uint64_t done_bytes_ = 0, total_bytes_ = 0;
};

class BucketSource final : public core::Source {
 public:
  BucketSource(Address address, std::string path, SourceOptions options)
      : bucket_(std::move(address)), path_(std::move(path)), options_(std::move(options)) {}

  Result<void> run(core::Intake& intake) override {
    auto result = SourceRun(bucket_, path_, options_, intake).run();
    return intake.stopping() ? core::ok() : result;
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    if (formats::container_format(options_.reading.format, path_)) {
      FLEXI_TRY(runtime::TemporaryFile::check_folder());
    }
    const auto client = bucket_.make_client();
    FLEXI_TRY(Lister(bucket_, *client, path_, {}).list(formats::FolderRules::partitioned, [](auto) { return false; }));
    return std::string();
  }

 private:
  Bucket bucket_;
  const std::string path_;
  const SourceOptions options_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  SourceOptions options;
  FLEXI_TRY(auto address, Address::of(from, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (const auto checked = options.reading.check(); !checked) return from.wrong(checked.error().message);
  return std::unique_ptr<core::Source>(std::make_unique<BucketSource>(std::move(address), from.path,
                                                                      std::move(options)));
}

}  // namespace flexi::connectors::s3
