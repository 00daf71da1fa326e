// SPDX-License-Identifier: Apache-2.0
#include "formats/fields/factories.hpp"
#include "formats/logs/log_text.hpp"
#include "formats/logs/syslog_line.hpp"

namespace flexi::formats::fields {

namespace {

class SyslogFields final : public FieldParser {
 public:
  core::Result<void> parse(std::string_view text, core::Timestamp now, std::string& json) override {
    text = logs::as_log_text(without_line_ends(text), escaped_);
    auto line = logs::SyslogLine::parse(text, now);
    // The user has said that this is syslog, so it needs no tag, like a line with a priority.
    const auto marked = line ? "" : "<0>" + std::string(text);
    if (auto untagged = logs::SyslogLine::parse(marked, now); untagged && untagged->time && !untagged->host.empty()) {
      untagged->priority = -1;
      line = std::move(untagged);
    }
    if (!line)
      return core::invalid_argument("is not syslog (RFC 5424 or RFC 3164), such as Oct 11 22:14:15 host app[12]: text");
    line->append_json(json.erase());
    return core::ok();
  }

 private:
  std::string escaped_;
};

}  // namespace

MadeParser make_syslog(std::string_view argument) { return make_without_argument<SyslogFields>(argument); }

}  // namespace flexi::formats::fields
