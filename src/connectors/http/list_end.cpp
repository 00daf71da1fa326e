// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/list_end.hpp"

#include <algorithm>

#include "core/diagnostics.hpp"
#include "runtime/config/units.hpp"

namespace flexi::connectors::http {

using core::Result;

void ListEnd::observe(const Page& page) {
  if (page.total > 0) total_ = total_ == 0 ? page.total : std::min(total_, page.total);
  content_ = page.content;
  was_announced_ = announces_next_;
  announces_next_ = page.announces_next;
}

Result<void> ListEnd::check(core::Intake& intake, const std::string& first_page) {
  if (options_.polls() || position_.page.empty()) return core::ok();
  const auto report_blank = [&](const std::string& contradiction) {
    intake.diagnostics().report("pages-missed"_code,
                                "page " + std::to_string(position_.pages_before + 1) +
                                    " is blank or missing, although " + contradiction,
                                "read the list again");
  };
  FLEXI_TRY(const bool has_gap, has_later_items(intake));
  if (has_gap) report_blank("a later one has items");
  else if (content_ != Page::Content::present && was_promised()) report_blank("the one before has announced it");
  else check_total(intake, first_page);
  return core::ok();
}

/// A number, or a cursor such as the last item's id, leads to a further request without any promise by the API.
bool ListEnd::was_promised() const {
  return was_announced_ || !(options_.is_numbered() || options_.pages_may_overlap());
}

Result<bool> ListEnd::has_later_items(core::Intake& intake) {
  if (content_ == Page::Content::present || !options_.is_numbered()) return false;
  const auto next = runtime::number_without_unit(position_.page).value_or(0) + 1;
  const auto later = pages_.fetch(intake, std::to_string(next));
  if (!later && core::is_transient(later.error().kind)) return later.error();
  if (!later) return false;  // it is out of range, or the source is stopping
  return later.value()->size > 0u && later.value()->digest != position_.previous_digest;
}

void ListEnd::check_total(core::Intake& intake, const std::string& first_page) const {
  const bool begins_later = options_.is_numbered() && runtime::number_without_unit(first_page).value_or(0) > 1;
  if (begins_later || position_.sequence >= total_) return;
  intake.diagnostics().report("pages-missed"_code,
                              "the list has ended after " + std::to_string(position_.sequence) + " of its " +
                                  std::to_string(total_) + " items",
                              "read it again, or narrow the request if the API limits its results");
}

}  // namespace flexi::connectors::http
