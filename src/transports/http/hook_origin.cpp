// SPDX-License-Identifier: Apache-2.0
#include "transports/http/hook_origin.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/record.hpp"
#include "runtime/net/origin_names.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/query.hpp"
#include "transports/http/routes.hpp"

namespace flexi::transports::http {

namespace {

/// A field without a value is not named, because it may itself be a secret.
std::string quoted_query_field(std::string_view pair) {
  constexpr std::size_t kShownBytes = 64;
  const auto equals = pair.find('=');
  if (equals == pair.npos) return "a query field without a value";
  std::string text = "the query field ";
  runtime::append_json_string(text, pair.substr(0, std::min(equals, kShownBytes)));
  return text;
}

}  // namespace

core::Result<HookQuery> read_hook_query(const HookRequest& request, std::span<const std::string> kept) {
  HookQuery result;
  if (request.query.empty() && !request.is_get) return result;
  std::map<std::string, std::string> stored;  // by the name for origin()
  runtime::JsonWriter message;
  message.begin_object();
  auto rest = request.query;
  while (const auto field = runtime::take_parameter(rest)) {
    const auto pair = field->text;
    const auto name = percent_decode(field->name, true);
    auto origin_name = std::string(runtime::net::kQueryOrigin) + name.value_or("");
    if (runtime::net::is_credential_origin(origin_name)) {
      if (result.warning.empty())
        result.warning =
            "the hook neither checks nor stores " + quoted_query_field(pair) + ", which looks like a credential";
      continue;
    }
    if (!request.is_get && std::ranges::count(kept, origin_name) == 0) {
      if (result.warning.empty())
        result.warning = "the hook drops " + quoted_query_field(pair) +
                         ": read it with origin('query.NAME'), or list it in hook_keep";
      continue;
    }
    const auto value = percent_decode(field->value, true);
    if (!name || !value)
      return core::invalid_argument(quoted_query_field(pair) + " must be UTF-8 with valid %XX escapes");
    if (!stored.emplace(std::move(origin_name), *value).second)
      return core::invalid_argument(quoted_query_field(pair) + " is repeated: send each field once");
    if (request.is_get) message.field(*name, *value);
  }
  if (request.is_get && stored.empty())
    return core::invalid_argument("a GET needs a query, such as ?temperature=21.5, which becomes the message");
  if (request.is_get) result.message = message.end_object().take();
  for (const auto& [name, value] : stored)
    if (std::ranges::count(kept, name) > 0) core::append_header(result.origin, {.name = name, .value = value});
  return result;
}

void append_hook_origin(std::string& origin, const HookRequest& request, std::span<const std::string> kept) {
  for (const std::string_view name : kept) {
    if (name == runtime::net::kSenderOrigin && request.sender)
      core::append_header(origin, {.name = name, .value = request.sender()});
    if (!name.starts_with(runtime::net::kHeaderOrigin) || !request.joined_header) continue;
    if (const auto value = request.joined_header(name.substr(runtime::net::kHeaderOrigin.size())))
      core::append_header(origin, {.name = name, .value = *value});
  }
}

}  // namespace flexi::transports::http
