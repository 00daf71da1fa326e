// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/alert_form.hpp"

#include "runtime/text/json.hpp"

namespace flexi::services::alerts {

using runtime::JsonWriter;

namespace {

/// Slack reads <…> as a link or a mention. Source: Slack's documentation, "Formatting message text", "Escaping text"
std::string escaped_for_slack(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  return escaped;
}

/// Discord refuses more than 2,000 characters. Source: Discord's documentation, "Execute Webhook"
std::string shortened_for_discord(std::string text) {
  constexpr std::size_t kMaxCharacters = 2000;
  if (text.size() <= kMaxCharacters) return text;
  auto end = kMaxCharacters - 1;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;
  return text.substr(0, end) + "…";
}

}  // namespace

Form form_of(std::string_view name, std::string_view url) {
  constexpr std::pair<std::string_view, Form> kNames[] = {{"slack", Form::slack},     {"teams", Form::teams},
                                                          {"discord", Form::discord}, {"ntfy", Form::ntfy},
                                                          {"text", Form::text},       {"json", Form::json}};
  for (auto& [known, form] : kNames)
    if (known == name) return form;
  constexpr std::pair<std::string_view, Form> kHosts[] = {
      {"//hooks.slack.com/", Form::slack},    {".webhook.office.com/", Form::teams}, {".logic.azure.com", Form::teams},
      {"//discord.com/", Form::discord},      {"//discordapp.com/", Form::discord},  {"//ntfy.sh/", Form::ntfy},
      {".api.powerplatform.com", Form::teams}};
  for (auto& [host, form] : kHosts)
    if (url.contains(host)) return form;
  return Form::json;
}

std::string sentence_of(const Alert& alert, std::string_view host) {
  std::string text = "FlexiConnect on ";
  return text.append(host).append(alert.over ? ": over: " : ": ").append(alert.text);
}

std::string to_json(const Alert& alert, std::string_view host) {
  JsonWriter json;
  json.begin_object()
      .field("number", alert.number)
      .field("host", host)
      .field("cause", alert.cause)
      .field("text", alert.text)
      .field("over", alert.over);
  return json.field("since", core::to_rfc3339(alert.since)).field("at", core::to_rfc3339(alert.at)).end_object().take();
}

std::string payload_of(const Alert& alert, std::string_view host, Form form) {
  const auto text = sentence_of(alert, host);
  JsonWriter json;
  switch (form) {
    case Form::slack: return json.begin_object().field("text", escaped_for_slack(text)).end_object().take();
    case Form::discord:
      // A reason may quote a message, which must not notify @everyone.
      return json.begin_object()
          .field("content", shortened_for_discord(text))
          .key("allowed_mentions")
          .raw(R"({"parse":[]})")
          .end_object()
          .take();
    case Form::teams:
      // Source: Microsoft's documentation of Teams' workflows, "Post to a channel when a webhook request is received"
      json.begin_object().field("type", "message").key("attachments").begin_array().begin_object();
      json.field("contentType", "application/vnd.microsoft.card.adaptive").key("content").begin_object();
      json.field("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
          .field("type", "AdaptiveCard")
          .field("version", "1.2")
          .key("body")
          .begin_array();
      json.begin_object().field("type", "TextBlock").field("text", text).field("wrap", true).end_object();
      return json.end_array().end_object().end_object().end_array().end_object().take();
    case Form::ntfy:
    case Form::text:
      json.begin_object()
          .key("$message")
          .begin_object()
          .field("type", "text/plain; charset=utf-8")
          .key("headers")
          .begin_object();
      if (form == Form::ntfy)
        json.field("Title", "FlexiConnect").field("Tags", alert.over ? "white_check_mark" : "warning");
      return json.end_object().field("text", text).end_object().end_object().take();
    case Form::json: return to_json(alert, host);
  }
  return to_json(alert, host);
}

}  // namespace flexi::services::alerts
