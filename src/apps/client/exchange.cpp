// SPDX-License-Identifier: Apache-2.0
#include "apps/client/exchange.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <iostream>

#include "apps/client/secret.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

std::string Envelope::message() const {
  auto* text = body.if_contains("message");
  return text && text->is_string() ? std::string(text->as_string()) : "HTTP status " + std::to_string(answer.status);
}

core::Result<std::vector<std::string>> authorization(const Target& target) {
  std::vector<std::string> headers;
  if (target.token_file.empty()) return headers;
  FLEXI_TRY(auto token, read_token_file(target.token_file));
  headers.push_back("Authorization: Bearer " + token);
  return headers;
}

std::string base_url(std::string url) {
  url.resize(std::min(url.find_first_of("?#"), url.size()));
  while (url.ends_with('/')) url.pop_back();
  return url;
}

core::Result<Envelope> envelope_of(const std::string& url, HttpAnswer answer) {
  Envelope envelope{.answer = std::move(answer), .body = {}};
  boost::system::error_code ec;
  auto parsed = json::parse(envelope.answer.body, ec);
  const auto* object = ec ? nullptr : parsed.if_object();
  const auto* error = object ? object->if_contains("error") : nullptr;
  if (!error || !error->is_bool() || !object->contains("message")) return core::internal(url + " did not answer like a FlexiConnect server: check the address");
  envelope.body = std::move(parsed.as_object());
  return envelope;
}

core::Result<json::object> data_of(const Envelope& envelope) {
  auto* data = envelope.body.if_contains("data");
  if (!data || !data->is_object()) return core::internal("the answer \"" + printable(envelope.message()) + "\" was not expected: is this a FlexiConnect broker?");
  return data->as_object();
}

core::Result<Envelope> exchange(const Target& target, HttpCall request) {
  FLEXI_TRY(auto headers, authorization(target));
  request.headers.insert(request.headers.end(), headers.begin(), headers.end());
  request.url = target.url + request.url;
  request.tls = target.tls;
  FLEXI_TRY(auto answer, call(request));
  return envelope_of(request.url, std::move(answer));
}

int report(const core::Error& error) {
  std::cerr << "flexiconnect: " << error.message << "\n";
  return error.kind == core::ErrorKind::unavailable ? exit_unreachable : exit_refused;
}

int refused(const Envelope& envelope) {
  std::cerr << "flexiconnect: " << envelope.message() << " (" << envelope.answer.status << ")\n";
  if (envelope.answer.status == 401) std::cerr << "To send a token, add --token-file FILE, or run the command without --url or FLEXI_URL in the folder of the server's configuration.\n";
  return envelope.answer.status == 502 || envelope.answer.status == 503 || envelope.answer.status == 504 ? exit_unreachable : exit_refused;
}

int with_answer(const Target& target, HttpCall request, const std::function<int(const Envelope&)>& then) {
  const auto answer = exchange(target, std::move(request));
  if (!answer) return report(answer.error());
  return answer.value().failed() ? refused(answer.value()) : then(answer.value());
}

int show_data(const Target& target, std::string url, const std::function<void(const json::object&)>& print, const std::function<int(const json::object&)>& judge) {
  return with_answer(target, {.url = std::move(url)}, [&](const Envelope& envelope) {
    const auto data = data_of(envelope);
    if (!data) return report(data.error());
    if (target.json) std::cout << json::serialize(data.value()) << "\n";
    else print(data.value());
    return judge ? judge(data.value()) : int{exit_ok};
  });
}

const json::array& list(const json::object& object, const char* key) {
  static const json::array kNone;
  auto* value = object.if_contains(key);
  return value && value->is_array() ? value->as_array() : kNone;
}

std::string text(const json::object& object, const char* key) {
  auto* value = object.if_contains(key);
  if (!value || value->is_null()) return "";
  if (value->is_double()) {
    char digits[400];  // the library writes 3E-1
    const auto [end, ec] = std::to_chars(digits, digits + sizeof digits, value->as_double(), std::chars_format::fixed);
    if (ec == std::errc()) return {digits, end};
  }
  return value->is_string() ? std::string(value->as_string()) : json::serialize(*value);
}

std::string printable(std::string_view data) {
  std::string clean;
  for (unsigned char c : data) {
    if (c == '\n' || c == '\t' || c == '\r') clean += ' ';
    else if (c < 0x20 || c == 0x7f) clean += '?';
    else clean += static_cast<char>(c);
  }
  return clean;
}

}  // namespace flexi::apps::cli
