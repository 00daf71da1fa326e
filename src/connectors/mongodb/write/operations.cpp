// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/operations.hpp"

#include <algorithm>

#include "connectors/mongodb/write/document_id.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

Result<void> refuse_id_column(std::span<const runtime::JsonMember> row) {
  if (std::ranges::count(row, "_id", &runtime::JsonMember::name) == 0) return core::ok();
  return core::invalid_argument("the row has a column _id that is not its key: rename it, for example by a shape");
}

/// Outside $expr, a value would also match an array that contains it.
Document equality_filter(const Document& row) {
  Document conditions;
  for (auto field = row.view().first(); field; field.next()) {
    Document operands;
    if (field.name().find_first_of(".$") == std::string_view::npos) operands.text("0", "$" + std::string(field.name()));
    else operands.document("0", Document().document("$getField", Document().text("$literal", field.name())));
    operands.document("1", Document().copy("$literal", field));
    // A missing field sorts before null.
    conditions.document(conditions.next_index(),
                        Document().array(field.type() == BSON_TYPE_NULL ? "$lte" : "$eq", operands));
  }
  return std::move(Document().document("$expr", Document().array("$and", conditions)));
}

}  // namespace

std::span<const Operation> first_run(std::span<const Operation> operations) {
  const auto differs = [operations](const Operation& each) {
    return each.table != operations.front().table || each.kind != operations.front().kind;
  };
  return {operations.begin(), std::ranges::find_if(operations, differs)};
}

OperationBuilder::OperationBuilder(const Address& address, const WriteOptions& options,
                                   const drivers::changes::DivergenceDetector& divergence)
    : address_(address), options_(options), divergence_(divergence), key_(runtime::parse_list(options.key)),
      converter_(options.fractions == "decimal"), parser_(options.events) {}

Result<Operation> OperationBuilder::build(core::Outgoing& outgoing, Mirrors& mirrors) {
  Operation operation{.outgoing = &outgoing};
  FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record, options_.create));
  const auto* keyless = parsed.keyless;
  const auto& event =
      !keyless ? *parsed.event
      : keyless->after.kind == ChangeEvent::Kind::none
          ? keyless->before
          : keyless->after;
  if (event.kind == ChangeEvent::Kind::none ||
      (event.kind == ChangeEvent::Kind::truncate && options_.clearing.never_clears()))
    return operation;
  divergence_.note(event);
  operation.mark = event.mark;
  FLEXI_TRY(operation.table, mirrors.find(event.schema, event.table));
  FLEXI_TRY(keyless ? add_keyless(*keyless, operation) : add_keyed(event, operation));
  return operation;
}

Result<void> OperationBuilder::add_keyed(const ChangeEvent& event, Operation& operation) {
  if (event.kind == ChangeEvent::Kind::truncate) {
    operation.kind = options_.create ? Operation::Kind::truncate : Operation::Kind::remove;
    operation.entry.document("q", {}).int32("limit", 0);
    return core::ok();
  }
  FLEXI_TRY(auto document, id_of(event, *operation.table));
  operation.entry.document("q", id_filter(document));
  if (event.kind == ChangeEvent::Kind::remove) {
    operation.kind = Operation::Kind::remove;
    operation.entry.int32("limit", 1);
    return core::ok();
  }
  operation.kind = Operation::Kind::upsert;
  FLEXI_TRY(append_fields(document, converter_, event.after));
  // An insert lacks columns only if the source no longer had the row, so a later change deletes it.
  if (event.unchanged.empty()) operation.entry.document("u", document).boolean("upsert", true);
  else operation.entry.array("u", merge_pipeline(document)).boolean("upsert", !event.is_insert);
  return core::ok();
}

Result<void> OperationBuilder::add_keyless(const drivers::changes::KeylessChange& change, Operation& operation) {
  Document before, after;
  if (change.before.kind == ChangeEvent::Kind::none) {
    operation.entry.document("q", id_filter(after.text("_id", operation.outgoing->id)));
  } else {
    FLEXI_TRY(append_fields(before, converter_, change.before.after));
    operation.match = equality_filter(before);
  }
  if (change.after.kind == ChangeEvent::Kind::none) {
    operation.kind = Operation::Kind::remove;
    operation.entry.int32("limit", 1);
    return core::ok();
  }
  operation.kind = Operation::Kind::upsert;
  FLEXI_TRY(refuse_id_column(change.after.after));
  FLEXI_TRY(append_fields(after, converter_, change.after.after));
  if (operation.match) operation.entry.array("u", merge_pipeline(after));
  else operation.entry.document("u", after).boolean("upsert", true);
  return core::ok();
}

Result<Document> OperationBuilder::id_of(const ChangeEvent& event, const MirroredTable& table) {
  auto names = key_;
  auto fields = event.key;
  if (key_.empty()) {
    std::string list;
    for (auto& field : fields) {
      if (const auto first = table.id_names.find(std::string(field.name)); first != table.id_names.end())
        field.name = first->second;
      list.append(list.empty() ? "" : ",").append(names.emplace_back(field.name));
    }
    // Under another key, each row would get a second document.
    if (const auto& known =
            table.definition.columns.empty() ? keys_.try_emplace(table.collection, list).first->second : list;
        known != list)
      return core::unavailable(address_.name + ": the key of " + table.collection + " has changed from (" + known +
                               ") to (" + list + "). Empty the collection, add ?key=" + list + " and reset the source");
  }
  Document document;
  FLEXI_TRY(append_id(document, converter_, names, fields));
  FLEXI_TRY(event.kind == ChangeEvent::Kind::remove || (names.size() == 1 && names.front() == "_id")
                ? core::ok()
                : refuse_id_column(event.after));
  return document;
}

}  // namespace flexi::connectors::mongodb
