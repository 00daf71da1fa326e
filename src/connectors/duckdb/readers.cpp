// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/readers.hpp"

#include <filesystem>
#include <set>
#include <utility>

#include "connectors/duckdb/catalog.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "formats/parquet/chunk_rows.hpp"
#include "formats/record_parser.hpp"
#include "runtime/text/lists.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/described_rows.hpp"
#include "tables/row_scan.hpp"

namespace flexi::connectors::duckdb {

using core::Result;

namespace {

using Nulls = parquet::ChunkRows::Nulls;
/// @param reader has given the row
/// @return whether to continue
using ChunkRowHandler = std::function<bool(std::string_view row, const parquet::ChunkRows& reader)>;

Result<void> read_chunk_rows(Session& session, const std::vector<Column>& columns, const std::string& from,
                             rows::RowEncoding encoding, Nulls nulls, const ChunkRowHandler& handle) {
  std::vector<rows::DataType> types;
  for (const auto& column : columns) types.push_back(column.type);
  parquet::ChunkRows rows(types, encoding, nulls);
  bool is_too_long = false;
  const auto convert = [&](duck::Chunk* chunk) {
    rows.attach(chunk);
    const auto count = duck::data_chunk_get_size(chunk);
    for (duck::Index row = 0; row < count; ++row) {
      const auto value = rows.read(row);
      is_too_long = value.size() > formats::kMaxRecordBytes;
      if (is_too_long || !handle(value, rows)) return false;
    }
    return true;
  };
  const auto value = [](const Column& column) {
    return quoted_name(column.name) + (column.is_cast ? "::" + sql_type(column.type) : "");
  };
  FLEXI_TRY(session.stream("SELECT " + (columns.empty() ? "NULL" : runtime::joined(columns, value)) + " FROM " + from,
                           convert));
  if (is_too_long) return core::invalid_argument("a row has more than 64 MiB, which is the limit");
  return core::ok();
}

Result<Table> find_table(Session& session, const TableNaming& naming, const std::string& name) {
  FLEXI_TRY(const auto resolved, naming.resolve(session, name));
  return describe_table(session, resolved);
}

Result<Table> existing_table(Session& session, const TableNaming& naming, const std::string& name) {
  FLEXI_TRY(auto table, find_table(session, naming, name));
  if (!table.columns.empty()) return table;
  FLEXI_TRY(const auto names, list_qualified_tables(session, naming.schema));
  return core::not_found("there is no table " + name + drivers::suggestion(name, {names.begin(), names.end()}));
}

class RowSource final : public core::Source, public tables::DescribedRows, private tables::RowScan {
 public:
  RowSource(drivers::FileAddress address, std::string schema, std::string table, const std::string& query)
      : address_(std::move(address)), naming_{.schema = std::move(schema)}, name_(std::move(table)),
        from_("(" + query.substr(0, query.find_last_not_of("; \t\r\n") + 1) + "\n)") {}

  bool redelivers() const override { return false; }

  Result<void> run(core::Intake& intake) override {
    intake_ = &intake;
    auto result = tables::read_all(*this, intake, address_.name, [this] { return address_.about(open()); });
    session_.reset();
    if (intake.stopping()) return core::ok();
    return result;
  }

  Result<rows::Schema> describe_rows() override {
    FLEXI_TRY(probe());
    return table_.schema();
  }

  Result<std::string> probe() override {
    const auto opened = address_.about(open());
    session_.reset();
    if (!opened) return opened.error();
    return std::string();
  }

 private:
  Result<tables::SingleRead> open() {
    FLEXI_TRY(session_, Session::open(address_.path, Session::Mode::read));
    if (name_.empty()) {
      FLEXI_TRY(const auto own, naming_.resolve(*session_, ""));
      FLEXI_TRY(own.is_in_main() ? core::ok() : session_->execute("USE " + own.schema_sql()));
      FLEXI_TRY(table_.columns, describe_columns(*session_, from_));
    } else {
      FLEXI_TRY(table_, existing_table(*session_, naming_, name_));
      from_ = table_.name.sql();
    }
    return tables::SingleRead();
  }

  Result<void> scan(const std::string& condition, const Order&, std::size_t,
                    const std::function<void()>& on_row) override {
    auto schema = table_.schema();
    schema_ = schema.str();
    const auto handle = [&](std::string_view row, const parquet::ChunkRows& reader) {
      if (reader.json_nulls() != schema.objects) {
        schema.objects = reader.json_nulls();
        schema_ = schema.str();
      }
      row_ = row;
      names_ = reader.names();
      on_row();
      return !intake_->stopping();
    };
    return address_.about(read_chunk_rows(*session_, table_.columns, from_ + " WHERE " + condition,
                                          rows::encoding_for(*intake_), Nulls::written, handle));
  }

  Result<void> resume(tables::ScanPosition&, std::string, const Order&, const std::function<void()>&) override {
    return core::internal("open() asks for no order");
  }

  Result<void> end() override {
    session_.reset();
    return core::ok();
  }

  std::uint64_t row_hash() const override { return runtime::murmur64(row_); }

  void add_row(core::Intake& intake, tables::ScanPosition& position) override {
    ++position.rows;
    const auto dedup_key = intake.needs_dedup_keys() ? std::to_string(position.rows) : "";
    const bool has_room =
        intake.add({.value = row_}, {.partition = "once",
                                     .sequence = position.rows,
                                     .dedup_key = dedup_key,
                                     .schema = schema_,
                                     .names = names_});
    if (!has_room) intake.push_in_snapshot(position.str(), core::Resumable::no);
  }

  const drivers::FileAddress address_;
  const TableNaming naming_;
  const std::string name_;
  std::string from_;
  // During run().
  core::Intake* intake_ = nullptr;
  std::unique_ptr<Session> session_;
  Table table_;
  std::string schema_;
  std::string_view row_, names_;
};

/// Each call opens the file, so that a running mirror can write between them.
class ComparedFile final : public tables::Database {
 public:
  ComparedFile(drivers::FileAddress address, std::string schema, std::string table, std::string document)
      : address_(std::move(address)), table_(std::move(table)), document_(std::move(document)),
        naming_{.schema = std::move(schema), .is_by_source = table_.empty()} {}

  bool names_table() const override { return !table_.empty(); }

  Result<std::string> identity() override {
    std::error_code failed;
    const auto path = std::filesystem::canonical(address_.path, failed);
    if (failed) return core::not_found(address_.name + ": there is no such file");
    return "duckdb " + path.string();
  }

  Result<std::string> write_marker() override {
    std::error_code ignored;
    return std::to_string(std::filesystem::last_write_time(address_.path, ignored).time_since_epoch().count());
  }

  Result<std::vector<rows::Schema>> tables() override {
    FLEXI_TRY(const auto session, open());
    FLEXI_TRY(auto names, address_.about(list_tables(*session, naming_.schema)));
    if (names_table()) names = {table_};
    std::vector<rows::Schema> schemas;
    for (const auto& name : names) {
      FLEXI_TRY(const auto table, address_.about(existing_table(*session, naming_, name)));
      schemas.push_back(table.schema());
    }
    return schemas;
  }

  Result<std::optional<rows::Schema>> find_unlisted(const std::string& name) override {
    FLEXI_TRY(const auto session, open());
    FLEXI_TRY(const auto view, address_.about(find_table(*session, naming_, name)));
    return view.columns.empty() ? std::nullopt : std::optional(view.schema());
  }

  Result<std::optional<rows::Schema>> mirror_of(const rows::Schema& source) override {
    FLEXI_TRY(const auto session, open());
    const auto name = names_table() ? table_ : tables::display_name(source.schema, source.table);
    FLEXI_TRY(const auto table, address_.about(find_table(*session, naming_, name)));
    if (table.columns.empty()) return std::optional<rows::Schema>();
    auto schema = table.schema();
    schema.document = document_;
    return std::optional(std::move(schema));
  }

  Result<std::vector<rows::Schema>> mirrored_tables() override {
    std::vector<rows::Schema> definitions;
    FLEXI_TRY(const auto session, open());
    FLEXI_TRY(const bool has_entries, has_registry(*session));
    if (!has_entries) return definitions;
    FLEXI_TRY(const auto names, list_tables(*session, naming_.schema));
    std::set<std::string> in_schema;
    for (const auto& name : names) in_schema.insert(TableName{.schema = naming_.schema, .table = name}.registry_name());
    FLEXI_TRY(const auto rows, session->query("SELECT definition, name FROM flexiconnect_tables ORDER BY name"));
    for (const auto& row : rows) {
      if (!names_table() && !in_schema.contains(row[1])) continue;
      FLEXI_TRY(definitions.emplace_back(), rows::Schema::parse(row[0]));
    }
    return definitions;
  }

  Result<void> read(const rows::Schema& schema, std::span<const std::string>, const RowHandler& handle) override {
    FLEXI_TRY(const auto session, open());
    FLEXI_TRY(const auto name, address_.about(naming_.resolve(*session, names_table() ? table_ : schema.table)));
    const auto from = name.sql();
    FLEXI_TRY(auto columns, address_.about(describe_columns(*session, from)));
    std::erase_if(columns, [&schema](auto& column) { return !schema.find(column.name); });
    return address_.about(read_chunk_rows(*session, columns, from, rows::RowEncoding::json, Nulls::omitted,
                                          [&handle](auto row, auto&) { return handle(row); }));
  }

  Result<tables::TableSize> size_of(const rows::Schema& schema) override {
    FLEXI_TRY(const auto session, open());
    FLEXI_TRY(const auto name, address_.about(naming_.resolve(*session, names_table() ? table_ : schema.table)));
    FLEXI_TRY(const auto found,
              address_.about(session->query("SELECT estimated_size::VARCHAR FROM duckdb_tables()" + name.where())));
    return tables::TableSize{.rows = found.empty() ? 0 : std::stoull(found[0][0])};
  }

 private:
  Result<std::unique_ptr<Session>> open() const {
    return address_.about(Session::open(address_.path, Session::Mode::read));
  }

  const drivers::FileAddress address_;
  const std::string table_, document_;
  const TableNaming naming_;
};

}  // namespace

std::unique_ptr<core::Source> make_row_source(drivers::FileAddress address, std::string schema, std::string table,
                                              std::string query) {
  return std::make_unique<RowSource>(std::move(address), std::move(schema), std::move(table), query);
}

Result<std::unique_ptr<tables::Database>> open_for_verify(drivers::FileAddress address, std::string schema,
                                                          std::string table, std::string document) {
  std::unique_ptr<tables::Database> database =
      std::make_unique<ComparedFile>(std::move(address), std::move(schema), std::move(table), std::move(document));
  FLEXI_TRY(database->identity());
  return database;
}

}  // namespace flexi::connectors::duckdb
