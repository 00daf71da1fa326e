// SPDX-License-Identifier: Apache-2.0
#include <simdjson.h>

#include <algorithm>
#include <set>

#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::postgres::quoted_name;
using drivers::postgres::Rows;

namespace {

constexpr std::chrono::milliseconds kStatement{4'000};

struct WriteOptions {
  std::string id = "message_id", payload = "payload";
  TableAddress::Tls tls{};
  void describe(runtime::OptionVisitor& v) {
    v.field("id", id, "The column that keeps a message from being stored twice: unique, and a text", {.never_empty = true});
    v.field("payload", payload, "The column of the message; where there is none, its fields go into the columns of their names");
    tls.describe(v);
  }
};

/// Messages that one statement inserts.
struct Group {
  std::vector<std::string> fields{};  ///< none: the payload as it is
  std::vector<Outgoing*> messages{};
};

class Inserter final : public Destination {
 public:
  Inserter(TableAddress address, WriteOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  void deliver(std::span<Outgoing> messages) override {
    std::vector<Outgoing*> all;
    for (auto& message : messages) all.push_back(&message);
    auto stored = open();
    if (stored) stored = insert(all);
    if (stored) return;
    // One that can't be stored holds up none of the others.
    const bool is_one_of_them = messages.size() > 1 && !core::is_transient(stored.error().kind);
    for (auto* message : all) {
      if (!message->answer) continue;
      if (is_one_of_them) stored = open();
      if (is_one_of_them && stored) stored = insert({message});
      if (!stored) message->answer = stored.error();
    }
  }

  Result<std::string> look() override {
    FLEXI_TRY(open());
    return std::string();
  }

 private:
  Result<void> open() {
    if (table_.connection && !table_.connection->is_broken()) return core::ok();
    table_ = {};
    FLEXI_TRY(auto table, Table::open(address_));
    if (!table.has(options_.id))
      return core::unavailable(address_.name + ": the table has no column for the messages' ids. This would do: ALTER TABLE " + address_.table +
                               " ADD COLUMN " + quoted_name(options_.id) + " text UNIQUE");
    table_ = std::move(table);
    return core::ok();
  }

  /// All of them, or none.
  Result<void> insert(const std::vector<Outgoing*>& messages) {
    auto groups = group(messages);
    if (groups.empty()) return core::ok();
    const bool several = groups.size() > 1;
    if (several) {
      FLEXI_TRY(ask("BEGIN"));
    }
    for (auto& each : groups) {
      if (auto inserted = insert(each); !inserted) {
        if (several && !table_.connection->is_broken()) (void)ask("ROLLBACK");
        return inserted;
      }
    }
    if (several) {
      FLEXI_TRY(ask("COMMIT"));
    }
    return core::ok();
  }

  Result<void> insert(const Group& group) {
    std::vector<std::string> ids, payloads;
    for (auto* message : group.messages) {
      ids.push_back(message->id.str());
      payloads.push_back(group.fields.empty() ? payload_of(message->content).text : message->content.bytes);
    }
    const auto id = quoted_name(options_.id);
    std::string columns = id, values = "given.message::" + table_.type_of(options_.id), record;
    if (group.fields.empty()) {
      columns += ", " + quoted_name(options_.payload);
      values += ", given.payload::" + table_.type_of(options_.payload);
    } else {
      for (auto& field : group.fields) columns += ", " + quoted_name(field), values += ", record." + quoted_name(field);
      record = " CROSS JOIN LATERAL jsonb_populate_record(NULL::" + address_.table + ", given.payload::jsonb) AS record";
    }
    auto rows = ask("INSERT INTO " + address_.table + " (" + columns + ") SELECT " + values +
                        " FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS given(message, payload, place)" + record +
                        " ORDER BY given.place ON CONFLICT (" + id + ") DO NOTHING RETURNING " + id + "::text",
                    {drivers::postgres::text_array(ids), drivers::postgres::text_array(payloads)});
    if (!rows) return rows.error();
    std::set<std::string_view> stored;
    for (int row = 0; row < rows.value().size(); ++row) stored.insert(rows.value().text(row, 0));
    for (auto* message : group.messages) message->duplicate = !stored.contains(message->id.str());
    return core::ok();
  }

  Result<Rows> ask(const std::string& sql, const std::vector<drivers::postgres::Value>& values = {}) {
    auto rows = table_.connection->ask(sql, values, kStatement);
    if (rows) return rows;
    const auto state = table_.connection->state();
    auto error = about(address_, std::move(rows).error());
    if (state == "42P10")
      error = core::unavailable(address_.name + ": nothing keeps the messages' ids unique. This would do: CREATE UNIQUE INDEX ON " + address_.table + " (" +
                                    quoted_name(options_.id) + ")",
                                error.detail);
    // The table was changed, or has gone: it is looked up again.
    if (state.starts_with("42")) table_ = {};
    return error;
  }

  /// Those with the same fields go together, one behind the other. What can't be a row is answered.
  std::vector<Group> group(const std::vector<Outgoing*>& messages) const {
    if (table_.has(options_.payload)) return {{.messages = messages}};
    std::vector<Group> groups;
    for (auto* message : messages) {
      auto fields = fields_of(message->content.bytes);
      if (!fields) {
        message->answer = fields.error();
        continue;
      }
      if (groups.empty() || groups.back().fields != fields.value()) groups.push_back({.fields = std::move(fields).value()});
      groups.back().messages.push_back(message);
    }
    return groups;
  }

  Result<std::vector<std::string>> fields_of(const std::string& json) const {
    simdjson::dom::parser parser;
    simdjson::dom::object object;
    if (parser.parse(json).get(object) || object.size() == 0)
      return core::invalid_argument(address_.name + " has no column \"" + options_.payload + "\", so a message must be a JSON object with the fields of a row");
    std::vector<std::string> fields;
    for (auto [name, value] : object) {
      if (!table_.has(name)) return core::invalid_argument(address_.name + " has no column \"" + std::string(name) + "\"");
      if (name != options_.id) fields.emplace_back(name);
    }
    std::sort(fields.begin(), fields.end());
    fields.erase(std::unique(fields.begin(), fields.end()), fields.end());
    return fields;
  }

  const TableAddress address_;
  const WriteOptions options_;
  Table table_;
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to) {
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto address, TableAddress::of(to, options.tls));
  return std::unique_ptr<Destination>(std::make_unique<Inserter>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::postgres
