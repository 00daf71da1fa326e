// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/api_source.hpp"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <utility>

#include "connectors/http/page_signs.hpp"
#include "expressions/json_parser.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/resolution.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::http {

using core::Result;
using expressions::Value;

namespace {

/// Another address of the same server.
class ApiAtUrl final : public Api {
 public:
  ApiAtUrl(Api& api, const std::string& url) : api_(api), url_(url) {}

  const std::string& url() const override { return url_; }
  Result<drivers::http::Response> send(drivers::http::Request request, Sending sending) override {
    return api_.send(std::move(request), sending);
  }
  Result<std::string_view> read() override { return api_.read(); }
  std::string hide_secrets(std::string text) const override { return api_.hide_secrets(std::move(text)); }
  std::chrono::steady_clock::time_point& not_before() override { return api_.not_before(); }

 private:
  Api& api_;
  const std::string& url_;
};

bool is_login_parameter(std::string_view name) {
  constexpr std::string_view kWords[] = {"key",      "apikey",      "accesskey", "token",
                                         "apitoken", "accesstoken", "authtoken", "privatetoken"};
  return std::ranges::count(kWords, plain_word(name)) > 0;
}

}  // namespace

ApiSource::ApiSource(std::string name, Options reading, SyncOptions options, std::unique_ptr<Api> api)
    : name_(std::move(name)), reading_(std::move(reading)), options_(std::move(options)), api_(std::move(api)) {}

Result<void> ApiSource::begin(const Value& since) {
  auto reading = reading_;
  reading.trusts_cursor = !since.is_null();
  url_ = api_->url();
  const auto text = boost::replace_all_copy(options_.since_value, SyncOptions::kSince, std::string(since.text));
  if (!since.is_null() && options_.since_path) {
    expressions::Arena arena;
    FLEXI_TRY(const auto body, expressions::parse_json(reading_.body, arena));
    FLEXI_TRY(const auto limited,
              options_.since_path->assign(body, text == since.text ? since : Value::string(text), arena));
    FLEXI_TRY(append_json(reading.body.erase(), limited));
  } else if (!since.is_null()) {
    url_ = runtime::with_parameter(url_, options_.since_param, text);
  }
  read_pages_ = make_page_reader(name_, std::move(reading), std::make_unique<ApiAtUrl>(*api_, url_));
  return core::ok();
}

Result<void> ApiSource::run(core::Intake& intake) {
  if (!read_pages_) return core::invalid_argument(name_ + ": only sync takes the options since_param and child");
  return read_pages_(intake);
}

Result<std::string> ApiSource::child_url(const ChildOptions& child, const Value& parent) const {
  auto reference = child.literals.front();
  for (std::size_t i = 0; i < child.fields.size(); ++i) {
    const auto& field = child.fields[i];
    const auto* value = field.find(parent);
    if (value ? value->is_null() : child.is_optional) return std::string();
    if (!value)
      return core::invalid_argument("the row has no " + field.text + " (to skip such rows, add child." + child.name +
                                    ".optional=yes)");
    if (value->is_container() || value->text.empty() || value->text == "." || value->text == "..")
      return core::invalid_argument(field.text + " is " + describe(*value) + ", which cannot be part of an address");
    // A field at the start is a link.
    reference += reference.empty() ? std::string(value->text) : runtime::percent_encode(value->text);
    reference += child.literals[i + 1];
  }
  auto url = runtime::resolve_url(api_->url(), reference);
  if (runtime::normalized_origin(url) != runtime::normalized_origin(api_->url()))
    return core::invalid_argument("its address is on another server, which is not asked");
  return with_shared_parameters(std::move(url), child);
}

std::string ApiSource::with_shared_parameters(std::string url, const ChildOptions& child) const {
  auto query = runtime::split_url(api_->url()).query;
  while (const auto parameter = runtime::take_parameter(query)) {
    const bool is_first_page =
        parameter->name == child.reading.page_param && (parameter->value == "0" || parameter->value == "1");
    if ((is_first_page || is_login_parameter(parameter->name)) && !runtime::find_parameter(url, parameter->name))
      url.append(!url.contains('?') ? "?" : "&").append(parameter->text);
  }
  return url;
}

ReadPages ApiSource::open_child(const ChildOptions& child, const std::string& url) const {
  return make_page_reader("its request", child.reading, std::make_unique<ApiAtUrl>(*api_, url));
}

}  // namespace flexi::connectors::http
