// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/account_mails.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/post.hpp>

#include "core/account_actions.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"
#include "services/authentication/account_rules.hpp"
#include "services/authentication/own_request.hpp"
#include "services/authentication/secrets.hpp"

namespace flexi::services::authentication {

using namespace std::chrono_literals;
using core::awaitable, core::CallContext, core::Result;

namespace {

constexpr std::chrono::seconds kMailAttemptTimeout = 20s, kMailPatience = 2min;
constexpr std::string_view kMailLimitReached = "mail-limit-reached";

/// Most servers deliver ada+1@example.com and a.da@example.com to one mailbox.
std::string mailbox_of(std::string_view email) {
  const auto folded = runtime::without_case(email);
  const auto at = std::min(folded.rfind('@'), folded.size());
  auto local = folded.substr(0, std::min(folded.find('+'), at));
  std::erase(local, '.');
  return local + folded.substr(at);
}

std::chrono::milliseconds lifetime_of(const AuthenticationOptions& options, const MailKind& kind) {
  return kind.lifetime.count() > 0 ? kind.lifetime : options.link_lifetime;
}

/// "7 days", "2 hours", "30 minutes"
std::string lifetime_in_words(std::chrono::milliseconds lifetime) {
  if (lifetime > 24h) return std::to_string(std::chrono::floor<std::chrono::days>(lifetime).count()) + " days";
  const auto minutes = std::chrono::ceil<std::chrono::minutes>(lifetime).count();
  const bool in_hours = minutes % 60 == 0;
  const auto number = in_hours ? minutes / 60 : minutes;
  return std::to_string(number) + (in_hours ? " hour" : " minute") + (number == 1 ? "" : "s");
}

/// The template's variables. The application's are omitted while they are not set.
std::string mail_data(const AuthenticationOptions& options, const MailKind& kind, const std::string& link) {
  runtime::JsonWriter data;
  data.begin_object();
  if (!options.app_name.empty()) data.field("app_name", options.app_name);
  if (!options.app_url.empty()) data.field("app_url", options.app_url);
  if (!link.empty()) {
    data.field("link", link).field("lifetime", lifetime_in_words(lifetime_of(options, kind)));
    data.field("lifetime_minutes", std::chrono::ceil<std::chrono::minutes>(lifetime_of(options, kind)).count());
  }
  return data.end_object().take();
}

core::Request mail_request(const AuthenticationOptions& options, const MailKind& kind, std::string to,
                           const std::string& link = {}) {
  const auto prefix = options.app_name.empty() ? "" : options.app_name + ": ";
  auto request = own_request(core::actions::kMail, core::Mail{.to = std::move(to),
                                                              .subject = prefix + std::string(kind.subject),
                                                              .template_name = std::string(kind.template_name),
                                                              .data = mail_data(options, kind, link)});
  request.ack = core::Ack::accepted;
  return request;
}

}  // namespace

std::string link_address(std::string link_url, std::string_view action, std::string_view token) {
  if (!link_url.contains("{token}")) link_url += "#action={action}&token={token}";
  boost::replace_all(link_url, "{action}", action);
  boost::replace_all(link_url, "{token}", token);
  return link_url;
}

CallContext AccountMails::background_context(const CallContext& context) {
  auto background = CallContext::with_timeout(kMailPatience);
  background.trace = context.trace;
  background.client = context.client;
  return background;
}

awaitable<Result<void>> AccountMails::count(std::string key, std::int64_t limit, CallContext context) {
  key = "mail:" + hex_digest(key);
  const auto now = std::chrono::system_clock::now();
  // Read first, so that a flood of refused requests writes nothing.
  FLEXI_CO_TRY(auto tally, co_await parts_.accounts.find_tally(key, context));
  if (tally.count < limit) {
    FLEXI_CO_TRY(tally, co_await parts_.accounts.count(key, now + 1h, core::AccountStore::Window::fixed, context));
    if (tally.count <= limit) co_return core::ok();
  }
  auto error = core::overloaded("too many mails were requested: use the link in an earlier one, or try again later");
  error.code = kMailLimitReached;
  error.retry_after = std::chrono::ceil<std::chrono::seconds>(tally.expires_at - now);
  co_return error;
}

awaitable<Result<void>> AccountMails::admit(MailKind kind, std::string email, std::int64_t user_id,
                                            CallContext context) {
  const auto counted = co_await count("client " + network_of(context.client), options_.mails_per_client, context);
  if (!counted) {
    if (counted.error().code == kMailLimitReached && parts_.on_client_limit) parts_.on_client_limit(context.client);
    co_return counted.error();
  }
  if (user_id != 0) {
    FLEXI_CO_TRY(co_await count("user " + std::to_string(user_id), options_.mails_per_address, context));
  }
  co_return co_await admit_address(kind, std::move(email), context);
}

awaitable<Result<void>> AccountMails::admit_address(MailKind kind, std::string email, CallContext context) {
  // A reset is mailed only to an account's own address. Requests for ada+1@example.com send Ada nothing, so they must
  // not use up her limit.
  const auto recipient =
      kind.template_name == kResetMail.template_name ? runtime::without_case(email) : mailbox_of(email);
  // By kind, so that requests of one kind cannot keep the owner from getting a link of another.
  co_return co_await count(std::string(kind.template_name) + " " + recipient, options_.mails_per_address, context);
}

awaitable<Result<void>> AccountMails::run_concealed(awaitable<Result<void>> work, CallContext context) {
  const auto end = CallContext::Clock::now() + std::min(options_.mail_response_time, context.remaining() / 2);
  FLEXI_CO_TRY(spawn(std::move(work)));
  co_await wait_until(end);
  co_return core::ok();
}

awaitable<Result<void>> AccountMails::send_link(MailKind kind, core::AccountLink link, CallContext context) {
  FLEXI_CO_TRY(check_single_recipient(link.email));
  const auto token = std::string(core::kLinkTokenPrefix) + random_hex(core::kLinkTokenDigits / 2);
  link.digest = hex_digest(token);
  link.purpose = kind.link_action;
  link.expires_at = std::chrono::system_clock::now() + lifetime_of(options_, kind);
  FLEXI_CO_TRY(co_await parts_.accounts.add_link(link, context));
  const auto address = link_address(options_.link_url, kind.link_action, token);
  co_return co_await deliver(mail_request(options_, kind, link.email, address), context);
}

void AccountMails::notify(MailKind kind, const std::string& email, const CallContext& context) {
  if (!options_.has_self_service() || !check_single_recipient(email)) return;
  const auto started = spawn(deliver(mail_request(options_, kind, email), background_context(context)));
  if (!started) log_failure(started.error());
}

// Every attempt has the same id, so the mail is sent once.
awaitable<Result<void>> AccountMails::deliver(core::Request request, CallContext context) {
  for (std::chrono::milliseconds pause = 250ms;; pause *= 2) {
    const auto sent = co_await send_own_request(*parts_.mail, request, kMailAttemptTimeout, context);
    if (sent || !core::is_transient(sent.error().kind) || context.remaining() < pause + 1s) co_return sent;
    co_await wait_until(CallContext::Clock::now() + pause);
  }
}

Result<void> AccountMails::spawn(awaitable<Result<void>> work) {
  if (in_progress_.fetch_add(1) >= kMaxInProgress) {
    in_progress_.fetch_sub(1);
    return core::overloaded("too many mails are waiting to be sent: try again later");
  }
  boost::asio::post(parts_.executor, [this, work = std::move(work)]() mutable {
    if (!stopping_) scope_.spawn(run(std::move(work)));
  });
  return core::ok();
}

awaitable<void> AccountMails::run(awaitable<Result<void>> work) {
  try {
    if (const auto done = co_await std::move(work); !done) log_failure(done.error());
  } catch (const std::exception& failure) {  // cancelled by stop()
    log_failure(core::cancelled(failure.what()));
  }
  in_progress_.fetch_sub(1);
}

void AccountMails::log_failure(const core::Error& error) {
  parts_.log.error("an account's mail was not sent", {{"error", error.message}, {"detail", error.detail}});
}

awaitable<void> AccountMails::stop() {
  stopping_ = true;
  scope_.cancel();
  co_await scope_.join();
}

}  // namespace flexi::services::authentication
