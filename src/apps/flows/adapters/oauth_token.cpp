// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/oauth_token.hpp"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

using core::Result;

namespace {

constexpr std::chrono::seconds kTokenFetchTime{10}, kTokenFailureHolds{1}, kTokenRenewalMargin{60};

core::Error no_token(const std::string& why) { return core::unavailable("there is no OAuth token: " + why); }

}  // namespace

OAuthToken::OAuthToken(std::unique_ptr<core::Client> server, const services::broker::OAuthOptions& options)
    : server_(std::move(server)), form_(options.form()) {}

Result<OAuthToken::Turn> OAuthToken::take_turn() {
  std::lock_guard lock(mutex_);
  const auto now = Clock::now();
  if (now < valid_until_) return failure_ ? Result<Turn>(*failure_) : Turn::ready;
  if (now < fetching_until_) return Turn::wait;
  fetching_until_ = now + kTokenFetchTime;  // a time rather than a flag, because the fetching call may be cancelled
  return Turn::fetch;
}

core::awaitable<Result<void>> OAuthToken::refresh(core::CallContext context) {
  for (boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor); !context.expired();) {
    FLEXI_CO_TRY(const auto turn, take_turn());
    if (turn == Turn::ready) co_return core::ok();
    if (turn == Turn::fetch) {
      core::Request request{
          .id = core::MessageId::generate(),
          .action = "oauth",
          .payload = drivers::wire::payload_of({.bytes = form_, .type = "application/x-www-form-urlencoded"})};
      co_return adopt(co_await server_->handle(std::move(request), context.limited_to(kTokenFetchTime)));
    }
    pause.expires_after(std::chrono::milliseconds(10));
    boost::system::error_code cancelled;
    co_await pause.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, cancelled));
    if (cancelled) break;
  }
  co_return no_token("its server did not answer in time");
}

Result<void> OAuthToken::refresh_with(const std::function<Result<core::Reply>(const std::string& form)>& post) {
  FLEXI_TRY(const auto turn, take_turn());
  return turn == Turn::ready ? core::ok() : adopt(post(form_));
}

Result<void> OAuthToken::adopt(const Result<core::Reply>& reply) {
  const auto fields = runtime::JsonObject::parse(reply ? reply.value().data : reply.error().detail);
  const auto text_at = [&fields](std::string_view name) {
    const auto text = fields ? fields.value().string(name) : fields.error();
    return text ? text.value().value_or("") : "";
  };
  const auto token = reply ? text_at("access_token") : "";
  const std::chrono::milliseconds lifetime = runtime::token_lifetime(reply ? std::string_view(reply.value().data) : "");

  std::lock_guard lock(mutex_);
  fetching_until_ = {};
  if (token.empty()) {
    const auto code = text_at("error");
    failure_ = no_token((reply ? "its server's answer has no access_token" : reply.error().message) +
                        (code.empty() ? "" : " (" + code + ")"));
    valid_until_ = Clock::now() + kTokenFailureHolds;
    return *failure_;
  }
  failure_.reset();
  token_ = token;
  valid_until_ = Clock::now() + lifetime - std::min<std::chrono::milliseconds>(lifetime / 5, kTokenRenewalMargin);
  return core::ok();
}

std::string OAuthToken::value() const {
  std::lock_guard lock(mutex_);
  return token_;
}

void OAuthToken::discard(const std::string& refused) {
  std::lock_guard lock(mutex_);
  if (token_ == refused && !failure_) valid_until_ = {};
}

}  // namespace flexi::apps
