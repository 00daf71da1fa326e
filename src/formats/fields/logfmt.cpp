// SPDX-License-Identifier: Apache-2.0
#include "formats/logs/logfmt.hpp"

#include "formats/fields/cell_object.hpp"
#include "formats/fields/factories.hpp"

namespace flexi::formats::fields {

namespace {

class LogfmtFields final : public FieldParser {
 public:
  core::Result<void> parse(std::string_view text, core::Timestamp, std::string& json) override {
    if (!logfmt_.parse(without_line_ends(text), logs::Logfmt::Mode::expect))
      return core::invalid_argument(R"(is not logfmt, such as level=info msg="two words")");
    return write_cell_object(logfmt_.pairs(), json);
  }

 private:
  logs::Logfmt logfmt_;
};

}  // namespace

MadeParser make_logfmt(std::string_view argument) { return make_without_argument<LogfmtFields>(argument); }

}  // namespace flexi::formats::fields
