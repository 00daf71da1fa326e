// SPDX-License-Identifier: Apache-2.0
// Applies change events in order. Each sets or deletes a document by its _id, so applying a batch again leads to the same state.
// Consecutive changes of one kind and collection are one command. In a replica set, only the last command of a delivery waits for the majority.
// Checkpoint: a JSON object that has, for each collection, the fields that its _id is made of.
#include <map>

#include "connectors/mongodb/document_id.hpp"
#include "connectors/mongodb/earlier_writes.hpp"
#include "connectors/mongodb/write_options.hpp"
#include "drivers/changes/change_event.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

using core::Result;
using drivers::changes::ChangeEvent;

namespace {

class ChangeDestination final : public core::Destination {
 public:
  ChangeDestination(Address address, const WriteOptions& options)
      : address_(std::move(address)), key_(runtime::parse_list(options.key)), converter_(options.fractions == "decimal") {}

  Result<void> resume(std::string_view checkpoint) override {
    if (runtime::JsonMembers saved; saved.parse(checkpoint))
      for (const auto& member : saved.members()) keys_[std::string(member.name)] = member.text;
    return core::ok();
  }

  std::string checkpoint() const override {
    runtime::JsonWriter json;
    json.begin_object();
    for (const auto& [collection, key] : keys_) json.field(collection, key);
    return json.end_object().take();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    if (!connection_) {
      FLEXI_TRY(connection_, open_after_earlier_writes(address_));
    }
    auto result = store(delivery.records);
    if (!result) connection_.reset(), result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  Result<std::string> probe() override { return probe_destination(address_); }

 private:
  /// One entry of an update or a delete command.
  struct Operation {
    core::Outgoing* outgoing;
    std::string collection;
    bool deletes;
    Document entry{};
  };

  Result<void> store(std::span<core::Outgoing> records) {
    std::vector<Operation> operations;
    for (std::size_t bytes = 0; auto& outgoing : records) {
      auto operation = operation_of(outgoing);
      if (!operation && operation.error().kind != core::ErrorKind::invalid_argument) {
        if (&outgoing == &records.front()) return operation.error();
        break;
      }
      if (!operation) outgoing.reject(std::move(operation).error());
      else if (!operation.value()) outgoing.stored = true;
      else if ((bytes += operation.value()->entry.view().bytes.size()) > kCommandBytes && !operations.empty()) break;
      else operations.push_back(std::move(*operation.value()));
    }
    return operations.empty() ? core::ok() : apply(operations);
  }

  Result<void> apply(std::span<Operation> operations) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    std::vector<std::pair<core::Outgoing*, core::Error>> refused;
    std::size_t done = 0;
    while (done < operations.size() && (done == 0 || std::chrono::steady_clock::now() < deadline)) {
      const auto rest = operations.subspan(done);
      Document entries;
      for (const auto& operation : rest) {
        if (operation.collection != rest.front().collection || operation.deletes != rest.front().deletes) break;
        entries.document(entries.next_index(), operation.entry);
      }
      FLEXI_TRY(const auto reply, connection_->write(command_of(rest.front(), entries), false));
      const auto failure = reply.view()["writeErrors"].view().first().view();
      done += failure ? std::min(static_cast<std::size_t>(failure["index"].integer()) + 1, entries.count()) : entries.count();
      if (!failure) continue;
      const auto& error = refused.emplace_back(operations[done - 1].outgoing, write_error(address_, failure)).second;
      if (error.kind != core::ErrorKind::invalid_argument) return error;
    }
    FLEXI_TRY(wait_for_majority(operations.front().collection));
    for (auto& [outgoing, error] : refused) outgoing->reject(std::move(error));
    for (auto& operation : operations.first(done)) operation.outgoing->stored = !operation.outgoing->rejection;
    return core::ok();
  }

  static Document command_of(const Operation& first, const Document& entries) {
    Document command;
    command.text(first.deletes ? "delete" : "update", first.collection).array(first.deletes ? "deletes" : "updates", entries);
    return command;
  }

  /// A write that changes nothing still waits for the earlier ones.
  Result<void> wait_for_majority(const std::string& collection) {
    if (!connection_->has_unconfirmed_writes()) return core::ok();
    Document entries;
    entries.document("0", Document().document("q", Document().document("_id", Document().array("$in", Document()))).int32("limit", 0));
    FLEXI_TRY(connection_->write(command_of({nullptr, collection, true}, entries), true));
    return core::ok();
  }

  Result<std::optional<Operation>> operation_of(core::Outgoing& outgoing) {
    FLEXI_TRY(const auto* event, parser_.parse(outgoing.record));
    if (event->kind == ChangeEvent::Kind::none) return std::optional<Operation>();
    const auto own_name = (event->schema.empty() || event->schema == "public" ? "" : event->schema + ".") + event->table;
    Operation operation{&outgoing, address_.collection.empty() ? own_name : address_.collection, event->kind != ChangeEvent::Kind::upsert};
    if (operation.collection.empty()) return core::invalid_argument("the change names no table or collection, and neither does the destination's address");
    if (event->kind == ChangeEvent::Kind::truncate) {
      operation.entry.document("q", Document()).int32("limit", 0);
      return std::optional(std::move(operation));
    }
    Document document, changed;
    FLEXI_TRY(const auto names, key_names(*event, operation.collection));
    FLEXI_TRY(append_id(document, converter_, names, event->key));
    if (!operation.deletes && names != std::vector<std::string>{"_id"} && std::ranges::count(event->after, "_id", &runtime::JsonMember::name) > 0)
      return core::invalid_argument("the row has a column _id that is not its key: rename it, for example by a shape");
    operation.entry.document("q", id_filter(document));
    if (operation.deletes) {
      operation.entry.int32("limit", 1);
    } else if (event->unchanged.empty()) {
      FLEXI_TRY(append_fields(document, converter_, event->after));
      operation.entry.document("u", document).boolean("upsert", true);
    } else {
      // An insert lacks columns only if the source no longer had the row, so a later change deletes it.
      FLEXI_TRY(append_fields(changed, converter_, event->after));
      operation.entry.array("u", Document().document("0", merge_stage(changed))).boolean("upsert", !event->is_insert);
    }
    return std::optional(std::move(operation));
  }

  /// Unlike $set, it does not read a dot in a name as a path.
  static Document merge_stage(const Document& fields) {
    Document stage;
    stage.document("$replaceWith", Document().array("$mergeObjects", Document().text("0", "$$ROOT").document("1", Document().document("$literal", fields))));
    return stage;
  }

  /// Under another key, each row would get a second document.
  Result<std::vector<std::string>> key_names(const ChangeEvent& event, const std::string& collection) {
    if (!key_.empty()) return key_;
    std::vector<std::string> names;
    std::string list;
    for (const auto& field : event.key) list.append(list.empty() ? "" : ",").append(names.emplace_back(field.name));
    const auto& known = keys_.try_emplace(collection, list).first->second;
    if (known == list) return names;
    return core::unavailable(address_.name + ": the key of " + collection + " has changed from (" + known + ") to (" + list +
                             "). Empty the collection, add ?key=" + list + " and reset the source");
  }

  const Address address_;
  const std::vector<std::string> key_;
  JsonConverter converter_;
  drivers::changes::ChangeParser parser_;
  std::map<std::string, std::string> keys_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace

std::unique_ptr<core::Destination> make_change_destination(Address address, const WriteOptions& options) {
  return std::make_unique<ChangeDestination>(std::move(address), options);
}

}  // namespace flexi::connectors::mongodb
