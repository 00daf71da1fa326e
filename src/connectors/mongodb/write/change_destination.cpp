// SPDX-License-Identifier: Apache-2.0
// Applies change events in order. Each sets or deletes a document by its _id, so applying a batch again leads to the
// same state. Consecutive changes of one kind and collection are one command. With bulk_write(), all changes are.
// Without it, PipelineWriter sends many short commands together. In a replica set, only commits and the last command
// of a delivery wait for the majority. Checkpoint: a JSON object that has, for each collection, the fields that its
// _id is made of, and under "$cursor" that of MirrorCursor.
//   "$uuid:COLLECTION" has that collection's UUID.
#include <map>
#include <set>
#include <utility>

#include "connectors/mongodb/write/bulk_write.hpp"
#include "connectors/mongodb/write/document_id.hpp"
#include "connectors/mongodb/write/earlier_writes.hpp"
#include "connectors/mongodb/write/keyless_targets.hpp"
#include "connectors/mongodb/write/pipeline_writer.hpp"
#include "connectors/mongodb/write/upserter.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::string_view kUuidPrefix = "$uuid:";
constexpr std::size_t kMaxSingleLookups = 4;  // the database may have thousands of collections

class ChangeDestination final : public core::Destination {
 public:
  ChangeDestination(Address address, WriteOptions options)
      : address_(std::move(address)), options_(std::move(options)), builder_(address_, options_, divergence_),
        cursor_(address_, options_.create), long_commands_(address_) {}

  bool takes_control_events() const override { return options_.create; }
  bool overwrites_by_key() const override { return true; }

  Result<void> resume(std::string_view checkpoint) override {
    runtime::JsonMembers saved;
    if (!saved.parse(checkpoint)) return core::ok();
    for (const auto& member : saved.members()) {
      if (member.name == "$cursor") cursor_.resume(member.text);
      else if (member.name.starts_with(kUuidPrefix))
        uuids_[std::string(member.name.substr(kUuidPrefix.size()))] = member.text;
      else builder_.keys()[std::string(member.name)] = member.text;
    }
    return core::ok();
  }

  std::string checkpoint() const override {
    runtime::JsonWriter json;
    json.begin_object();
    for (const auto& [collection, key] : builder_.keys()) json.field(collection, key);
    for (const auto& [collection, uuid] : uuids_) json.field(std::string(kUuidPrefix) + collection, uuid);
    return json.field("$cursor", cursor_.checkpoint()).end_object().take();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    if (!long_commands_.wait()) return core::ok();
    if (!connection_) {
      FLEXI_TRY(connection_, open_after_earlier_writes(address_));
    }
    auto result = store(delivery);
    if (long_commands_.is_running()) return core::ok();
    long_commands_.forget();
    if (const auto& loss = builder_.converter().loss()) diagnostics().report(*loss);
    if (cursor_.is_denied())
      diagnostics().report("restore-undetectable"_code, "a restore of the mirror would go unnoticed",
                           "Allow the user find, insert and update on flexiconnect_cursors");
    if (result) return result;
    checked_sources_.clear();
    mirrors_.reset();
    upserter_.reset();
    pipelines_.detach();
    connection_.reset();
    return drivers::as_unavailable(std::move(result).error());
  }

  Result<std::string> probe() override { return probe_destination(address_); }

 private:
  Result<void> store(const core::Delivery& delivery) {
    FLEXI_TRY(cursor_.check(*connection_, delivery.writer));
    FLEXI_TRY(const auto records, cursor_.admit(*connection_, delivery.records));
    if (records.empty()) return core::ok();
    if (!mirrors_) {
      FLEXI_TRY(const auto server, describe_server(*connection_));
      takes_bulk_writes_ = takes_bulk_writes(server);
      FLEXI_TRY(pipelines_.attach(*connection_, server, delivery.writer));
      upserter_.emplace(*connection_);
      mirrors_.emplace(Mirrors::Context{
          .connection = *connection_,
          .long_commands = long_commands_,
          .address = address_,
          .options = options_,
          .diagnostics = diagnostics(),
          .uuids = uuids_,
          .action = std::string(delivery.action),
          .writer = std::string(delivery.writer)});
      FLEXI_TRY(mirrors_->load(cursor_.writer()));
    }
    if (auto& first = records.front(); first.is_control) {
      FLEXI_TRY(const auto event, tables::ControlEvent::of(first));
      FLEXI_TRY(mirrors_->apply(event));
      return finish_alone(first);
    }
    FLEXI_TRY(auto operations, convert(records));
    FLEXI_TRY(mirrors_->note_writer());
    if (operations.empty()) return core::ok();
    if (const auto& first = operations.front(); first.kind == Operation::Kind::truncate) {
      FLEXI_TRY(mirrors_->clear(*first.table));
      return finish_alone(*first.outgoing);
    }
    FLEXI_TRY(const auto ready, choose_targets(*connection_, address_, cursor_, operations));
    std::set<const MirroredTable*> touched;
    for (const auto& operation : operations) touched.insert(operation.table);
    mirrors_->share_listing(touched.size() > kMaxSingleLookups);
    auto applied = apply(std::span(operations).first(ready));
    mirrors_->share_listing(false);
    return applied;
  }

  Result<void> finish_alone(core::Outgoing& outgoing) {
    FLEXI_TRY(cursor_.advance(*connection_, outgoing));
    outgoing.stored = true;
    return core::ok();
  }

  /// The first records, as many as fit into one command.
  Result<std::vector<Operation>> convert(std::span<core::Outgoing> records) {
    std::vector<Operation> operations;
    for (std::size_t bytes = 0; auto& outgoing : records) {
      if (outgoing.is_control) break;
      auto built = builder_.build(outgoing, *mirrors_);
      if (!built) {
        const bool is_invalid = built.error().kind == core::ErrorKind::invalid_argument;
        if (is_invalid && !options_.create) outgoing.reject(std::move(built).error());
        else if (&outgoing != &records.front()) break;
        else return is_invalid ? impossible_change(outgoing, built.error()) : built.error();
        continue;
      }
      auto& operation = built.value();
      bytes += operation.entry.view().bytes.size();
      if (operation.kind == Operation::Kind::none) outgoing.stored = true;
      else if (!operations.empty() && (bytes > kCommandBytes || operation.kind == Operation::Kind::truncate)) break;
      else operations.push_back(std::move(operation));
    }
    return operations;
  }

  core::Error impossible_change(const core::Outgoing& outgoing, const core::Error& cause) const {
    const auto value = outgoing.record.value_bytes();
    const auto row = runtime::is_json(value) && value.starts_with('{')
                         ? " with the key " + runtime::text_of_field(value, "key") + " from " +
                               runtime::text_of_field(value, "source")
                         : "";
    return drivers::lasting_error(
        address_.name + " cannot apply the change " + std::string(outgoing.id) + row + ": " + cause.message +
        ". Changes wait until `when` or `shape` leaves it out or corrects it, or you correct the "
        "source and use `--restart`");
  }

  Result<void> apply(std::span<Operation> operations) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    std::size_t done = 0;
    std::optional<core::Error> refusal;
    std::set<const MirroredTable*> checked;
    while (!refusal && done < operations.size() && (done == 0 || std::chrono::steady_clock::now() < deadline)) {
      FLEXI_TRY(const auto written, write_next(operations.subspan(done), checked));
      done += written.count;
      if (!written.failure) continue;
      FLEXI_TRY(const bool can_retry, remove_obstacle(*operations[done].table, written.failure->view()));
      if (!can_retry) refusal = classify(operations[done], written.failure->view());
      else if (std::chrono::steady_clock::now() > deadline) break;
    }
    FLEXI_TRY(check_undefined_collections(operations.first(done)));
    FLEXI_TRY(done == 0 ? core::ok() : confirm(operations[done - 1]));
    for (auto& operation : operations.first(done)) operation.outgoing->stored = true;
    if (refusal && refusal->kind != core::ErrorKind::invalid_argument) return *refusal;
    if (refusal) operations[done].outgoing->reject(std::move(*refusal));
    return core::ok();
  }

  Result<void> check_undefined_collections(std::span<const Operation> written) {
    std::set<std::string_view> created;
    for (const auto& operation : written)
      if (!uuids_.contains(operation.table->collection)) created.insert(operation.table->collection);
    if (created.size() > kMaxSingleLookups) mirrors_->share_listing(true);
    std::set<const MirroredTable*> checked;
    for (const auto& operation : written) {
      if (!operation.table->definition.columns.empty() || !checked.insert(operation.table).second) continue;
      if (operation.mark.snapshot != 0) uuids_.erase(operation.table->collection);
      if (const auto found = mirrors_->check_identity(*operation.table); !found && !connection_->is_denied())
        return found.error();
    }
    return core::ok();
  }

  bool has_new_source(const Operation& operation) const {
    return !options_.create && !checked_sources_.contains({operation.table, operation.mark});
  }

  /// Checks the first operation of each collection. A later one depends on what is written before it.
  Result<void> check_sources(std::span<const Operation> operations) {
    constexpr std::size_t kMaxCheckedSources = 65'536, kMaxMarks = 128;
    if (!has_new_source(operations.front())) return core::ok();
    if (checked_sources_.size() >= kMaxCheckedSources) checked_sources_.clear();
    std::set<std::string_view> seen;
    MirrorCursor::SourceMarks marks;
    for (const auto& operation : operations) {
      if (!seen.insert(operation.table->collection).second || !has_new_source(operation)) continue;
      checked_sources_.emplace(operation.table, operation.mark);
      marks.emplace(operation.table->collection, operation.mark);
      // The start of a snapshot takes a round trip of its own.
      if (operation.mark.snapshot != 0 || marks.size() == kMaxMarks) break;
    }
    if (options_.clearing.never_clears()) return core::ok();
    auto checked = cursor_.check_sources(*connection_, marks, divergence_);
    return connection_->is_denied() ? core::ok() : std::move(checked);
  }

  /// Writes as many of the first operations as one command or pipeline can have.
  Result<WriteResult> write_next(std::span<const Operation> operations, std::set<const MirroredTable*>& checked) {
    FLEXI_TRY(check_sources(operations));
    if (takes_bulk_writes_ && unvalidated_.empty()) {
      FLEXI_TRY(const auto ready, first_ready(operations, checked));
      return write(ready);
    }
    FLEXI_TRY(const auto candidates, first_ready(pipelines_.select(operations), checked));
    if (const auto selected = pipelines_.select(candidates); !selected.empty()) {
      FLEXI_TRY(const auto count, pipelines_.write(selected));
      if (count > 0) return WriteResult{.count = count};
    }
    FLEXI_TRY(const auto run, first_ready(first_run(operations), checked));
    FLEXI_TRY(auto written, write(run));
    pipelines_.note_written(written.count);
    return written;
  }

  /// The first operations that need no further check.
  /// @param checked the collections that are known to exist
  Result<std::span<const Operation>> first_ready(std::span<const Operation> operations,
                                                 std::set<const MirroredTable*>& checked) {
    std::size_t count = 0;
    for (const auto& operation : operations) {
      if (has_new_source(operation)) break;
      if (!checked.contains(operation.table)) {
        const auto exists = mirrors_->check_exists(*operation.table);
        if (!exists && count > 0) break;
        if (!exists) return exists.error();
        checked.insert(operation.table);
      }
      ++count;
    }
    return operations.first(count);
  }

  Result<WriteResult> write(std::span<const Operation> operations) {
    const auto& first = operations.front();
    if (first_run(operations).size() < operations.size()) {
      auto written = bulk_write(*connection_, address_.database, operations);
      if (written || !is_unknown_command(*connection_)) return written;
      takes_bulk_writes_ = false;
      return WriteResult();
    }
    const auto& collection = first.table->collection;
    FLEXI_TRY(const auto limit, upserter_->max_entries(collection));
    std::vector<View> entries;
    for (const auto& operation : operations.first(std::min(operations.size(), limit)))
      entries.push_back(operation.entry.view());
    if (first.kind == Operation::Kind::upsert) {
      auto written = upserter_->write(collection, entries, {.bypasses_validation = unvalidated_.contains(collection)});
      if (written || !connection_->is_denied() || unvalidated_.erase(collection) == 0) return written;
      return drivers::lasting_error(
          address_.name_of(collection) +
          ": a document of the source fails the validator. Changes wait until you grant the role dbAdmin");
    }
    FLEXI_TRY(const auto reply, connection_->write(write_command("delete", collection, entries), false));
    return WriteResult::of(reply, entries.size());
  }

  /// A source may have documents from before its validator. Bypassing it needs a privilege, so that is not the first
  /// attempt.
  Result<bool> remove_obstacle(MirroredTable& table, View failure) {
    if (failure["code"].integer() == codes::kValidationFailed)
      return table.definition.engine == "mongodb" && unvalidated_.insert(table.collection).second;
    return mirrors_->suspend_index(table, failure);
  }

  /// A change that could succeed later must wait: as a dead letter, its replay would overwrite later changes.
  core::Error classify(const Operation& operation, View failure) const {
    auto error = write_error(address_, failure);
    const auto code = failure["code"].integer();
    // Parallel arrays, invalid coordinates and a key that is too long are refused by an index.
    if (code == codes::kValidationFailed || code == codes::kDuplicateKey || code == 171 || code == 16755 ||
        code == 17280)
      return drivers::lasting_error(address_.name_of(operation.table->collection) + ": " + error.message +
                                    ". Changes wait until you " +
                                    (code == codes::kValidationFailed ? "relax its validator with collMod"
                                                                      : "drop that index"));
    return options_.create && error.kind == core::ErrorKind::invalid_argument
               ? impossible_change(*operation.outgoing, error)
               : error;
  }

  /// Without a cursor, a write that changes nothing waits for the earlier ones.
  Result<void> confirm(const Operation& last) {
    FLEXI_TRY(cursor_.advance(*connection_, *last.outgoing));
    if (!connection_->has_unconfirmed_writes()) return core::ok();
    FLEXI_TRY(connection_->write(delete_command(last.table->collection, empty_match()), true));
    return core::ok();
  }

  const Address address_;
  const WriteOptions options_;
  drivers::changes::DivergenceDetector divergence_{diagnostics()};
  std::set<std::pair<const MirroredTable*, drivers::changes::SourceMark>> checked_sources_;
  OperationBuilder builder_;
  MirrorCursor cursor_;
  LongCommands long_commands_;
  std::set<std::string> unvalidated_;
  PipelineWriter pipelines_{address_, unvalidated_};
  bool takes_bulk_writes_ = false;
  std::map<std::string, std::string> uuids_;
  std::unique_ptr<Connection> connection_;
  std::optional<Upserter> upserter_;
  std::optional<Mirrors> mirrors_;
};

}  // namespace

std::unique_ptr<core::Destination> make_change_destination(Address address, const WriteOptions& options) {
  return std::make_unique<ChangeDestination>(std::move(address), options);
}

}  // namespace flexi::connectors::mongodb
