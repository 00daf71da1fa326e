// SPDX-License-Identifier: Apache-2.0
#include "connectors/opensearch/operation.hpp"

#include <algorithm>

#include "drivers/changes/event_json.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "tables/document_key.hpp"

namespace flexi::connectors::opensearch {

using core::Result;
using drivers::changes::find_member;
using runtime::append_json_string;
using runtime::JsonMember;

namespace {

constexpr std::size_t kMaxIdBytes = 512, kMaxIndexBytes = 255;

void append_value(std::string& out, const JsonMember& member) {
  if (member.kind == JsonMember::Kind::string) append_json_string(out, member.text);
  else out += member.kind == JsonMember::Kind::null ? "null" : member.text;
}

void append_field(std::string& open_object, const JsonMember& member) {
  if (open_object.size() > 1) open_object += ',';
  append_json_string(open_object, member.name);
  append_value(open_object += ':', member);
}

}  // namespace

void Operation::append_to(std::string& body, std::int64_t version) const {
  body += kind == Kind::create ? R"({"create":)" : kind == Kind::replace ? R"({"index":)" : R"({"delete":)";
  append_json_string(body += R"({"_index":)", index);
  append_json_string(body += R"(,"_id":)", id);
  if (!routing.empty()) append_json_string(body += R"(,"routing":)", routing);
  if (kind != Kind::create) body.append(R"(,"version_type":"external_gte","version":)").append(std::to_string(version));
  body += "}}\n";
  if (kind != Kind::remove) body.append(document).push_back('\n');
}

std::string index_problem(std::string_view name) {
  if (name.empty() || name.size() > kMaxIndexBytes)
    return "must have 1 to " + std::to_string(kMaxIndexBytes) + " bytes";
  if (const auto at = name.find_first_of("\\/*?\"<>| ,#:"); at != name.npos)
    return "contains '" + std::string(1, name[at]) + "'";
  if (name.find_first_of("_-+") == 0 || name == "." || name == "..")
    return "starts with '" + std::string(1, name.front()) + "'";
  return std::ranges::any_of(name, [](char c) { return c >= 'A' && c <= 'Z'; })
             ? "must be in lower case (in a template, use lower())"
             : "";
}

OperationReader::OperationReader(const Options& options, std::string index)
    : options_(options), index_(std::move(index)), key_names_(runtime::parse_list(options.key)),
      changes_(options.events) {}

Result<Operation> OperationReader::read(const core::Outgoing& outgoing) {
  Operation operation{.index = outgoing.target.empty() ? index_ : outgoing.target};
  FLEXI_TRY(options_.applies_changes() ? read_change(outgoing.record, operation) : read_document(outgoing, operation));
  // The server would refuse the whole request.
  if (operation.kind != Operation::Kind::none && operation.kind != Operation::Kind::truncate &&
      (operation.id.empty() || operation.id.size() > kMaxIdBytes))
    return core::invalid_argument("the document's _id must have 1 to " + std::to_string(kMaxIdBytes) +
                                  " bytes, but has " + std::to_string(operation.id.size()));
  return operation;
}

Result<void> OperationReader::read_document(const core::Outgoing& outgoing, Operation& operation) {
  operation.kind = Operation::Kind::create;
  operation.id = outgoing.id;
  if (!options_.payload.empty()) {
    const auto payload = drivers::wire::payload_of(outgoing.record);
    const JsonMember field{.name = options_.payload, .kind = JsonMember::Kind::string, .text = payload.text};
    operation.document = document_of({&field, 1});
    return core::ok();
  }
  if (!parser_.parse(outgoing.record.value_bytes()))
    return core::invalid_argument(
        "a document must be a JSON object; to store other messages, name a field for them with ?payload=");
  const auto& fields = parser_.members();
  const auto* own_id = find_member(fields, "_id");
  if (own_id && !key_names_.empty() && std::ranges::count(key_names_, "_id") == 0)
    return core::invalid_argument("the document has an _id of its own, which ?key= would replace");
  operation.document = own_id ? document_of(fields) : on_one_line(outgoing.record.value_bytes());
  key_.clear();
  if (own_id && key_names_.empty()) key_.push_back(*own_id);
  for (const auto& name : key_names_) {
    const auto* field = find_member(fields, name);
    key_.push_back(field ? *field : JsonMember{.name = name});
  }
  if (key_.empty()) return core::ok();
  operation.kind = Operation::Kind::replace;
  FLEXI_TRY(operation.id, id_of(key_));
  return core::ok();
}

Result<void> OperationReader::read_change(const core::Record& record, Operation& operation) {
  using Change = drivers::changes::ChangeEvent::Kind;
  FLEXI_TRY(const auto* event, changes_.parse(record));
  if (event->kind == Change::none || (event->kind == Change::truncate && !options_.truncate)) return core::ok();
  if (operation.index.empty()) {
    const auto name =
        event->schema.empty() || event->schema == "public" ? event->table : event->schema + "." + event->table;
    if (const auto problem = index_problem(name); !problem.empty())
      return core::invalid_argument("the index \"" + name + "\" " + problem +
                                    ": name an index in the address, such as {{ lower($.source.table) }}");
    operation.index = arena_.keep(name);
  }
  operation.kind = event->kind == Change::truncate ? Operation::Kind::truncate
                   : event->kind == Change::remove ? Operation::Kind::remove
                                                   : Operation::Kind::replace;
  if (event->kind == Change::truncate) return core::ok();
  key_ = event->key;
  FLEXI_TRY(operation.id, event->is_document ? arena_.keep(tables::document_key(event->key.front())) : id_of(key_));
  if (event->kind == Change::remove) return core::ok();
  if (!event->is_document && find_member(event->after, "_id") && !find_member(event->key, "_id"))
    return core::invalid_argument(
        "the row has a column _id, which an index reserves for the key: rename or remove it with a step");
  operation.document = document_of(event->after);
  operation.unchanged = event->unchanged;
  return core::ok();
}

Result<std::string_view> OperationReader::id_of(std::span<JsonMember> key) {
  for (auto& field : key) {
    if (field.kind == JsonMember::Kind::null)
      return core::invalid_argument("the key field \"" + std::string(field.name) + "\" is missing or null");
    if (field.kind != JsonMember::Kind::object && field.kind != JsonMember::Kind::array) continue;
    // Whitespace must not change an id.
    if (const auto node = drivers::changes::JsonNode::of(field)) field.text = arena_.keep(node->str());
  }
  if (key.size() == 1)
    return key.front().kind == JsonMember::Kind::object
               ? arena_.keep(tables::document_key(key.front()))
               : arena_.keep(key.front().text);
  buffer_.clear();
  for (const auto& field : key) append_value(buffer_ += buffer_.empty() ? '[' : ',', field);
  return arena_.keep(buffer_ += ']');
}

std::string_view OperationReader::document_of(Fields fields) {
  buffer_ = "{";
  for (const auto& field : fields)
    if (field.name != "_id") append_field(buffer_, field);
  return on_one_line(arena_.keep(buffer_ += '}'));
}

std::string_view OperationReader::on_one_line(std::string_view json) {
  if (!json.contains('\n')) return json;
  const auto line = arena_.allocate<char>(json.size());
  std::ranges::replace_copy(json, line.begin(), '\n', ' ');
  return {line.data(), line.size()};
}

void OperationReader::complete(Operation& operation, std::string_view earlier_document) {
  if (operation.unchanged.empty() || !parser_.parse(earlier_document)) return;
  buffer_ = operation.document.substr(0, operation.document.size() - 1);
  for (const auto& field : parser_.members())
    if (std::erase(operation.unchanged, field.name) > 0) append_field(buffer_, field);
  operation.document = arena_.keep(buffer_ += '}');
}

}  // namespace flexi::connectors::opensearch
