// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/upserter.hpp"

#include <algorithm>
#include <set>

#include "connectors/mongodb/write/document_id.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

/// A router sends ordered entries to the shards one after another, and each waits for the majority.
constexpr std::size_t kMaxShardedEntries = 64;
constexpr std::size_t kMaxEntries = 100'000;  ///< the server's maxWriteBatchSize

bool concerns_shard_key(const WriteResult& written) {
  // IllegalOperation, ShardKeyNotFound, ImmutableField, InvalidOptions, and "Shard key update is not allowed".
  constexpr int kCodes[] = {20, 61, 66, 72, 31025};
  return written.failure && std::ranges::count(kCodes, written.failure->view()["code"].integer()) > 0;
}

}  // namespace

WriteResult WriteResult::of(const Document& reply, std::size_t entries) {
  const auto failure = reply.view()["writeErrors"]["0"].view();
  if (!failure) return {.count = entries};
  return {.count = std::min(static_cast<std::size_t>(failure["index"].integer()), entries - 1),
          .failure = Document(failure)};
}

Document write_command(std::string_view verb, const std::string& collection, std::span<const View> entries) {
  Document list, command;
  for (const auto entry : entries) list.document(list.next_index(), Document(entry));
  command.text(verb, collection).array(verb == "insert" ? "documents" : std::string(verb) + "s", list);
  return command;
}

Document Upserter::command(std::string_view verb, std::span<const View> entries) const {
  auto command = write_command(verb, collection_, entries);
  if (options_.bypasses_validation) command.boolean("bypassDocumentValidation", true);
  return command;
}

Result<bool> Upserter::may_have_shard_key(const std::string& collection) {
  if (!server_) {
    FLEXI_TRY(server_, describe_server(connection_));
  }
  if (!server_->is_router) return false;
  const auto reply = connection_.run(Document().text("collStats", collection));
  if (!reply && connection_.code() == 0) return reply.error();
  return reply ? reply.value().view()["sharded"].integer() != 0 : connection_.code() != codes::kNoCollection;
}

Result<std::size_t> Upserter::max_entries(const std::string& collection) {
  if (!sharded_.contains(collection)) {
    FLEXI_TRY(sharded_[collection], may_have_shard_key(collection));
  }
  return sharded_[collection] ? kMaxShardedEntries : kMaxEntries;
}

Result<WriteResult> Upserter::write(const std::string& collection, std::span<const View> entries, Options options) {
  collection_ = collection;
  options_ = options;
  FLEXI_TRY(const auto limit, max_entries(collection));
  entries = entries.first(std::min(entries.size(), limit));
  if (sharded_[collection]) return write_sharded(entries);
  FLEXI_TRY(const auto reply, connection_.write(command("update", entries), options.durable));
  auto written = WriteResult::of(reply, entries.size());
  if (!concerns_shard_key(written)) return written;
  FLEXI_TRY(sharded_[collection], may_have_shard_key(collection));
  if (!sharded_[collection]) return written;
  if (written.count > 0) return WriteResult{.count = written.count};
  return write_sharded(entries.first(1));
}

Result<WriteResult> Upserter::write_sharded(std::span<const View> entries) {
  if (is_pipeline_entry(entries.front())) return replace(entries.first(1));
  Document ids;
  for (const auto entry : entries) ids.copy(ids.next_index(), id_of_entry(entry));
  std::set<std::string> existing, seen;
  FLEXI_TRY(find_by_ids(connection_, collection_, ids, 0, [&existing](std::string id, View) {
    existing.insert(std::move(id));
  }));
  const auto is_requested = [entries](auto& id) {
    return std::ranges::any_of(entries, [&id](View entry) { return id_bytes(id_of_entry(entry)) == id; });
  };
  // The server takes two forms, such as 1 and 1.0, for one id.
  if (!std::ranges::all_of(existing, is_requested)) return move(entries.front());
  const bool exists = existing.contains(id_bytes(id_of_entry(entries.front())));
  std::size_t alike = 0;
  for (const auto entry : entries) {
    const auto id = id_bytes(id_of_entry(entry));
    if (is_pipeline_entry(entry) || existing.contains(id) != exists || !seen.insert(id).second) break;
    ++alike;
  }
  return exists ? replace(entries.first(alike)) : insert(entries.first(alike));
}

Result<WriteResult> Upserter::insert(std::span<const View> entries) {
  std::vector<View> documents;
  for (const auto entry : entries) documents.push_back(entry["u"].view());
  FLEXI_TRY(const auto reply, connection_.write(command("insert", documents), true));
  return WriteResult::of(reply, entries.size());
}

Result<WriteResult> Upserter::replace(std::span<const View> entries) {
  std::vector<Document> updates(entries.size());
  std::vector<View> views;
  for (std::size_t i = 0; i < entries.size(); ++i)
    views.push_back(updates[i].copy("q", entries[i]["q"]).copy("u", entries[i]["u"]).view());
  FLEXI_TRY(const auto reply, connection_.write(command("update", views), true));
  auto written = WriteResult::of(reply, entries.size());
  // A replacement may be routed by its new shard key, and then match nothing. The reply does not say which entry that
  // was.
  if (static_cast<std::size_t>(reply.view()["n"].integer()) < written.count)
    return entries.size() == 1 ? move(entries.front()) : replace(entries.first(entries.size() / 2));
  if (!concerns_shard_key(written)) return written;
  if (written.count > 0) return WriteResult{.count = written.count};
  return move(entries.front());
}

Result<WriteResult> Upserter::move(View entry) {
  const Document filter(entry["q"].view());
  std::optional<Document> document;
  if (is_pipeline_entry(entry)) {
    Document preview;
    preview.text("aggregate", collection_)
        .array("pipeline", Document().document("0", Document().document("$match", filter)).copy("1", entry["u"]["0"]));
    preview.document("readConcern", connection_.own_writes_concern());
    FLEXI_TRY(read_all(connection_, preview.document("cursor", {}),
                       [&document](View merged) { document.emplace(merged); }));
    if (!document && entry["upsert"].integer() == 0) return WriteResult{.count = 1};
  }
  if (!document) document.emplace(is_pipeline_entry(entry) ? merged_fields(entry["u"].view()) : entry["u"].view());
  const auto view = document->view();
  Document commands[] = {delete_command(collection_, filter), command("insert", {&view, 1})};
  FLEXI_TRY(const auto reply, connection_.write_atomically(commands));
  return WriteResult::of(reply, 1);
}

}  // namespace flexi::connectors::mongodb
