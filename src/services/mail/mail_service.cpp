// SPDX-License-Identifier: Apache-2.0
#include "services/mail/mail_service.hpp"

#include <simdjson.h>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <set>

#include "core/hops.hpp"
#include "core/mailbox_actions.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/refused_json.hpp"
#include "runtime/text/unicode.hpp"
#include "services/mail/css_inliner.hpp"
#include "services/mail/html_text.hpp"
#include "services/mail/mailhog_api.hpp"
#include "services/mail/mime_composer.hpp"
#include "services/mail/raw_mails.hpp"
#include "services/mail/template_data.hpp"

namespace flexi::services::mail {

namespace asio = boost::asio;
using core::awaitable, core::CallContext, core::Reply, core::Request, core::Result;

namespace {

core::Result<void> check_body(const std::string& field, const std::string& text) {
  if (text.size() > MailService::kMaxMessageBytes)
    return core::invalid_argument(field + " must be at most " + std::to_string(MailService::kMaxMessageBytes) + " bytes");
  if (text.find('\0') != std::string::npos) return core::invalid_argument(field + " must not contain NUL");
  if (!simdjson::validate_utf8(text.data(), text.size())) return core::invalid_argument(field + " must be valid UTF-8");
  return core::ok();
}

/// The parts of a mail that brings its own HTML. HTML that is beyond the inliner's limits is sent as it is.
core::Result<MailTemplates::Parts> own_parts(const core::Mail& mail) {
  auto inlined = inline_css(mail.html);
  MailTemplates::Parts parts{.html = mail.html, .plain = mail.message};
  if (inlined) parts.html = std::move(inlined).value();
  if (parts.plain.empty()) {
    FLEXI_TRY(parts.plain, text_of_html(mail.html));
  }
  return parts;
}

/// Everybody whom a mail names.
struct Addresses {
  std::optional<Address> from, reply_to;
  std::vector<Address> to, cc, bcc;

  /// Each once, whoever names it and in whatever case: a server would send it twice.
  std::vector<std::string> envelope() const {
    std::vector<std::string> all;
    std::set<std::string> known;
    for (auto* list : {&to, &cc, &bcc})
      for (const auto& address : *list)
        if (known.insert(runtime::without_case(address.addr_spec)).second) all.push_back(address.addr_spec);
    return all;
  }
};

core::Result<Addresses> read_addresses(const core::Mail& mail) {
  Addresses all;
  if (!mail.from.empty()) {
    FLEXI_TRY(all.from, parse_address("from", mail.from));
  }
  FLEXI_TRY(all.to, parse_address_list("to", mail.to));
  if (!mail.cc.empty()) {
    FLEXI_TRY(all.cc, parse_address_list("cc", mail.cc));
  }
  if (!mail.bcc.empty()) {
    FLEXI_TRY(all.bcc, parse_address_list("bcc", mail.bcc));
  }
  if (all.to.size() + all.cc.size() + all.bcc.size() > kMaxRecipients)
    return core::invalid_argument("to, cc and bcc may contain at most " + std::to_string(kMaxRecipients) + " addresses together");
  if (!mail.reply_to.empty()) {
    FLEXI_TRY(all.reply_to, parse_address("reply_to", mail.reply_to));
    // The envelope does not name it, so no server is asked whether it takes such a header.
    if (!all.reply_to->is_ascii()) return core::invalid_argument("reply_to: the part before @ must be ASCII");
  }
  return all;
}

core::Result<Addresses> check_content(const core::Mail& mail) {
  FLEXI_TRY(auto addresses, read_addresses(mail));
  FLEXI_TRY(check_header_text("subject", mail.subject, MailService::kMaxSubjectBytes));
  FLEXI_TRY(check_body("message", mail.message));
  FLEXI_TRY(check_body("html", mail.html));
  if (!mail.html.empty() && (!mail.template_name.empty() || !mail.data.empty()))
    return core::invalid_argument("html takes the place of a template: remove either html, or template and data");
  if (!mail.template_name.empty() && !is_template_name(mail.template_name))
    return core::invalid_argument("template must be a template's name: letters, digits, - and _");
  FLEXI_TRY(check_template_data(mail.data));
  if (mail.attachments.size() > MailService::kMaxAttachments)
    return core::invalid_argument("attachments may contain at most " + std::to_string(MailService::kMaxAttachments) + " files");
  std::set<std::string_view> inline_ids;
  for (std::size_t i = 0; i < mail.attachments.size(); ++i) {
    FLEXI_TRY(check_attachment(mail.attachments[i], i));
    if (const auto id = content_id_of(mail.attachments[i]); !id.empty() && !inline_ids.insert(id).second)
      return core::invalid_argument("attachments[" + std::to_string(i) + "].content_id is already used by another attachment");
  }
  return addresses;
}

/// Long enough to hold up other requests of its core.
bool is_long(const core::Mail& mail) {
  std::size_t bytes = mail.message.size() + mail.html.size() + mail.data.size();
  for (const auto& attachment : mail.attachments) bytes += attachment.content.size();
  return bytes >= MailService::kLongMessageBytes;
}

/// What the caller sent as one text. The first part is what older versions knew a mail by.
std::string payload_of(const core::Mail& mail) {
  runtime::JsonWriter json;
  json.begin_object().field("from", mail.from).field("to", mail.to).field("subject", mail.subject).field("message", mail.message);
  std::string payload = json.end_object().take();
  const auto add = [&payload](std::string_view name, std::string_view value) {
    payload.append("\n").append(name).append(" ").append(std::to_string(value.size())).append(" ").append(value);
  };
  for (auto& [name, text, extra] : core::kMailTexts)
    if (extra && !(mail.*text).empty()) add(name, mail.*text);
  for (const auto& attachment : mail.attachments) {
    add("name", attachment.name), add("content_type", attachment.content_type), add("content", attachment.content);
    if (!attachment.content_id.empty()) add("content_id", attachment.content_id);
  }
  return payload;
}

/// The entry's id follows from the mail's, so that a mail that comes twice leaves one entry.
core::MessageId entry_id(const core::MessageId& mail_id) {
  auto id = core::MessageId::parse("mail-entry:" + mail_id.str());
  return id ? std::move(id).value() : core::MessageId::generate();
}

awaitable<void> wait_until(CallContext::Clock::time_point time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(asio::use_awaitable);
}

}  // namespace

core::Result<void> check_mail(const core::Payload& payload) {
  auto* mail = payload.get_if<core::Mail>();
  if (!mail) return core::invalid_argument("mail must contain to, subject and message");
  if (core::is_raw(*mail)) return check_raw_mail(*mail);
  FLEXI_TRY(check_content(*mail));
  return core::ok();
}

core::Result<std::unique_ptr<MailService>> MailService::make(MailOptions options, MailPorts ports, runtime::LogSink& log) {
  FLEXI_TRY(auto templates, MailTemplates::load(options.templates_dir));
  Address sender{options.from_name, "noreply@" + options.domain};
  if (!options.from_address.empty()) {
    FLEXI_TRY(auto configured, parse_address("from_address", options.from_address));
    sender.addr_spec = configured.addr_spec;
    if (sender.name.empty()) sender.name = configured.name;
  }
  std::unique_ptr<MailService> service(new MailService(std::move(options), std::move(templates), ports, log));
  service->default_sender_ = std::move(sender);
  return service;
}

MailService::MailService(MailOptions options, MailTemplates templates, MailPorts ports, runtime::LogSink& log)
    : options_(std::move(options)), templates_(std::move(templates)), ports_(ports), log_(log),
      renderers_({.name = "the rendering of mails", .threads = static_cast<unsigned>(options_.render_threads),
                  .queue_limit = static_cast<std::size_t>(options_.render_queue)}) {}

awaitable<Result<Reply>> MailService::handle(Request request, CallContext context) {
  if (context.expired()) co_return core::deadline_exceeded("the request was not answered in time");
  if (request.action == core::actions::kMail) {
    if (!request.payload.get_if<core::Mail>()) co_return core::invalid_argument("mail must be an object with from, to, subject and message");
    auto content = std::move(request.payload.edit<core::Mail>());
    co_return co_await send(std::move(request), std::move(content), std::move(context));
  }
  auto* params = request.payload.get_if<core::Json>();
  std::string text = params ? params->text : std::string("{}");
  if (auto object = runtime::JsonObject::parse(text); object && asks_for_mailhog(object.value())) {
    if (!ports_.mailbox || ports_.sent) co_return core::unimplemented("MailHog's routes need the mailbox, but mails are sent by SMTP");
    co_return co_await answer_as_mailhog(*ports_.mailbox, std::move(request.action), std::move(object).value(), std::move(context));
  }
  if (request.action == core::actions::kMailsList || request.action == core::actions::kMailsSearch)
    co_return co_await list(std::move(request.action), std::move(text), std::move(context));
  if (request.action == core::actions::kMailsClear) co_return co_await clear(std::move(text), std::move(context));
  if (request.action == core::actions::kMailsGet) co_return co_await get(std::move(text), std::move(context));
  if (request.action == core::actions::kMailsKnown) co_return co_await known(std::move(text), std::move(context));
  if (request.action == core::actions::kMailsDelete) co_return co_await remove(std::move(text), std::move(context));
  if (request.action == core::actions::kMailsRelease) co_return co_await release(std::move(text), std::move(context));
  co_return core::unimplemented("unknown action");
}

awaitable<Result<core::RenderedMail>> MailService::render(core::MessageId id, core::Timestamp date, core::Mail mail, CallContext context) {
  if (!is_long(mail)) co_return render_now(id, date, std::move(mail));
  auto job = [this, id = std::move(id), date, mail = std::move(mail)]() mutable { return render_now(id, date, std::move(mail)); };
  auto rendered = co_await renderers_.run(std::move(job), std::move(context));
  if (!rendered) rendered.error().sent = core::Sent::no;
  co_return rendered;
}

core::Result<core::RenderedMail> MailService::render_now(const core::MessageId& id, core::Timestamp date, core::Mail mail) const {
  if (core::is_raw(mail)) {
    auto payload = payload_of(mail);
    FLEXI_TRY(auto raw, read_raw_mail(std::move(mail), ports_.sent == nullptr));
    raw.id = id;
    raw.payload = std::move(payload);
    raw.created_at = date;
    return raw;
  }
  FLEXI_TRY(auto addresses, check_content(mail));
  FLEXI_TRY(auto parts, mail.html.empty() ? templates_.render(mail) : own_parts(mail));
  core::RenderedMail rendered;
  rendered.id = id;
  rendered.payload = payload_of(mail);
  rendered.to = addresses.envelope();

  MimeContent content;
  content.id = id;
  content.domain = options_.domain;
  content.date = date;
  FLEXI_TRY(check_header_text("the template's subject", parts.subject, kMaxSubjectBytes));
  content.subject = parts.subject.empty() ? mail.subject : parts.subject;
  content.from = addresses.from.value_or(default_sender_);
  content.to = std::move(addresses.to), content.cc = std::move(addresses.cc), content.reply_to = std::move(addresses.reply_to);
  content.html = std::move(parts.html), content.plain = std::move(parts.plain);
  content.attachments = std::move(mail.attachments);
  rendered.remarks = std::move(parts.remarks);
  rendered.mime = compose_mime(content);
  rendered.from = std::move(content.from.addr_spec);
  rendered.subject = std::move(content.subject);
  rendered.html = std::move(content.html);
  rendered.plain = std::move(content.plain);
  rendered.created_at = content.date;
  return rendered;
}

awaitable<Result<Reply>> MailService::send(Request request, core::Mail mail, CallContext context) {
  if (request.accepted_at == core::Timestamp{}) request.accepted_at = std::chrono::system_clock::now();
  if (ports_.sent && !core::may_relay(mail)) co_return core::permission_denied(std::string(core::kRelayDenied));
  auto* logger = core::is_raw(mail) && ports_.deferred_logger ? ports_.deferred_logger : ports_.logger;
  const auto to = mail.to, template_name = mail.template_name.empty() ? std::string(kDefaultTemplate) : mail.template_name;
  auto rendered = co_await render(request.id, request.accepted_at, std::move(mail), context);
  if (!rendered) co_return rendered.error();
  const auto subject = rendered.value().subject;
  auto remarks = std::move(rendered.value().remarks);
  if (!remarks.empty()) log_.warning("a mail's template and data don't match", {{"mail", request.id.str()}, {"template", template_name}, {"remarks", remarks}});
  context.add_hop("mail");
  rendered.value().trace_id = context.trace.trace_id;
  rendered.value().hops = context.hops;
  const auto way = core::departed_by(context.hops);
  rendered.value().via = way.value_or(request.via);
  rendered.value().published = core::counted_by_publisher(context.hops);
  auto delivered = co_await ports_.mailer->deliver(std::move(rendered).value(), context);
  if (!delivered) co_return delivered.error();
  Reply reply{.message = "sent to " + to, .data = runtime::refused_data(delivered.value().refused), .duplicate = delivered.value() == core::Delivered::duplicate};
  reply.remarks = std::move(remarks);
  if (logger) {
    std::string data = reply.message + ": " + subject;
    for (const auto& refused : delivered.value().refused) data += (refused.waiting ? " [deferred: " : " [refused: ") + refused.address + "]";
    co_await leave_entry(*logger, std::move(request.id), request.accepted_at, std::move(data), std::move(context));
  }
  co_return reply;
}

awaitable<void> MailService::leave_entry(core::Handler& logger, core::MessageId mail_id, core::Timestamp accepted_at, std::string data, CallContext context) {
  using namespace asio::experimental::awaitable_operators;
  // Half of what is left at most, so that a logger that hangs can't take the mail's answer with it.
  CallContext entry_context = context.limited_to(std::min(options_.entry_timeout, context.remaining() / 2));
  entry_context.caller.clear();
  // An entry of the mail's trace, but a message of its own: it begins here.
  entry_context.hops.clear();
  entry_context.add_hop("mail");
  Request entry;
  entry.id = entry_id(mail_id);
  entry.action = core::actions::kLog;
  entry.payload = core::LogEntry{"mail", std::move(data)};
  entry.accepted_at = accepted_at;
  std::string why;
  try {
    auto stored = co_await (logger.handle(std::move(entry), entry_context) || wait_until(entry_context.deadline));
    if (stored.index() == 1) {
      why = "not answered in time";
    } else if (auto& result = std::get<0>(stored); !result) {
      why = result.error().message + (result.error().detail.empty() ? "" : ": " + result.error().detail);
    }
  } catch (const std::exception& e) {  // a bug of the logger's, or the mail's caller went away
    why = e.what();
  }
  if (!why.empty()) log_.warning("a mail's log entry was not stored", {{"mail", mail_id.str()}, {"error", why}});
}

}  // namespace flexi::services::mail
