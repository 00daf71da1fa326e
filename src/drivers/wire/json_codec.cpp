// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/json_codec.hpp"

#include <simdjson.h>

#include <algorithm>
#include <cctype>

#include "runtime/policies/log_batch.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/compact_json.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_fault.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::drivers::wire {

namespace dom = simdjson::dom;

namespace {

/// One parser and one padded copy per thread. The DOM reader, not the on-demand one: on-demand never looks at the
/// fields it skips, so it would take bodies that are not JSON.
struct Parser {
  dom::parser parser;
  std::string padded;
  std::string_view source;        ///< what was parsed last, with its large numbers; the caller owns it
  bool has_large_number = false;  ///< one that the element does not hold as it is
};
constexpr std::size_t kKeepBytes = 64 * 1024;  // a rare large body doesn't stay in memory
thread_local Parser state;

core::Result<dom::element> parse(std::string_view json) {
  if (state.padded.capacity() > kKeepBytes && json.size() + simdjson::SIMDJSON_PADDING <= kKeepBytes) state = Parser();
  state.source = json;
  state.padded.assign(json);
  state.padded.append(simdjson::SIMDJSON_PADDING, '\0');
  dom::element root;
  auto error = state.parser.parse(state.padded.data(), json.size(), false).get(root);
  state.has_large_number = error && runtime::replace_large_numbers({state.padded.data(), json.size()});
  if (state.has_large_number) error = state.parser.parse(state.padded.data(), json.size(), false).get(root);
  switch (error) {
    case simdjson::SUCCESS: return root;
    case simdjson::EMPTY: return core::invalid_argument("the body is empty; it must be one JSON object");
    case simdjson::UTF8_ERROR: return core::invalid_argument(runtime::with_json_fault("the body must be valid UTF-8", json));
    case simdjson::DEPTH_ERROR: return core::invalid_argument("the body is nested too deeply");
    default: return core::invalid_argument(runtime::with_json_fault("the body must be one valid JSON object, with nothing after it", json));
  }
}

core::Result<dom::object> as_object(dom::element root) {
  dom::object object;
  if (root.get(object)) return core::invalid_argument("the body must be a JSON object");
  return object;
}

core::Result<dom::object> parse_object(std::string_view json) {
  FLEXI_TRY(auto root, parse(json));
  return as_object(root);
}

/// One text field that is looked for.
struct TextField {
  std::string_view name;
  std::string* value;
  bool required = true;
  bool found = false;
  bool of_any_kind = false;  ///< a value that is no text is taken as it was written
};

/// A field of the object that was parsed last, as it was written.
/// @param prefix "mail." where that object is a field of the body
std::string written(std::string_view prefix, std::string_view name) {
  if (prefix.empty()) return runtime::text_of_field(state.source, name);
  return runtime::text_of_field(runtime::text_of_field(state.source, prefix.substr(0, prefix.size() - 1)), name);
}

/// @param prefix stands before a field's name in messages: "log." for {"log":{"name":…}}
core::Result<void> read_texts(dom::object object, std::string_view prefix, std::span<TextField> fields) {
  const auto wrong = [&](const TextField& field, std::string_view what) {
    return core::invalid_argument(std::string(prefix).append(field.name).append(what));
  };
  for (auto [key, element] : object) {
    for (auto& field : fields) {
      if (field.name != key) continue;
      if (element.is_null()) {
        if (field.required && field.of_any_kind && !field.found) *field.value = "null", field.found = true;
        break;
      }
      std::string_view text;
      const bool is_text = !element.get(text);
      if (!is_text && !field.of_any_kind) return wrong(field, " must be a string");
      if (text.find('\0') != text.npos) return wrong(field, " must not contain a NUL character");
      *field.value = is_text ? std::string(text) : written(prefix, field.name);
      field.found = true;
      break;
    }
  }
  for (auto& field : fields)
    if (field.required && !field.found) return wrong(field, field.of_any_kind ? " is required" : " is required and must be a string");
  return core::ok();
}

using FieldNames = std::span<const std::string_view>;

/// A name as it may stand in a header: what is not plain as %XX.
void append_plain(std::string& out, std::string_view name) {
  constexpr std::size_t kLongest = 60;
  out += runtime::percent_encode_if(name.substr(0, kLongest), [](unsigned char c) { return !std::isalnum(c) && c != '_' && c != '-' && c != '.' && c != '$'; });
}

/// Notes the fields of `object` that are not `known`.
void note_ignored(std::string* ignored, std::string_view prefix, dom::object object, FieldNames known) {
  constexpr std::size_t kMost = 500;
  if (!ignored) return;
  for (auto [key, element] : object) {
    if (element.is_null() || std::find(known.begin(), known.end(), key) != known.end()) continue;
    if (ignored->ends_with("...")) return;
    if (!ignored->empty()) ignored->append(", ");
    if (ignored->size() > kMost) return void(ignored->append("..."));
    ignored->append(prefix);
    append_plain(*ignored, key);
  }
}

core::Error wrong_field(std::string_view prefix, std::string_view name, std::string_view what) {
  return core::invalid_argument(std::string(prefix).append(name).append(what));
}

/// One text with addresses, or an array of them, which becomes one text with commas between.
core::Result<std::string> read_addresses(dom::element element, std::string_view prefix, std::string_view name) {
  dom::array array;
  std::string_view text;
  if (element.get(array)) {
    if (element.get(text)) return wrong_field(prefix, name, " must be a string or an array of strings");
    return std::string(text);
  }
  std::string joined;
  for (auto one : array) {
    if (one.get(text)) return wrong_field(prefix, name, " must be a string or an array of strings");
    joined.append(joined.empty() ? "" : ", ").append(text);
  }
  return joined;
}

/// Base64 in any of its spellings, or a browser's data: URL, which names the type too. Source: RFC 2397
/// @param type gets the URL's where it is empty
std::optional<std::string> read_content(std::string_view text, std::string& type) {
  if (text.starts_with("data:")) {
    const auto comma = text.find(',');
    auto head = text.substr(5, comma == text.npos ? text.npos : comma - 5);
    if (comma == text.npos || !head.ends_with(";base64")) return std::nullopt;
    head.remove_suffix(7);
    if (type.empty()) type = head;
    text.remove_prefix(comma + 1);
  }
  return runtime::base64_decode_any(text);
}

core::Result<core::Attachment> read_attachment(dom::element element, const std::string& prefix) {
  dom::object object;
  if (element.get(object)) return core::invalid_argument(prefix + " must be an object with name, content_type and content");
  core::Attachment attachment;
  std::string content;
  TextField fields[] = {{"name", &attachment.name}, {"content_type", &attachment.content_type, false}, {"content", &content}, {"content_id", &attachment.content_id, false}};
  FLEXI_TRY(read_texts(object, prefix + ".", fields));
  auto bytes = read_content(content, attachment.content_type);
  if (!bytes) return core::invalid_argument(prefix + ".content must be base64, or a data: URL in base64");
  attachment.content = std::move(*bytes);
  return attachment;
}

core::Result<void> read_attachments(dom::element element, std::string_view prefix, std::vector<core::Attachment>& out) {
  dom::array array;
  if (element.get(array)) return wrong_field(prefix, "attachments", " must be an array of objects with name, content_type and content");
  for (auto one : array) {
    FLEXI_TRY(auto attachment, read_attachment(one, std::string(prefix) + "attachments[" + std::to_string(out.size()) + "]"));
    out.push_back(std::move(attachment));
  }
  return core::ok();
}

/// The values of a mail's template: one text for the same values, or it would be another mail by another transport.
/// @param values as it was parsed last, `json` its text
core::Result<std::string> read_template_data(dom::element values, std::string_view json, std::string_view prefix) {
  if (!values.is_object()) return wrong_field(prefix, "data", " must be an object with the template's values");
  if (state.has_large_number) return wrong_field(prefix, "data", " must not contain a number of more than 64 bits: write it as a string");
  return runtime::compact_json(json);
}

/// What the contract does not have.
core::Result<void> read_mail_extras(dom::object object, std::string_view prefix, core::Mail& mail) {
  for (auto [key, element] : object) {
    if (element.is_null()) continue;
    if (key == "attachments") {
      FLEXI_TRY(read_attachments(element, prefix, mail.attachments));
      continue;
    }
    if (key == "data") {
      FLEXI_TRY(mail.data, read_template_data(element, written(prefix, key), prefix));
      continue;
    }
    for (auto& extra : core::kMailTexts) {
      if (!extra.extra || extra.name != key) continue;
      if (key == "template" || key == "reply_to" || key == "html") {
        std::string_view text;
        if (element.get(text)) return wrong_field(prefix, key, " must be a string");
        mail.*extra.text = text;
      } else {
        FLEXI_TRY(mail.*extra.text, read_addresses(element, prefix, key));
      }
      if ((mail.*extra.text).find('\0') != std::string::npos) return wrong_field(prefix, key, " must not contain a NUL character");
    }
  }
  return core::ok();
}

core::Result<core::Payload> read_mail_payload(dom::object object, std::string_view prefix) {
  core::Mail mail;
  FLEXI_TRY(read_mail_extras(object, prefix, mail));
  dom::array several;
  const bool several_to = !object["to"].get(several);
  if (several_to) {
    FLEXI_TRY(mail.to, read_addresses(object["to"], prefix, "to"));
    if (mail.to.find('\0') != std::string::npos) return wrong_field(prefix, "to", " must not contain a NUL character");
  }
  TextField fields[] = {{"from", &mail.from, false}, {"subject", &mail.subject}, {"message", &mail.message, mail.template_name.empty() && mail.html.empty()}, {"to", &mail.to}};
  FLEXI_TRY(read_texts(object, prefix, std::span(fields).first(several_to ? 3 : 4)));
  return core::Payload(std::move(mail));
}

/// A payload of texts alone. Before they were known here, its extra fields could hold anything: so they still may. So may a log entry's data.
template <class Texts>
core::Result<core::Payload> read_text_payload(dom::object object, std::string_view prefix) {
  Texts payload;
  auto& texts = core::texts_of(payload);
  TextField fields[std::extent_v<std::remove_reference_t<decltype(texts)>>];
  for (auto* field = fields; auto& text : texts) *field++ = {.name = text.name, .value = &(payload.*text.text), .required = !text.extra, .of_any_kind = text.extra || text.name == "data"};
  FLEXI_TRY(read_texts(object, prefix, fields));
  return core::Payload(std::move(payload));
}

std::vector<std::string_view> names_in(const auto& payload) {
  std::vector<std::string_view> names;
  for (auto& text : core::texts_of(payload)) names.push_back(text.name);
  return names;
}

FieldNames names_of(std::string_view action) {
  static const auto kLog = names_in(core::LogEntry{}), kAuth = names_in(core::Credentials{});
  static const auto kMail = [] {
    auto names = names_in(core::Mail{});
    names.push_back("attachments");
    return names;
  }();
  if (action == core::actions::kLog) return kLog;
  return action == core::actions::kAuth ? FieldNames(kAuth) : FieldNames(kMail);
}

core::Result<core::Payload> read_payload(std::string_view action, dom::object object, std::string_view prefix, std::string* ignored = nullptr) {
  if (ignored) note_ignored(ignored, prefix, object, names_of(action));
  if (action == core::actions::kLog) return read_text_payload<core::LogEntry>(object, prefix);
  if (action == core::actions::kAuth) return read_text_payload<core::Credentials>(object, prefix);
  return read_mail_payload(object, prefix);
}

/// Writes the entries of an array as runtime/policies/log_batch.hpp reads them. Each is parsed again, which ends the life of all elements.
/// @param array valid JSON
core::Result<core::Payload> read_log_batch(std::string_view array, std::size_t count, std::string* ignored) {
  using runtime::policies::kMaxLogBatchEntries;
  if (count == 0 || count > kMaxLogBatchEntries)
    return core::invalid_argument("log must be an object, or an array of 1 to " + std::to_string(kMaxLogBatchEntries) + " objects");
  std::string batch = "[", names;
  batch.reserve(array.size());
  for (std::size_t index = 0, at = array.find('[') + 1; index < count; ++index) {
    at = array.find_first_not_of(" \t\r\n,", at);
    const auto text = runtime::json_value_at(array, at);
    at += text.size();
    if (!text.starts_with('{')) return runtime::policies::in_log_entry(index, core::invalid_argument("an entry must be a JSON object"));
    FLEXI_TRY(auto object, parse_object(text));
    names.clear();
    const auto entry = read_payload(core::actions::kLog, object, "", &names);
    if (!entry) return runtime::policies::in_log_entry(index, entry.error());
    // The first entry that has unknown fields stands for all.
    if (ignored && !names.empty()) {
      ignored->append(ignored->empty() ? "" : ", ").append(names);
      ignored = nullptr;
    }
    batch.append(payload_to_json(entry.value())).push_back(index + 1 < count ? ',' : ']');
  }
  return core::Payload(core::Json{std::move(batch)});
}

/// Reads "action", "via", "ack" and "id", where they are.
core::Result<void> read_routing(dom::object object, HandleBody& body) {
  std::string via, ack, id;
  TextField fields[] = {{"action", &body.request.action, false}, {"via", &via, false}, {"ack", &ack, false}, {"id", &id, false}};
  FLEXI_TRY(read_texts(object, "", fields));
  if (fields[1].found) {
    FLEXI_TRY(body.request.via, core::read_via(via, "via"));
    body.has_via = true;
  }
  if (fields[2].found) {
    body.request.ack = core::ack_from(ack);
    if (!body.request.ack) return core::invalid_argument("ack must be accepted or stored");
  }
  if (fields[3].found) body.id = std::move(id);
  return core::ok();
}

core::Result<void> read_action_payload(std::string_view json, dom::object object, HandleBody& body) {
  const std::string& action = body.request.action;
  const std::string_view known[] = {"action", "via", "ack", "id", action};
  note_ignored(&body.ignored, "", object, known);
  if (!core::find_action(action)) {
    auto text = runtime::text_of_field(json, action);
    if (!text.empty()) body.request.payload = core::Json{std::move(text), true};
    return core::ok();
  }
  dom::element payload;
  bool found = false;
  for (auto [key, element] : object)
    if (key == action && !element.is_null()) payload = element, found = true;
  if (!found) return core::invalid_argument(action + " is required: an object with the action's payload");
  if (dom::array entries; action == core::actions::kLog && !payload.get(entries)) {
    FLEXI_TRY(body.request.payload, read_log_batch(runtime::text_of_field(json, action), entries.size(), &body.ignored));
    return core::ok();
  }
  dom::object fields;
  if (payload.get(fields)) return core::invalid_argument(action + " must be an object");
  FLEXI_TRY(body.request.payload, read_payload(action, fields, action + ".", &body.ignored));
  return core::ok();
}

void append_field(std::string& out, std::string_view name, std::string_view text) {
  out += out.size() > 1 ? ",\"" : "\"";
  out.append(name).append("\":");
  runtime::append_json_string(out, text);
}

void append_texts(std::string& out, const auto& payload) {
  for (auto& [name, text, extra] : core::texts_of(payload)) {
    if (extra && (payload.*text).empty()) continue;
    if (extra && name == "data") out.append(",\"data\":").append(payload.*text);  // JSON already
    else append_field(out, name, payload.*text);
  }
}

void append_attachments(std::string& out, const core::Mail& mail) {
  if (mail.attachments.empty()) return;
  out += ",\"attachments\":[";
  for (auto& attachment : mail.attachments) {
    std::string one = "{";
    append_field(one, "name", attachment.name);
    if (!attachment.content_type.empty()) append_field(one, "content_type", attachment.content_type);
    if (!attachment.content_id.empty()) append_field(one, "content_id", attachment.content_id);
    one += ",\"content\":\"";
    runtime::append_base64(one, attachment.content);
    out.append(&attachment == &mail.attachments.front() ? "" : ",").append(one).append("\"}");
  }
  out += ']';
}

}  // namespace

core::Result<core::Credentials> read_credentials(std::string_view json) {
  FLEXI_TRY(auto object, parse_object(json));
  FLEXI_TRY(auto payload, read_payload(core::actions::kAuth, object, ""));
  return std::move(payload.edit<core::Credentials>());
}

core::Result<core::LogEntry> read_log_entry(std::string_view json) {
  FLEXI_TRY(auto object, parse_object(json));
  FLEXI_TRY(auto payload, read_payload(core::actions::kLog, object, ""));
  return std::move(payload.edit<core::LogEntry>());
}

core::Result<core::Mail> read_mail(std::string_view json) {
  FLEXI_TRY(auto object, parse_object(json));
  FLEXI_TRY(auto payload, read_payload(core::actions::kMail, object, ""));
  return std::move(payload.edit<core::Mail>());
}

core::Result<std::string> template_data(std::string_view json) {
  if (json.empty()) return std::string();
  auto values = parse(json);
  if (!values || !values.value().is_object()) return wrong_field("", "data", " must be a JSON object with the template's values");
  return read_template_data(values.value(), json, "");
}

core::Result<core::Payload> payload_from_json(std::string_view action, std::string_view json, std::string* ignored) {
  if (core::find_action(action)) {
    FLEXI_TRY(auto root, parse(json));
    if (dom::array entries; action == core::actions::kLog && !root.get(entries)) return read_log_batch(json, entries.size(), ignored);
    FLEXI_TRY(auto object, as_object(root));
    return read_payload(action, object, "", ignored);
  }
  if (json.empty()) return core::Payload(core::Json{});
  FLEXI_TRY(parse(json));
  return core::Payload(core::Json{std::string(json)});
}

std::string payload_to_json(const core::Payload& payload) {
  if (auto* json = payload.get_if<core::Json>()) return json->text;
  std::string out = "{";
  if (auto* entry = payload.get_if<core::LogEntry>()) {
    out.reserve(entry->name.size() + entry->data.size() + 32);
    append_texts(out, *entry);
  } else if (auto* credentials = payload.get_if<core::Credentials>()) {
    append_texts(out, *credentials);
  } else {
    append_texts(out, payload.get<core::Mail>());
    append_attachments(out, payload.get<core::Mail>());
  }
  return out += '}';
}

namespace {

/// The first text that is not UTF-8, by its name; "": there is none.
struct FindWrongText {
  std::string_view operator()(const core::Json& json) const { return simdjson::validate_utf8(json.text) ? "" : "the payload"; }
  std::string_view operator()(const auto& payload) const {
    for (auto& field : core::texts_of(payload))
      if (!simdjson::validate_utf8(payload.*field.text)) return field.name;
    return "";
  }
  std::string_view operator()(const core::Mail& mail) const {
    for (auto& attachment : mail.attachments) {
      if (!simdjson::validate_utf8(attachment.name)) return "attachments: name";
      if (!simdjson::validate_utf8(attachment.content_type)) return "attachments: content_type";
      if (!simdjson::validate_utf8(attachment.content_id)) return "attachments: content_id";
    }
    return operator()<core::Mail>(mail);
  }
};

}  // namespace

core::Result<void> check_utf8(const core::Payload& payload) {
  const auto wrong = payload.visit(FindWrongText{});
  if (!wrong.empty()) return core::invalid_argument(std::string(wrong) + " must be valid UTF-8");
  return core::ok();
}

core::Result<HandleBody> read_handle_body(std::string_view json) {
  FLEXI_TRY(auto object, parse_object(json));
  HandleBody body;
  FLEXI_TRY(read_routing(object, body));
  if (body.request.action.empty()) return core::invalid_argument("action is required: auth, log, mail or another that is configured");
  FLEXI_TRY(read_action_payload(json, object, body));
  return body;
}

core::Result<HandleBody> read_log_body(std::string_view json) {
  FLEXI_TRY(auto object, parse_object(json));
  HandleBody body;
  FLEXI_TRY(read_routing(object, body));
  if (body.request.action.empty()) {
    body.request.action = core::actions::kLog;
    FLEXI_TRY(body.request.payload, read_payload(core::actions::kLog, object, ""));
    static const auto kKnown = [] {
      auto names = names_in(core::LogEntry{});
      names.insert(names.end(), {"action", "via", "ack", "id"});
      return names;
    }();
    note_ignored(&body.ignored, "", object, kKnown);
    return body;
  }
  if (body.request.action != core::actions::kLog) return core::invalid_argument("action must be log here");
  FLEXI_TRY(read_action_payload(json, object, body));
  return body;
}

core::Result<Envelope> read_envelope(std::string_view json) {
  FLEXI_TRY(auto object, parse_object(json));
  Envelope envelope;
  bool has_data = false;
  for (auto [key, element] : object) {
    std::string_view text;
    if (key == "error") {
      if (element.get(envelope.error)) return core::invalid_argument("error must be true or false");
      envelope.has_error = true;
    } else if (key == "data") {
      has_data = has_data || !element.is_null();
    } else if (key == "message" && !element.get(text)) {
      envelope.message = text;
    } else if (key == "next" && !element.get(text)) {
      envelope.next = text;
    }
  }
  if (has_data) envelope.data = runtime::text_of_field(json, "data");
  return envelope;
}

void append_envelope(std::string& out, bool error, std::string_view message, std::string_view data, std::string_view next) {
  out += error ? "{\"error\":true,\"message\":" : "{\"error\":false,\"message\":";
  runtime::append_json_string(out, message);
  if (!data.empty()) out.append(",\"data\":").append(data);
  if (!next.empty()) {
    out += ",\"next\":";
    runtime::append_json_string(out, next);
  }
  out += '}';
}

}  // namespace flexi::drivers::wire
