// SPDX-License-Identifier: Apache-2.0
#include "drivers/sqlite/expression.hpp"

#include <sqlite3.h>

#include "drivers/sqlite/library.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::drivers::sqlite {

using core::Result;

namespace {

constexpr int kStepsALook = 1000, kMostLooks = 5000;  ///< of SQLite's machine: some tenths of a second
constexpr int kMostBytes = 64 << 20;

/// Calling functions, and reading the elements of JSON, is all that an expression does. Source: https://sqlite.org/c3ref/c_alter_table.html
int authorize(void*, int action, const char* table, const char* function, const char*, const char*) {
  const std::string_view from = table ? table : "", called = function ? function : "";
  const bool allowed = action == SQLITE_SELECT || (action == SQLITE_READ && (from == "json_each" || from == "json_tree")) ||
                       (action == SQLITE_FUNCTION && called != "load_extension");
  return allowed ? SQLITE_OK : SQLITE_DENY;
}

}  // namespace

class Expression::Instance {
 public:
  explicit Instance(const std::string& sql) {
    configure_library();
    if (sqlite3_open_v2(":memory:", &db_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_MEMORY | SQLITE_OPEN_NOMUTEX, nullptr) != SQLITE_OK) return;
    sqlite3_limit(db_, SQLITE_LIMIT_LENGTH, kMostBytes);
    // These declare themselves when first used, which is more than reading.
    sqlite3_exec(db_, "SELECT 1 FROM json_each('[]'), json_tree('[]')", nullptr, nullptr, nullptr);
    sqlite3_set_authorizer(db_, authorize, nullptr);
    sqlite3_progress_handler(
        db_, kStepsALook, [](void* self) { return static_cast<Instance*>(self)->looks_++ >= kMostLooks ? 1 : 0; }, this);
    const char* tail = nullptr;
    if (sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement_, &tail) == SQLITE_OK && tail && *tail) {
      sqlite3_finalize(std::exchange(statement_, nullptr));
      more_ = true;
    }
  }
  ~Instance() {
    sqlite3_finalize(statement_);
    sqlite3_close(db_);
  }
  Instance(const Instance&) = delete;

  Result<void> prepared() const {
    if (statement_) return core::ok();
    return core::invalid_argument(more_ ? "contains more than one expression" : std::string("is not an SQL expression: ") + sqlite3_errmsg(db_));
  }

  Result<std::optional<std::string>> evaluate(std::span<const std::string_view> values, std::span<const std::size_t> used) {
    looks_ = 0;
    for (const auto i : used) {
      const int index = static_cast<int>(i) + 1;
      if (values[i].data()) sqlite3_bind_text64(statement_, index, values[i].data(), values[i].size(), SQLITE_STATIC, SQLITE_UTF8);
      else sqlite3_bind_null(statement_, index);
    }
    const int code = sqlite3_step(statement_);
    Result<std::optional<std::string>> result = std::optional<std::string>();
    if (code != SQLITE_ROW) result = core::invalid_argument(code == SQLITE_INTERRUPT ? "it takes too long" : sqlite3_errmsg(db_));
    else if (sqlite3_column_type(statement_, 0) == SQLITE_INTEGER) result = std::optional(std::to_string(sqlite3_column_int64(statement_, 0)));
    else if (auto* text = sqlite3_column_text(statement_, 0))
      result = std::optional(std::string(reinterpret_cast<const char*>(text), static_cast<std::size_t>(sqlite3_column_bytes(statement_, 0))));
    sqlite3_reset(statement_);
    return result;
  }

 private:
  sqlite3* db_ = nullptr;
  sqlite3_stmt* statement_ = nullptr;
  bool more_ = false;
  int looks_ = 0;
};

Expression::Expression(std::string sql) : sql_(std::move(sql)) {}
Expression::~Expression() = default;

Result<std::unique_ptr<Expression>> Expression::compile(std::string_view text, std::vector<std::string> columns, std::string_view around) {
  std::string sql = "SELECT ";
  const auto place = around.find('%');
  // On lines of its own: a comment in it ends there.
  sql.append(around.substr(0, place)).append("(\n").append(text).append("\n)").append(around.substr(place + 1)).append(" FROM (SELECT ");
  for (std::size_t i = 0; i < columns.size(); ++i) sql.append(i ? ", ?" : "?").append(std::to_string(i + 1)).append(" AS ").append(columns[i]);
  sql += ")";
  std::unique_ptr<Expression> expression(new Expression(std::move(sql)));
  for (std::size_t i = 0; i < columns.size(); ++i)
    if (runtime::in_lower_case(text).find(columns[i]) != std::string::npos) expression->used_columns_.push_back(i);
  auto first = std::make_unique<Instance>(expression->sql_);
  FLEXI_TRY(first->prepared());
  expression->idle_.push_back(std::move(first));
  return expression;
}

Result<std::optional<std::string>> Expression::evaluate(std::span<const std::string_view> values) const {
  std::unique_ptr<Instance> instance;
  {
    std::lock_guard lock(mutex_);
    if (!idle_.empty()) instance = std::move(idle_.back()), idle_.pop_back();
  }
  if (!instance) instance = std::make_unique<Instance>(sql_);
  FLEXI_TRY(instance->prepared());
  auto result = instance->evaluate(values, used_columns_);
  std::lock_guard lock(mutex_);
  idle_.push_back(std::move(instance));
  return result;
}

}  // namespace flexi::drivers::sqlite
