// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/scanner.hpp"

#include <algorithm>
#include <utility>

#include "connectors/mysql/lossy_text.hpp"
#include "core/bytes.hpp"
#include "core/scan_request.hpp"
#include "drivers/wire/content.hpp"
#include "rows/parsed_schemas.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

/// The servers use no index for a comparison of tuples.
std::string condition_after(std::span<const std::string> order, std::span<const std::string> last, bool is_complete) {
  if (last.size() == 1) return order[0] + (is_complete ? " > " : " >= ") + last[0];
  return "(" + order[0] + " > " + last[0] + " OR " + order[0] + " = " + last[0] + " AND " +
         condition_after(order.subspan(1), last.subspan(1), is_complete) + ")";
}

Result<std::string> server_instance(Connection& connection) {
  FLEXI_TRY(const auto rows, connection.query("SELECT @@hostname, @@port, @@server_id"));
  return quoted_names(rows.at(0));
}

}  // namespace

Result<std::unique_ptr<Connection>> open_read_session(const Address& address,
                                                      const std::function<bool()>& interrupted) {
  FLEXI_TRY(auto connection, address.connect(interrupted));
  FLEXI_TRY(connection->execute("SET SESSION TRANSACTION READ ONLY"));
  if (!connection->is_mariadb() && connection->server_version() >= 80030)  // a row has the columns that its users see
    (void)connection->execute("SET show_gipk_in_create_table_and_information_schema = DEFAULT");
  // MySQL sorts whole JSON values, and allocates the buffer as needed.
  const std::string limits =
      connection->is_mariadb()
          ? "max_statement_time = 0"
          : "max_execution_time = 0 /*!80003 , information_schema_stats_expiry = 0, sort_buffer_size = 134217728 */";
  FLEXI_TRY(connection->execute("SET max_sort_length = 12288, group_concat_max_len = 1073741824, " + limits));
  return connection;
}

Result<void> Scanner::connect(std::function<bool()> interrupted) {
  interrupted_ = std::move(interrupted);
  using Pool = drivers::PollingPool<Connection>;
  const auto& login = options_.address.login;
  pool_ = std::make_unique<Pool>(Pool::Options{
      .name = name(),
      .login = quoted_names(std::vector{login.host, std::to_string(login.port), login.user, login.password,
                                        login.database, login.sslmode, login.sslrootcert, login.sslcert, login.sslkey}),
      .interrupted = interrupted_,
      .connect =
          [this](const auto& is_interrupted) { return run(open_read_session(options_.address, is_interrupted)); },
      .identify = [this](Connection& connection) { return run(server_instance(connection)); }});
  FLEXI_TRY(borrow_connection());
  FLEXI_TRY(prepare_from());
  return run(connection_->execute("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"));
}

Result<void> Scanner::join_snapshot(std::unique_ptr<Connection> connection, std::function<bool()> interrupted,
                                    const std::optional<Table>& described) {
  connection_ = std::move(connection);
  interrupted_ = std::move(interrupted);
  FLEXI_TRY(prepare_from());
  FLEXI_TRY(table_, described ? *described : run(describe()));
  options_.zero_dates.apply(table_);
  return core::ok();
}

void Scanner::omit(std::span<const std::string> names) {
  if (!options_.query.empty()) return;
  std::erase_if(table_.columns, [names](const Column& column) { return std::ranges::count(names, column.name) > 0; });
  if (std::ranges::find_first_of(table_.key, names) != table_.key.end()) table_.key.clear();
}

Result<void> Scanner::prepare_from() {
  // Without a LIMIT, a derived table loses its order. A second one is a syntax error.
  const auto limited = options_.query + "\nLIMIT 18446744073709551614";
  const bool adds_limit = !options_.query.empty() && (options_.cursor.empty() || options_.cursor == "none") &&
                          connection_->columns_of(limited);
  from_ = options_.query.empty() ? quoted_name(options_.address.table)
                                 : "(" + (adds_limit ? limited : options_.query) + "\n) AS t";
  if (!options_.query.empty()) {
    FLEXI_TRY(query_lossy_column_, run(select_lossy_column(*connection_, from_)));
  }
  return core::ok();
}

Result<Table> Scanner::describe() {
  if (options_.query.empty()) {
    auto found = connection_->execute("SELECT 1 FROM " + from_ + " LIMIT 0");
    if (!found && found.error().kind == core::ErrorKind::not_found)
      found.error().message += suggest_table(*connection_, options_.address.table);
    FLEXI_TRY(found);
    return describe_table(*connection_, options_.address.table);
  }
  auto columns = connection_->columns_of(options_.query);
  if (!columns && connection_->is_broken()) return columns.error();
  if (!columns || columns.value().empty())
    return core::invalid_argument((columns ? "it has no columns" : columns.error().message) +
                                  " (query must be one SELECT; in an address, write & as %26, and % as %25)");
  Table table;
  for (auto& [name, type, collation_id] : columns.value()) {
    if (table.find(name))
      return core::invalid_argument("the query has two columns named " + quoted_name(name) + ": rename one with AS");
    table.columns.push_back(Column::of(name, type));
  }
  return table;
}

Result<void> Scanner::begin() {
  FLEXI_TRY(run(connection_->set_stall_timeout(stall_timeout_)));
  FLEXI_TRY(run(connection_->execute("BEGIN")));
  FLEXI_TRY(table_, run(describe()));
  options_.zero_dates.apply(table_);
  printer_.reset();
  schema_.clear();
  if (options_.payload.empty()) return core::ok();
  payload_ = table_.find(options_.payload);
  if (!payload_)
    return core::invalid_argument(name() + ": the option payload names the column " + quoted_name(options_.payload) +
                                  ", which is missing");
  return core::ok();
}

Result<void> Scanner::end() {
  FLEXI_TRY(run(connection_->execute("COMMIT")));
  return run(connection_->set_stall_timeout(Connection::kNoStallTimeout));
}

Result<void> Scanner::scan(const std::string& condition, const Order& order, std::size_t limit,
                           const std::function<void()>& on_row) {
  std::string ordered;
  for (const auto& each : order) ordered += ", " + each;
  const auto lossy = options_.query.empty() ? select_lossy_column(table_.columns) : query_lossy_column_;
  auto sql = "SELECT " + select_list(table_.columns) + ordered + lossy + " FROM " + from_ + " WHERE " + condition;
  if (!order.empty()) sql += " ORDER BY" + ordered.substr(1);
  if (limit > 0) sql += " LIMIT " + std::to_string(limit);
  const auto is_plain = [](const Column& column) { return select_expression(column) == quoted_name(column.name); };
  const bool is_whole = order.empty() && condition == core::kAllRows;
  if (!options_.query.empty() && is_whole && lossy.empty() && std::ranges::all_of(table_.columns, is_plain))
    sql = options_.query;
  const auto handle = [&](std::span<const Cell> row) {
    const auto size = table_.columns.size() + order.size();
    if (row.size() != size + (lossy.empty() ? 0 : 1) || interrupted_()) return false;
    row_ = row.first(size);
    lossy_column_ = lossy.empty() ? Cell() : row.back();
    on_row();
    return true;
  };
  FLEXI_TRY(run(connection_->stream(sql, handle, kSilence)));
  if (connection_->is_broken()) return core::unavailable(name() + ": reading was interrupted");
  return core::ok();
}

Result<void> Scanner::resume(tables::ScanPosition& position, std::string condition, const Order& order,
                             const std::function<void()>& on_row) {
  if (!position.last.empty()) condition += " AND " + condition_after(order, position.last, position.is_complete);
  std::vector<Column> types(order.size());
  for (std::size_t i = 0; i < order.size(); ++i)
    for (const auto& column : table_.columns)
      if (quoted_name(column.name) == order[i]) types[i] = column;
  std::vector<std::string> current(order.size());
  std::uint64_t equal_rows = 0;
  return scan(condition, order, 0, [&] {
    for (std::size_t i = 0; i < order.size(); ++i)
      current[i] = cell_literal(types[i], row_[table_.columns.size() + i].value_or(""));
    if (position.advance(equal_rows, current)) on_row();
  });
}

std::uint64_t Scanner::row_hash() const {
  hashed_.clear();
  for (const auto& cell : row_.first(table_.columns.size())) {
    auto size = cell ? cell->size() + 1 : 0;  // as core::append_varint()
    for (; size >= 0x80; size >>= 7) hashed_ += static_cast<char>(size | 0x80);
    hashed_ += static_cast<char>(size);
    if (cell) hashed_ += *cell;
  }
  return runtime::murmur64(hashed_.view());
}

bool Scanner::is_extended_row(std::uint64_t former_hash) const {
  if (row_hash() == former_hash) return false;
  std::size_t bytes = 0;
  for (const auto& cell : row_.first(table_.columns.size())) {
    std::string size;
    core::append_varint(size, cell ? cell->size() + 1 : 0);
    bytes += size.size() + cell.value_or("").size();
    if (runtime::murmur64(hashed_.view().substr(0, bytes)) == former_hash) return true;
  }
  return false;
}

void Scanner::add_row(core::Intake& intake, tables::ScanPosition& position) {
  if (!add_row(intake, "scan", ++position.rows)) push(intake, position);
}

bool Scanner::add_row(core::Intake& intake, std::string_view partition, std::uint64_t sequence) {
  const auto dedup_key = intake.needs_dedup_keys() ? std::string(partition) + " " + std::to_string(sequence) : "";
  core::Origin origin{.partition = partition, .sequence = sequence, .dedup_key = dedup_key};
  if (lossy_column_) intake.diagnostics().report(lossy_text(name(), *lossy_column_));
  if (payload_) return add_payload(intake, origin);
  if (!printer_) printer_.emplace(table_.columns, rows::encoding_for(intake));
  const auto value = printer_->print(row_);
  for (const auto* column : printer_->invalid_columns()) intake.diagnostics().report(invalid_text(name(), *column));
  origin.schema = schema_of_row();
  origin.names = printer_->names();
  return intake.add({.value = value}, origin);
}

bool Scanner::add_payload(core::Intake& intake, const core::Origin& origin) {
  const auto cell = row_[static_cast<std::size_t>(payload_ - table_.columns.data())];
  if (!cell || payload_->family == Family::bytes || cell->find("$message") == cell->npos)
    return intake.add({.value = cell}, origin);
  const auto content = drivers::wire::content_of(core::Json{std::string(*cell)});
  std::string headers;
  return intake.add(content ? drivers::wire::view_of(content.value(), headers) : core::Record{.value = cell}, origin);
}

std::string_view Scanner::schema_of_row() {
  std::vector<rows::NativeObject> nulls;
  for (std::size_t i = 0; i < table_.columns.size(); ++i)
    if (table_.columns[i].family == Family::json && runtime::trimmed(row_[i].value_or("")) == "null")
      nulls.push_back({.kind = std::string(rows::kJsonNullKind), .name = table_.columns[i].name, .definition = {}});
  if (!schema_.empty() && nulls == json_nulls_) return schema_;
  auto schema = table_.schema();
  schema.objects = json_nulls_ = std::move(nulls);
  return schema_ = schema.str();
}

Scanner::Order Scanner::key_order() const {
  Order order;
  if (!table_.is_unique(table_.key)) return order;
  for (const auto& name : table_.key) {
    const auto& column = *table_.find(name);
    if (column.data_type == "enum" || column.data_type == "set" ||
        select_expression(column) != quoted_name(column.name))
      return {};
    order.push_back(quoted_name(column.name));
  }
  return order;
}

std::string Scanner::order_identity() const {
  const bool has_key = !key_order().empty();
  auto identity = quoted_names(table_.key);
  for (const auto& column : table_.schema().columns)
    if (!has_key || std::ranges::count(table_.key, column.name) > 0) identity += " " + column.native_type;
  return identity;
}

}  // namespace flexi::connectors::mysql
