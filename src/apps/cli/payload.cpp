// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/payload.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <iostream>
#include <iterator>
#include <string_view>
#include <vector>

#include "apps/client/secret.hpp"
#include "core/request.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_fault.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

constexpr std::size_t kMaxPayloadBytes = 64 << 20;  // no server takes as much

std::vector<std::string_view> names_of(const auto& texts) {
  std::vector<std::string_view> names;
  for (auto& field : texts) names.push_back(field.name);
  return names;
}

/// The fields of the contract's own actions; a typing error must not be dropped without a word.
core::Result<void> check_fields(const SendOptions& options, const json::object& payload) {
  struct Fields {
    std::string_view action;
    std::vector<std::string_view> names;
  };
  static const Fields kContract[] = {
      {"log", names_of(core::kLogTexts)},
      // The rest is no text: --payload.
      {"mail", {"from", "to", "cc", "bcc", "reply_to", "subject", "message", "template"}},
      {"auth", names_of(core::kCredentialsTexts)}};
  for (auto& [action, names] : kContract) {
    if (action != options.action) continue;
    for (auto& [field, value] : payload) {
      if (std::find(names.begin(), names.end(), std::string_view(field)) != names.end()) continue;
      std::string known;
      for (auto name : names) known.append(known.empty() ? "" : ", ").append(name);
      return core::invalid_argument(std::string(action) + " has no field \"" + std::string(field) +
                                    "\": its fields are " + known);
    }
  }
  return core::ok();
}

/// What stands in `file`, or on standard input ("-"), as it was before an editor saved it.
core::Result<std::string> read_text(const std::string& file) {
  if (file != "-") return runtime::read_text_file(file, kMaxPayloadBytes);
  auto text = runtime::decode_text({std::istreambuf_iterator<char>(std::cin), {}});
  if (!text) text.error().message.insert(0, "standard input, ");
  return text;
}

core::Result<void> check_json(const std::string& name, const std::string& text) {
  if (runtime::is_json(text)) return core::ok();
  return core::invalid_argument(runtime::with_json_fault(name + " is not valid JSON", text));
}

}  // namespace

core::Result<std::string> payload_of(SendOptions options) {
  if (!options.payload.empty() && !options.fields.empty())
    return core::invalid_argument("give either fields or --payload, not both");
  if (options.payload == "-") {
    FLEXI_TRY(options.payload, read_text("-"));
  }
  if (!options.payload.empty()) {
    FLEXI_TRY(check_json("--payload", options.payload));
    return options.payload;
  }
  json::object payload;
  for (auto& field : options.fields) {
    const auto equals = field.find('=');
    if (equals == field.npos || equals == 0)
      return core::invalid_argument("\"" + field + "\" must be name=value, e.g. name=greeting");
    if (field.substr(0, equals) == "password")
      return core::invalid_argument(
          "a password on the command line is visible to others: leave it out and type it, or pipe it in");
    payload[field.substr(0, equals)] = field.substr(equals + 1);
  }
  FLEXI_TRY(check_fields(options, payload));
  if (options.action == "auth" && !payload.contains("password")) {
    FLEXI_TRY(auto password, read_password("Password: "));
    payload["password"] = password;
  }
  return json::serialize(payload);
}

core::Result<std::string> replay_body(const std::string& file) {
  FLEXI_TRY(const auto text, read_text(file));
  FLEXI_TRY(check_json(file == "-" ? "the payload" : file, text));
  return "{\"payload\":" + text + "}";
}

}  // namespace flexi::apps::cli
