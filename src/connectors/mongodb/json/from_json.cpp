// SPDX-License-Identifier: Apache-2.0
#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>
#include <utility>

#include "connectors/mongodb/json/extended_json.hpp"
#include "connectors/mongodb/json/wrapped_values.hpp"
#include "core/diagnostics.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

using core::Result;
namespace ondemand = simdjson::ondemand;

namespace {

constexpr int kMaxNesting = 100;  ///< MongoDB's limit

void append_json_number(Document& to, const std::string& name, std::string_view text, bool decimal_fractions) {
  const bool is_integer = text.find_first_of(".eE") == text.npos;
  std::int64_t integer = 0;
  if (is_integer && std::from_chars(text.begin(), text.end(), integer).ec == std::errc()) {
    std::in_range<std::int32_t>(integer) ? to.int32(name, static_cast<std::int32_t>(integer)) : to.int64(name, integer);
  } else if (const auto number = is_integer || decimal_fractions ? std::nullopt : exact_double(text)) {
    bson_append_double(to.get(), name.c_str(), -1, *number);
  } else if (const auto decimal = exact_decimal(text)) {
    bson_append_decimal128(to.get(), name.c_str(), -1, &*decimal);
  } else {
    to.text(name, text);
  }
}

/// @param object points to the brace of a valid, terminated JSON object
bool starts_like_wrapper(const char* object) {
  const char* name = object + 1 + std::strspn(object + 1, " \t\r\n");
  if (name[0] != '"' || name[1] != '$') return false;
  return is_wrapper_name({name + 1, std::strcspn(name + 1, "\"")});
}

bool has_submilliseconds(std::string_view wrapper) {
  const auto point = wrapper.find('.');
  if (point == wrapper.npos || !wrapper.substr(wrapper.find('"')).starts_with(R"("$date")")) return false;
  const auto fraction = wrapper.substr(point + 1);
  return fraction.find_first_not_of('0', 3) < fraction.find_first_not_of("0123456789");
}

}  // namespace

struct JsonConverter::Impl {
  const bool decimal_fractions;
  ondemand::parser parser{};
  std::string padded{};
  std::optional<core::Diagnostic> loss{};

  /// The JSON is valid, so simdjson throws nothing.
  Result<void> append(Document& to, const std::string& name, ondemand::value value, int depth) {
    if (name.contains('\0')) return core::invalid_argument("a field's name contains NUL, which MongoDB does not allow");
    if (depth > kMaxNesting)
      return core::invalid_argument("it is nested more than 100 levels deep, which is MongoDB's limit");
    const auto token = runtime::trimmed(value.raw_json_token());
    Document nested;
    if (token.starts_with('"')) {
      to.text(name, value.get_string().value());
    } else if (token.starts_with('[')) {
      for (auto element : value.get_array()) {
        FLEXI_TRY(append(nested, nested.next_index(), element.value(), depth + 1));
      }
      to.array(name, nested);
    } else if (token.starts_with('{') && starts_like_wrapper(token.data())) {
      const std::string_view wrapper = simdjson::to_json_string(value).value();
      FLEXI_TRY(append_wrapped(to, name, wrapper));
      if (!loss && has_submilliseconds(wrapper))
        loss = {"value-rounded"_code, "the date in the field \"" + name + "\" is truncated to milliseconds",
                "to keep all digits, store it as a string"};
    } else if (token.starts_with('{')) {
      for (auto field : value.get_object()) {
        const std::string field_name(field.unescaped_key().value());
        FLEXI_TRY(append(nested, field_name, field.value().value(), depth + 1));
      }
      to.document(name, nested);
    } else {
      append_literal(to, name, token);
    }
    return core::ok();
  }

  void append_literal(Document& to, const std::string& name, std::string_view token) const {
    if (token == "null") bson_append_null(to.get(), name.c_str(), -1);
    else if (token == "true" || token == "false") to.boolean(name, token == "true");
    else append_json_number(to, name, token, decimal_fractions);
  }
};

JsonConverter::JsonConverter(bool decimal_fractions) : impl_(new Impl{decimal_fractions}) {}
JsonConverter::~JsonConverter() = default;

const std::optional<core::Diagnostic>& JsonConverter::loss() const { return impl_->loss; }

Result<void> JsonConverter::append(Document& to, std::string_view name, std::string_view json) {
  if (!runtime::is_json(json)) return core::invalid_argument("it is not valid JSON");
  auto& padded = impl_->padded;
  padded.reserve(json.size() + 2 + simdjson::SIMDJSON_PADDING);
  padded.assign("[").append(json).append("]");  // simdjson has no value for a scalar at the top
  ondemand::document document = impl_->parser.iterate(padded.data(), padded.size(), padded.capacity());
  return impl_->append(to, std::string(name), document.get_array().at(0).value(), 0);
}

Result<void> JsonConverter::append(Document& to, std::string_view name, const runtime::JsonMember& value) {
  using Kind = runtime::JsonMember::Kind;
  if (value.kind == Kind::array || value.kind == Kind::object || name.contains('\0'))
    return append(to, name, value.kind == Kind::string ? "null" : value.text);
  value.kind == Kind::string ? void(to.text(name, value.text))
                             : impl_->append_literal(to, std::string(name), value.text);
  return core::ok();
}

Result<Document> parse_document(std::string_view json) {
  Document wrapper;
  FLEXI_TRY(JsonConverter(false).append(wrapper, "value", json));
  return Document(wrapper.view()["value"].view());
}

}  // namespace flexi::connectors::mongodb
