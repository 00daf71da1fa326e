// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/page_client.hpp"

#include "connectors/http/links.hpp"
#include "core/error_codes.hpp"
#include "runtime/config/units.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::http {

using core::Result;
using drivers::http::Response;

Result<std::string> PageClient::first_page() const {
  if (options_.parameter().empty()) return resolve_target(api_.url(), {});
  const std::string value(runtime::find_parameter(api_.url(), options_.parameter())
                              .value_or(!options_.page_param.empty() ? "1"
                                        : options_.is_numbered()     ? "0"
                                                                     : ""));
  if (options_.is_numbered() && !runtime::number_without_unit(value))
    return core::invalid_argument("the query parameter " + options_.parameter() + " must be a number");
  return value;
}

std::string PageClient::url_of(const std::string& page) const {
  // Without a number, an API that counts from 0 would skip its second page.
  if (page.empty() && !options_.page_param.empty() && !runtime::find_parameter(api_.url(), options_.page_param))
    return url_of("1");
  if (page.empty()) return api_.url();
  return options_.parameter().empty() ? std::string(runtime::split_url(api_.url()).origin) + page
                                      : runtime::with_parameter(api_.url(), options_.parameter(), page);
}

Result<Response> PageClient::get(core::Intake& intake, const std::string& url, const std::string& etag) {
  using Clock = std::chrono::steady_clock;
  if (const auto wait = std::chrono::ceil<std::chrono::milliseconds>(not_before_ - Clock::now()); wait.count() > 0)
    intake.sleep(wait);
  auto response =
      api_.send({.url = url,
                 .headers = etag.empty() ? drivers::http::Headers() : drivers::http::Headers{{"If-None-Match", etag}},
                 .max_response_bytes = static_cast<std::size_t>(options_.max_page_bytes),
                 .decompress = true,
                 .cancelled = [&intake] { return intake.stopping(); }});
  if (response) not_before_ = Clock::now() + response.value().retry_after().value_or(std::chrono::milliseconds());
  else if (response.error().code == core::kResponseTooLarge)
    response.error().message += " (ask for smaller pages, or raise max_page_bytes)";
  return response;
}

core::Error PageClient::failure_of(const Response& response, bool is_first_page) const {
  auto error = response.error();
  if (error.retry_after || response.status == 202) {
    error.kind = core::ErrorKind::overloaded;
    if (error.retry_after) error.message += " (waiting " + runtime::to_text(*error.retry_after) + ", as it asks)";
  } else if (response.status == 401 || response.status == 403) {
    // A login that has worked may only need a new token, or be over its quota.
    if (!has_succeeded_) error.kind = core::ErrorKind::invalid_argument;
  } else if (!is_first_page && !core::is_transient(error.kind)) {
    error.message += " (if the stored cursor has expired, use `copy --restart` or `sources reset`)";
  }
  return error;
}

Result<std::optional<Page>> PageClient::fetch(core::Intake& intake, const std::string& page, const std::string& etag) {
  constexpr int kMaxRedirects = 5;
  auto url = url_of(page);
  for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
    FLEXI_TRY(const auto response, get(intake, url, etag));
    if (response.status == 304 && !etag.empty()) return std::nullopt;
    if (response.status == 404 && !options_.page_param.empty() && !page.empty()) return std::optional(Page());
    if (response.status / 100 == 3 && !response.header("location").empty()) {
      FLEXI_TRY(const auto target, resolve_target(url, response.header("location")));
      url = std::string(runtime::split_url(url).origin) + target;
      continue;
    }
    // 202: the result is not ready yet.
    if (!response.ok() || response.status == 202) return failure_of(response, page.empty());
    has_succeeded_ = true;
    FLEXI_TRY(auto parsed, Page::parse(response, url, options_));
    return std::optional(std::move(parsed));
  }
  return core::invalid_argument("the server redirects more than " + std::to_string(kMaxRedirects) + " times");
}

}  // namespace flexi::connectors::http
