// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/mirror_cursor.hpp"

#include <algorithm>
#include <charconv>

#include "drivers/endpoint/lasting_error.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr const char* kCursorCollection = "flexiconnect_cursors";

}  // namespace

void MirrorCursor::resume(std::string_view checkpoint) {
  std::from_chars(checkpoint.data(), checkpoint.data() + checkpoint.size(), offset_);
  writer_ = checkpoint.substr(checkpoint.find(' ') + 1);
}

core::Error MirrorCursor::lost_changes() const {
  return drivers::lasting_error(
      address_.name + ": the mirror has lost changes that were applied: it was restored or dropped. " +
      (is_required_ ? "Use" : "Empty its collections and use") +
      " `--restart`. In a server, first let the backlog drain, then use `flexiconnect sources "
      "reset`. To let it drain, run: db." +
      kCursorCollection + R"(.updateOne({"_id": ")" + writer_ + R"("}, {"$set": {"last_offset": )" +
      std::to_string(offset_) + R"(}}, {"upsert": true}))");
}

Result<void> MirrorCursor::tolerate(const Connection& connection, core::Error error) {
  if (is_required_ || !connection.is_denied()) return error;
  is_denied_ = true;
  return core::ok();
}

Result<void> MirrorCursor::check(Connection& connection, std::string_view writer) {
  next_writer_ = writer;
  if (writer.empty() || is_denied_) return core::ok();
  auto found = find_one(connection, kCursorCollection, Document().text("_id", writer_.empty() ? writer : writer_));
  if (!found) return tolerate(connection, found.error());
  stored_ = std::move(found).value();
  if (const auto last = stored_.view()["last_offset"]; !writer_.empty() && (!last || last.integer() < offset_))
    return lost_changes();
  if (writer_.empty() || writer_ == writer) return core::ok();
  FLEXI_TRY(stored_, find_one(connection, kCursorCollection, Document().text("_id", writer)));
  return core::ok();
}

Result<Document> MirrorCursor::set(Connection& connection, const Document& fields) {
  Document filter, entry;
  filter.text("_id", next_writer_);
  if (writer_ == next_writer_) filter.document("last_offset", Document().int64("$gte", offset_));
  entry.document("q", filter)
      .document("u", Document().document("$set", fields))
      .boolean("upsert", writer_ != next_writer_);
  FLEXI_TRY(auto reply, connection.write_all(update_command(kCursorCollection, entry)));
  if (reply.view()["n"].integer() == 0) return lost_changes();
  return reply;
}

std::string MirrorCursor::override_command(const std::string& writer) {
  return std::string("db.") + kCursorCollection + R"(.updateOne({"_id": ")" + writer +
         R"("}, {"$set": {"accepted_until": 0}}))";
}

Result<std::span<core::Outgoing>> MirrorCursor::admit(Connection& connection, std::span<core::Outgoing> records) {
  if (is_denied_) return records;
  const auto load = [&connection](const std::string& prefix) -> Result<tables::WriterCursors> {
    Document command, filter;
    filter.document("_id", Document().text("$gte", prefix).text("$lte", prefix + "~"));
    command.text("find", kCursorCollection).document("filter", filter);
    tables::WriterCursors cursors;
    const auto add = [&cursors](View row) {
      cursors[std::string(row["_id"].bytes())] = {.last_offset = row["last_offset"].integer(),
                                                  .accepted_until = row["accepted_until"].integer()};
    };
    FLEXI_TRY(read_all(connection, command, add));
    return cursors;
  };
  return restore_guard_.admit(next_writer_, records, load);
}

Result<void> MirrorCursor::advance(Connection& connection, const core::Outgoing& last) {
  if (next_writer_.empty() || is_denied_) return core::ok();
  tables::WriterCursor cursor{.accepted_until = stored_.view()["accepted_until"].integer()};
  cursor.pass(last);
  const auto reply =
      set(connection,
          Document().int64("last_offset", cursor.last_offset).int64("accepted_until", cursor.accepted_until));
  if (!reply) return tolerate(connection, reply.error());
  writer_ = next_writer_;
  offset_ = cursor.last_offset;
  return core::ok();
}

Result<void> MirrorCursor::check_sources(Connection& connection, const SourceMarks& marks,
                                         const drivers::changes::DivergenceDetector& divergence) const {
  if (next_writer_.empty() || is_denied_) return core::ok();
  Document names, entries;
  for (const auto& [collection, mark] : marks) names.text(names.next_index(), drivers::changes::mark_name(collection));
  std::map<std::string, drivers::changes::SourceMark> stored;
  const auto add = [&stored](const std::string&, View row) {
    stored[std::string(row["_id"].bytes())] = {.source = row["source"].integer(),
                                               .snapshot = row["snapshot"].integer()};
  };
  FLEXI_TRY(find_by_ids(connection, kCursorCollection, names, 0, add));
  for (const auto& [collection, mark] : marks) {
    const auto has_rows = [&connection, &collection = collection]() -> Result<bool> {
      FLEXI_TRY(const auto any, find_id(connection, collection, {}));
      return any.has_value();
    };
    const auto name = drivers::changes::mark_name(collection);
    FLEXI_TRY(const auto next, divergence.check_source(collection, stored[name], mark, has_rows));
    if (!next) continue;
    Document entry;
    entry.document("q", Document().text("_id", name)).boolean("upsert", true);
    entry.document("u", Document().int64("source", next->source).int64("snapshot", next->snapshot));
    entries.document(entries.next_index(), entry);
  }
  if (entries.count() == 0) return core::ok();
  FLEXI_TRY(connection.write_all(std::move(Document().text("update", kCursorCollection).array("updates", entries))));
  return core::ok();
}

Result<void> MirrorCursor::save_targets(Connection& connection, const Document& targets) {
  FLEXI_TRY(set(connection, Document().document("targets", targets)));
  return core::ok();
}

}  // namespace flexi::connectors::mongodb
