// SPDX-License-Identifier: Apache-2.0
#include "services/mail/template_data.hpp"

#include <simdjson.h>

#include <algorithm>

#include "runtime/text/json.hpp"

namespace flexi::services::mail {

namespace ondemand = simdjson::ondemand;  // the other reader knows numbers by their value alone

namespace {

constexpr std::string_view kItem = "item";
constexpr std::size_t kMaxName = 64;

bool is_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxName && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  });
}

std::string shown(std::string_view name) { return std::string(name.substr(0, std::min(kMaxName, name.size()))); }

class Filler {
 public:
  core::Result<void> object(TemplateScope& scope, ondemand::object values, unsigned depth) {
    if (depth > kMaxTemplateDepth) return core::invalid_argument("data must be at most " + std::to_string(kMaxTemplateDepth) + " objects deep");
    for (auto field : values) {
      const auto name = std::string(std::string_view(field.unescaped_key()));
      if (!is_name(name)) return core::invalid_argument("data: '" + shown(name) + "' is not a valid template variable name: use letters, digits and _");
      scope.names.push_back(name);
      FLEXI_TRY(value(scope, name, field.value(), depth));
    }
    return core::ok();
  }

 private:
  core::Result<void> count() {
    if (++count_ > kMaxTemplateValues) return core::invalid_argument("data must contain at most " + std::to_string(kMaxTemplateValues) + " values");
    return core::ok();
  }

  core::Result<void> value(TemplateScope& scope, const std::string& name, ondemand::value element, unsigned depth) {
    FLEXI_TRY(count());
    switch (element.type()) {
      case ondemand::json_type::object: return object(scope.sections[name].emplace_back(), element.get_object(), depth + 1);
      case ondemand::json_type::array: return section(scope.sections[name], name, element.get_array(), depth);
      case ondemand::json_type::null: return core::ok();
      case ondemand::json_type::boolean:
        if (element.get_bool()) show(scope, name);
        return core::ok();
      case ondemand::json_type::number: break;
      case ondemand::json_type::string: {
        const std::string_view text = element.get_string();
        if (text.find('\0') != text.npos) return core::invalid_argument("data: " + shown(name) + " must not contain a NUL character");
        scope.values[name] = text;
        if (!text.empty()) show(scope, name);
        return core::ok();
      }
    }
    const std::string_view digits = element.raw_json_token();
    scope.values[name] = digits.substr(0, digits.find_last_not_of(" \t\r\n") + 1);
    show(scope, name);
    return core::ok();
  }

  /// With the variables around it.
  static void show(TemplateScope& scope, const std::string& name) {
    if (auto& rounds = scope.sections[name]; rounds.empty()) rounds.emplace_back();
  }

  core::Result<void> section(std::vector<TemplateScope>& rounds, const std::string& name, ondemand::array array, unsigned depth) {
    for (ondemand::value element : array) {
      auto& round = rounds.emplace_back();
      const ondemand::json_type type = element.type();
      if (type == ondemand::json_type::array) return core::invalid_argument("data: " + shown(name) + " must not contain arrays: use objects");
      if (type != ondemand::json_type::object) {
        FLEXI_TRY(value(round, std::string(kItem), element, depth));
        continue;
      }
      FLEXI_TRY(count());
      FLEXI_TRY(object(round, element.get_object(), depth + 1));
    }
    return core::ok();
  }

  std::size_t count_ = 0;
};

}  // namespace

core::Result<TemplateScope> read_template_data(std::string_view json) {
  TemplateScope scope;
  if (json.empty()) return scope;
  const auto wrong = core::invalid_argument("data must be a JSON object with the template's values");
  if (!runtime::is_json(json)) return wrong;
  const simdjson::padded_string padded(json);
  ondemand::parser parser;
  ondemand::document document;
  ondemand::object values;
  if (parser.iterate(padded).get(document) || document.get_object().get(values)) return wrong;
  FLEXI_TRY(Filler().object(scope, values, 1));
  return scope;
}

core::Result<void> check_template_data(std::string_view json) {
  FLEXI_TRY(read_template_data(json));
  return core::ok();
}

}  // namespace flexi::services::mail
