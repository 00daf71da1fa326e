// SPDX-License-Identifier: Apache-2.0
// Source: the URL Standard, section 5.1; RFC 7578

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include "formats/fields/cell_object.hpp"
#include "formats/fields/factories.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"

namespace flexi::formats::fields {

namespace {

/// Removes the text up to the separator, and the separator.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const auto piece = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), piece.size() + separator.size()));
  return piece;
}

struct PartHeaders {
  std::optional<std::string> name{}, filename{};
  bool is_encoded = false;
};

/// @param text `form-data; name="a"; filename="b"`
void read_disposition(std::string_view text, PartHeaders& headers) {
  for (take_until(text, ";"); !text.empty();) {
    const auto parameter = runtime::in_lower_case(runtime::trimmed(take_until(text, "=")));
    std::string value;
    if (text.starts_with('"')) {
      for (text.remove_prefix(1); !text.empty() && text.front() != '"';) {
        const std::size_t size = text.starts_with("%22") ? 3 : text.starts_with("\\\"") ? 2 : 1;
        value += size > 1 ? '"' : text.front();
        text.remove_prefix(size);
      }
      take_until(text, ";");
    } else {
      value = runtime::trimmed(take_until(text, ";"));
    }
    if (parameter == "name") headers.name = std::move(value);
    else if (parameter.starts_with("filename")) headers.filename = std::move(value);
  }
}

PartHeaders take_part_headers(std::string_view& part, std::string_view line_end) {
  PartHeaders headers;
  for (auto line = take_until(part, line_end); !line.empty(); line = take_until(part, line_end)) {
    const auto name = runtime::in_lower_case(take_until(line, ":"));
    if (name == "content-disposition") read_disposition(line, headers);
    const auto value = runtime::in_lower_case(runtime::trimmed(line));
    headers.is_encoded |= name == "content-transfer-encoding" && (value == "base64" || value == "quoted-printable");
  }
  return headers;
}

class FormFields final : public FieldParser {
 public:
  core::Result<void> parse(std::string_view text, core::Timestamp, std::string& json) override {
    cells_.clear();
    decoded_.clear();
    text = without_line_ends(text);
    text.remove_prefix(std::min(text.size(), text.find_first_not_of("\r\n")));
    FLEXI_TRY(text.starts_with("--") && text.contains('\n') ? read_multipart(text) : read_urlencoded(text));
    return write_cell_object(cells_, json);
  }

 private:
  core::Result<void> read_urlencoded(std::string_view text) {
    const bool is_json = (text.starts_with('{') || text.starts_with('[')) && runtime::is_json(text);
    if (is_json || (!text.empty() && !text.contains('=')))
      return core::invalid_argument("is not a form, such as name=Ada&city=London");
    while (const auto field = runtime::take_parameter(text)) {
      const auto& name = decoded_.emplace_back(runtime::form_decode(field->name));
      cells_.push_back({.name = name, .text = decoded_.emplace_back(runtime::form_decode(field->value))});
    }
    return core::ok();
  }

  core::Result<void> read_multipart(std::string_view text) {
    const std::string line_end = text[text.find('\n') - 1] == '\r' ? "\r\n" : "\n";
    const auto delimiter = line_end + std::string(take_until(text, line_end));
    constexpr std::size_t kMaxDelimiterBytes = 256;
    if (delimiter.size() > kMaxDelimiterBytes || !text.ends_with(delimiter + "--"))
      return core::invalid_argument("is a multipart form that does not end with its boundary");
    text.remove_suffix(delimiter.size() + 2);
    while (!text.empty()) {
      auto part = take_until(text, delimiter + line_end);
      const auto headers = take_part_headers(part, line_end);
      if (!headers.name || !runtime::is_utf8(*headers.name))
        return core::invalid_argument("has a part without a valid name");
      // Browsers send an empty part for a file input that was left empty.
      if (headers.filename && !(headers.filename->empty() && part.empty()))
        return core::invalid_argument("has a file in the field \"" + *headers.name +
                                      "\", but only text fields are supported");
      if (headers.is_encoded)
        return core::invalid_argument("has a Content-Transfer-Encoding in the field \"" + *headers.name +
                                      "\": send it as plain text");
      cells_.push_back({.name = decoded_.emplace_back(*headers.name), .text = part});
    }
    return core::ok();
  }

  std::vector<runtime::JsonMember> cells_;
  std::deque<std::string> decoded_;
};

}  // namespace

MadeParser make_form(std::string_view argument) { return make_without_argument<FormFields>(argument); }

}  // namespace flexi::formats::fields
