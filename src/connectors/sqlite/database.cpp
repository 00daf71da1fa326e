// SPDX-License-Identifier: Apache-2.0
// Reads tables for `verify`. Values are passed as they are stored, and only declared types are reported; the comparison
// normalises them.
#include "tables/database.hpp"

#include <sys/stat.h>

#include <cmath>

#include "connectors/sqlite/application_catalog.hpp"
#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/sources.hpp"
#include "connectors/sqlite/sqlite.hpp"
#include "connectors/sqlite/statements.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

using rows::Schema;

namespace {

void write_stored_value(runtime::JsonWriter& json, const Value& value) {
  if (value.storage == Value::Class::integer) json.value(value.integer);
  else if (value.storage == Value::Class::real && std::isfinite(value.real)) json.raw(real_text(value.real));
  else if (value.storage == Value::Class::real) json.value(real_text(value.real));
  else if (value.storage == Value::Class::text && runtime::is_utf8(value.bytes)) json.value(value.bytes);
  else json.value("\\x" + runtime::to_hex(value.bytes));
}

class FileDatabase final : public tables::Database, public SqliteApplicationCatalog {
 public:
  FileDatabase(Address address, const drivers::Endpoint& endpoint, std::unique_ptr<Session> live)
      : address_(std::move(address)), table_(endpoint.option("table")), document_(endpoint.option("document")),
        live_(std::move(live)) {}

  Result<std::string> identity() override {
    struct stat status{};
    if (::stat(address_.path.c_str(), &status) != 0) return core::not_found(address_.name + ": there is no such file");
    return "sqlite " + std::to_string(status.st_dev) + " " + std::to_string(status.st_ino);
  }

  bool names_table() const override { return !table_.empty(); }

  Result<std::vector<Schema>> tables() override {
    FLEXI_TRY(const auto names, names_table() ? std::vector{table_} : address_.about(list_tables(*live_)));
    std::vector<Schema> schemas;
    for (const auto& name : names) {
      FLEXI_TRY(auto schema, address_.about(describe(name)));
      if (!schema) return core::not_found(address_.name + ": there is no table " + name);
      schema->document.clear();  // as a source, it is a table
      schemas.push_back(std::move(*schema));
    }
    return schemas;
  }

  Result<std::optional<Schema>> find_unlisted(const std::string& name) override {
    FLEXI_TRY(auto view, address_.about(describe(name)));
    if (view) view->document.clear();
    return view;
  }

  Result<std::optional<Schema>> mirror_of(const Schema& source) override {
    return address_.about(describe(names_table() ? table_ : tables::display_name(source.schema, source.table)));
  }

  Result<void> read(const Schema& table, std::span<const std::string>, const RowHandler& handle) override {
    auto result = address_.about(scan(table, handle));
    // Only a copy is worth keeping.
    if (const auto has_wal = live_->is_wal(); !has_wal || has_wal.value()) snapshot_.reset();
    return result;
  }

  /// So few rows block no writer for long, and need no copy of the database.
  Result<void> read_first(const Schema& table, std::size_t, const RowHandler& handle) override {
    return address_.about(select_rows(*live_, table, handle));
  }

  /// SQLite keeps no count of rows, so only the tables of a small database are counted.
  Result<tables::TableSize> size_of(const Schema& table) override {
    constexpr std::int64_t kMaxCountedBytes = std::int64_t{256} << 20;
    FLEXI_TRY(const auto bytes,
              address_.about(live_->run("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")));
    FLEXI_TRY(const auto statement, statement_of(table));
    const bool is_view = statement.empty();
    if (is_view || bytes > kMaxCountedBytes) return tables::TableSize();
    FLEXI_TRY(const auto count, address_.about(live_->run("SELECT count(*) FROM " + quoted_name(table.table))));
    return tables::TableSize{.rows = static_cast<std::uint64_t>(count), .is_exact = true};
  }

  Result<std::string> statement_of(const Schema& table) override {
    constexpr const char* kSelect = "SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?1";
    FLEXI_TRY(const auto found, address_.about(live_->texts(kSelect, {text_value(table.table)})));
    return found.empty() ? std::string() : found.front();
  }

  Result<tables::Omissions> uncopied_objects() override { return address_.about(read_uncopied_objects(*live_)); }

  Result<std::vector<Schema>> mirrored_tables() override {
    std::vector<Schema> definitions;
    FLEXI_TRY(const bool has_registry, has_table(*live_, "flexiconnect_tables"));
    if (!has_registry) return definitions;
    FLEXI_TRY(const auto texts, live_->texts("SELECT definition FROM flexiconnect_tables ORDER BY name"));
    for (const auto& text : texts) {
      FLEXI_TRY(definitions.emplace_back(), Schema::parse(text));
    }
    return definitions;
  }

  Result<std::string> write_marker() override {
    FLEXI_TRY(const auto version, address_.about(live_->run("PRAGMA data_version")));
    return std::to_string(version);
  }

 private:
  Session& live_session() override { return *live_; }

  Result<std::optional<Schema>> describe(const std::string& name) {
    FLEXI_TRY(const auto table, Table::describe(*live_, name));
    if (!table.exists()) return std::optional<Schema>();
    FLEXI_TRY(const auto entry, CatalogEntry::load(*live_, table.name));
    auto schema = RowFormat(table, address_.path).schema();
    schema.document = document_.empty() ? entry.definition.document : document_;
    return std::optional(std::move(schema));
  }

  Result<void> scan(const Schema& table, const RowHandler& handle) {
    FLEXI_TRY(const auto version, live_->run("PRAGMA data_version"));
    if (std::exchange(snapshot_version_, version) != version || !snapshot_) {
      snapshot_.reset();
      FLEXI_TRY(snapshot_, Session::open_snapshot(address_.path, {}));
    }
    return select_rows(*snapshot_, table, handle);
  }

  static Result<void> select_rows(Session& session, const Schema& table, const RowHandler& handle) {
    std::string list;
    for (const auto& column : table.columns) list += "t." + quoted_name(column.name) + ", ";
    FLEXI_TRY(auto rows, session.prepare("SELECT " + list + "NULL FROM " + quoted_name(table.table) + " t"));
    for (;;) {
      FLEXI_TRY(const bool has_row, rows.step());
      if (!has_row) return core::ok();
      runtime::JsonWriter json;
      json.begin_object();
      for (std::size_t i = 0; i < table.columns.size(); ++i)
        if (rows.row()[i].storage != Value::Class::null)
          write_stored_value(json.key(table.columns[i].name), rows.row()[i]);
      if (!handle(json.end_object().take())) return core::ok();
    }
  }

  const Address address_;
  const std::string table_, document_;
  std::unique_ptr<Session> live_, snapshot_;
  std::int64_t snapshot_version_ = 0;
};

}  // namespace

Result<std::unique_ptr<tables::Database>> open_database(const drivers::Endpoint& endpoint) {
  if (!endpoint.option("query").empty()) return endpoint.wrong("a query cannot be compared: name a table or view");
  FLEXI_TRY(auto address, Address::of(endpoint));
  FLEXI_TRY(auto live, Session::open(address.path, Session::Mode::read_only));
  return std::unique_ptr<tables::Database>(std::make_unique<FileDatabase>(std::move(address), endpoint,
                                                                          std::move(live)));
}

}  // namespace flexi::connectors::sqlite
