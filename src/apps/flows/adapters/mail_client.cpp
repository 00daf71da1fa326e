// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/mail_client.hpp"

#include <algorithm>

#include "core/hops.hpp"
#include "drivers/wire/content.hpp"
#include "drivers/wire/json_codec.hpp"
#include "runtime/policies/fallback.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::apps {

using core::Result;

namespace {

struct MailOptions {
  core::Mail pattern{};

  void describe(runtime::OptionVisitor& v) {
    v.field("to", pattern.to,
            "The recipients. Here and below, {field} or {after.field} is a field of the message. Without it, each "
            "message must be a whole mail");
    v.field("subject", pattern.subject, "The subject; required with to");
    v.field("template", pattern.template_name, "A template of the mail service, whose values are the message's fields");
    v.field("message", pattern.message, "The text; without it and a template, the message itself");
    v.field("from", pattern.from, "The sender; by default that of the mail service");
    v.field("cc", pattern.cc, "Recipients of copies");
    v.field("bcc", pattern.bcc, "Recipients of blind copies");
    v.field("reply_to", pattern.reply_to, "The address for replies");
  }
};

Result<MailOptions> read_mail_options(const drivers::Endpoint& to) {
  MailOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!to.hosts.empty() || !to.path.empty())
    return to.wrong("has no host or path: write mail:?to={email}&subject=Welcome");
  if (options.pattern != core::Mail() && (options.pattern.to.empty() || options.pattern.subject.empty()))
    return to.wrong("needs the options to and subject, or no options and messages that are whole mails");
  return options;
}

/// @param path "after.email"; a name that contains the dot comes first
/// @return none if there is no such field; null is empty
std::optional<std::string> field_text(std::string_view object, std::string_view path) {
  runtime::JsonMembers parser;
  if (!parser.parse(object)) return std::nullopt;
  const auto& members = parser.members();
  if (const auto found = std::ranges::find(members, path, &runtime::JsonMember::name); found != members.end())
    return std::string(found->kind == runtime::JsonMember::Kind::null ? "" : found->text);
  const auto dot = path.find('.');
  const auto parent = std::ranges::find(members, path.substr(0, dot), &runtime::JsonMember::name);
  return dot == path.npos || parent == members.end() ? std::nullopt : field_text(parent->text, path.substr(dot + 1));
}

/// A value is inserted once, and never read as a pattern itself. In an address, it cannot add a recipient.
Result<std::string> fill_pattern(std::string_view pattern, std::string_view message, bool is_address) {
  std::string text;
  for (auto open = pattern.find('{'); open != pattern.npos && pattern.find('}', open) != pattern.npos;
       open = pattern.find('{')) {
    const auto path = pattern.substr(open + 1, pattern.find('}', open) - open - 1);
    const auto value = field_text(message, path);
    if (!value) return core::invalid_argument("the message has no field \"" + std::string(path) + "\"");
    if (is_address && value->find_first_of(",;<>\"\r\n") != value->npos)
      return core::invalid_argument("the field \"" + std::string(path) +
                                    "\" must be one plain address, without commas, quotes or angle brackets");
    text.append(pattern.substr(0, open)).append(*value);
    pattern.remove_prefix(open + path.size() + 2);
  }
  return text.append(pattern);
}

Result<core::Mail> mail_of(const core::Mail& pattern, const std::string& message) {
  if (pattern.to.empty()) {
    auto mail = drivers::wire::read_mail(message);
    if (!mail)
      mail.error().message += " (a message for mail: is a mail, unless the address has the options to and subject)";
    return mail;
  }
  auto mail = pattern;
  for (auto* address : {&mail.from, &mail.to, &mail.cc, &mail.bcc, &mail.reply_to}) {
    FLEXI_TRY(*address, fill_pattern(*address, message, true));
  }
  FLEXI_TRY(mail.subject, fill_pattern(pattern.subject, message, false));
  std::ranges::replace_if(mail.subject, [](char c) { return c == '\r' || c == '\n'; }, ' ');
  FLEXI_TRY(mail.message, pattern.message.empty() && pattern.template_name.empty()
                              ? message
                              : fill_pattern(pattern.message, message, false));
  if (!pattern.template_name.empty()) {
    FLEXI_TRY(mail.data, drivers::wire::template_data(message));
  }
  return mail;
}

class MailClient final : public core::Client {
 public:
  MailClient(core::Mail pattern, OwnServices& services) : pattern_(std::move(pattern)), services_(services) {}

  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    auto mail = request_for(request);
    // The journal has counted a caller's message, not this mail, so the mail service must count it as accepted too.
    if (core::counted_by_publisher(context.hops))
      context.hops.erase(context.hops.rfind(">amqp"), std::string_view(">amqp").size());
    return mail ? services_.handle(std::move(mail).value(), std::move(context))
                : runtime::policies::refuse(std::move(mail).error());
  }

  core::awaitable<void> stop(core::StopOptions) override { co_return; }

 private:
  /// The mail service sends each id once, and one message may be the cause of several mails.
  Result<core::Request> request_for(const core::Request& request) const {
    constexpr std::size_t kKeptIdBytes = 150;
    FLEXI_TRY(const auto content, drivers::wire::content_of(request.payload.get<core::Json>()));
    FLEXI_TRY(auto mail, mail_of(pattern_, content.bytes));
    const auto scope = runtime::murmur64(request.action + "\n" + request.id.str());
    FLEXI_TRY(auto id, core::MessageId::parse(request.id.str().substr(0, kKeptIdBytes) + "." + std::to_string(scope)));
    return core::Request{.id = std::move(id),
                         .action = std::string(core::actions::kMail),
                         .payload = std::move(mail),
                         .ack = core::Ack::stored,
                         .accepted_at = request.accepted_at};
  }

  const core::Mail pattern_;
  OwnServices& services_;
};

Result<std::unique_ptr<core::Destination>> check_mail_address(const drivers::Endpoint& to) {
  FLEXI_TRY(read_mail_options(to));
  return nullptr;
}

}  // namespace

const connectors::Connector kMailConnector{
    .schemes = {"mail"},
    .addressing = {.selectors = {{.option = "to"}, {.option = "template"}}},
    .destination = check_mail_address,
    .summary = "Mails, sent by the server's mail service",
    .example = "mail:?to={email}&subject=Welcome",
    .order = "per key",
    .as_destination = {.delivery = "once, as far as SMTP allows"}};

Result<std::unique_ptr<core::Client>> make_mail_client(const drivers::Endpoint& to, OwnServices& services) {
  FLEXI_TRY(auto options, read_mail_options(to));
  return std::unique_ptr<core::Client>(std::make_unique<MailClient>(std::move(options.pattern), services));
}

}  // namespace flexi::apps
