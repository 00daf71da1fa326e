// SPDX-License-Identifier: Apache-2.0
// SQLite has no booleans, decimals or cells. A value keeps those in its subtype, which survives coalesce() and CASE but
// no computation.

#include "expressions/statement.hpp"

#include <sqlite3.h>

#include <cmath>
#include <deque>

#include "drivers/sqlite/library.hpp"
#include "expressions/escaped_names.hpp"
#include "expressions/functions.hpp"
#include "expressions/hidden_values.hpp"
#include "expressions/json_parser.hpp"
#include "expressions/packed_tables.hpp"
#include "expressions/packed_value.hpp"
#include "runtime/text/json.hpp"

namespace flexi::expressions {

#ifndef SQLITE_RESULT_SUBTYPE
#define SQLITE_RESULT_SUBTYPE 0  // required from 3.45 on
#endif

namespace {

using core::Result;

constexpr int kInstructionsPerCheck = 1000, kMaxChecks = 5000;  // some tenths of a second
constexpr std::size_t kMaxEvaluationBytes = 4 * kMaxValueBytes;
// Subtypes. SQLite defines the first. From kFirstNumber on, they index the spellings of recent numbers.
constexpr unsigned kJson = 'J', kBoolean = 'B', kPlainCell = 'C', kSourceCell = 'S', kDeclaredText = 'T',
                   kFirstNumber = 128;

/// Source: https://sqlite.org/c3ref/c_alter_table.html
int authorize(void*, int action, const char* table, const char* function, const char*, const char*) {
  const std::string_view from = table ? table : "", called = function ? function : "";
  const bool allowed =
      action == SQLITE_SELECT || (action == SQLITE_READ && (from == "json_each" || from == "json_tree")) ||
      (action == SQLITE_FUNCTION && called != "load_extension");
  return allowed ? SQLITE_OK : SQLITE_DENY;
}

std::string_view bytes_of(sqlite3_value* value) {
  const auto* bytes = static_cast<const char*>(sqlite3_value_blob(value));
  return bytes ? std::string_view(bytes, sqlite3_value_bytes(value)) : "";
}

std::string headers_json(const core::Headers& headers) {
  runtime::JsonWriter json;
  json.begin_object();
  for (const auto& header : headers) json.field(header.name, header.value.value_or(""));
  return json.end_object().take();
}

class SqliteStatement final : public Statement {
 public:
  explicit SqliteStatement(const Program& program) : program_(program) {}
  ~SqliteStatement() override {
    sqlite3_finalize(statement_);
    sqlite3_close(db_);
  }

  Parsed<void> open() {
    connect();
    // AND short-circuits only in a condition. The expression ends its line, and with it any comment.
    const bool is_truth = program_.yields == Program::Yields::truth;
    const std::string prefix = is_truth ? "SELECT CASE WHEN (" : "SELECT _result((";
    auto sql = prefix + program_.sql + (is_truth ? "\n) THEN 1 ELSE 0 END" : "\n))");
    if (program_.columns.any()) {
      for (std::size_t i = 0; i < kColumns.size(); ++i) {
        sql.append(i == 0 ? " FROM (SELECT ?" : ", ?").append(std::to_string(i + 1));
        sql.append(" COLLATE _packed AS ").append(kColumns[i]);
      }
      sql += ")";
    }
    const char* tail = nullptr;
    if (sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement_, &tail) != SQLITE_OK) {
      const auto offset =
          std::clamp<std::int64_t>(sqlite3_error_offset(db_) - std::ssize(prefix), 0, std::ssize(program_.sql));
      return SyntaxError{static_cast<std::size_t>(offset), sqlite3_errmsg(db_)};
    }
    if (*tail != '\0') return SyntaxError{0, "it contains more than one expression"};
    return core::ok();
  }

  Result<Value> evaluate(Document& document) override {
    document_ = &document;
    checks_ = 0;
    result_ = date_input_ = {};
    memory_limit_ = document.arena().used() + kMaxEvaluationBytes;
    for (std::size_t i = 0; program_.columns.any() && i < kColumns.size(); ++i) {
      if (!program_.columns[i]) continue;
      FLEXI_TRY(const auto text, column(kColumns[i]));
      sqlite3_bind_text64(statement_, static_cast<int>(i) + 1, text.data(), text.size(), SQLITE_STATIC, SQLITE_UTF8);
    }
    const int code = sqlite3_step(statement_);
    if (code != SQLITE_ROW) {
      auto error = core::invalid_argument(code == SQLITE_INTERRUPT ? "it takes too long" : sqlite3_errmsg(db_));
      // SQLite quotes a bad path, which may be a field's value, and has no code for that error.
      if (HiddenValues::are_hidden() && sqlite3_strglob("*JSON path*'*", sqlite3_errmsg(db_)) == 0)
        error.message = "a JSON path is not valid";
      sqlite3_reset(statement_);
      return error;
    }
    if (program_.yields == Program::Yields::truth) result_ = Value::boolean(sqlite3_column_int(statement_, 0) != 0);
    sqlite3_reset(statement_);
    return result_;
  }

 private:
  using Arguments = std::span<sqlite3_value*>;
  using Handler = Result<void> (SqliteStatement::*)(sqlite3_context*, Arguments, const Function*);
  struct Binding {
    SqliteStatement* statement;
    Handler handler;
    const Function* function;
  };
  struct Number {
    double value = 0;
    std::string_view text{};
  };

  Arena& arena() const { return document_->arena(); }

  void connect() {
    drivers::sqlite::configure_library();
    if (sqlite3_open_v2(":memory:", &db_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_MEMORY | SQLITE_OPEN_NOMUTEX, nullptr) !=
        SQLITE_OK)
      throw std::bad_alloc();
    sqlite3_limit(db_, SQLITE_LIMIT_LENGTH, kMaxValueBytes);
    define_packed_tables(db_, document_);
    // Their first use declares them, which is denied below.
    sqlite3_exec(db_, "SELECT 1 FROM json_each('[]'), json_tree('[]')", nullptr, nullptr, nullptr);
    sqlite3_set_authorizer(db_, authorize, nullptr);
    sqlite3_progress_handler(
        db_, kInstructionsPerCheck, [](void* checks) { return ++*static_cast<int*>(checks) > kMaxChecks ? 1 : 0; },
        &checks_);
    sqlite3_db_config(db_, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);
    define("_field", 1, &SqliteStatement::read_field);
    define("_number_field", 1, &SqliteStatement::read_field, find_function("_number"));
    define("_comparand_field", 1, &SqliteStatement::read_field, find_function("_comparand"));
    define("_present_field", 1, &SqliteStatement::read_field, find_function("_present"));
    define("_text_field", 1, &SqliteStatement::read_field, find_function("_text"));
    define("_json", 2, &SqliteStatement::quote_json);
    define("_json_text", 1, &SqliteStatement::json_text);
    define("_pack", 1, &SqliteStatement::pack);
    define("_unpack", 1, &SqliteStatement::unpack);
    define("_result", 1, &SqliteStatement::keep_result);
    const auto sql = runtime::in_lower_case(program_.sql);
    for (const auto* group : function_groups())
      for (const auto& function : group->functions) {
        if (sql.find(function.name()) == sql.npos) continue;
        for (int count = function.min_arguments(); count <= function.max_arguments(); ++count)
          define(function.name(), count, &SqliteStatement::call, &function);
      }
  }

  void define(std::string_view name, int arguments, Handler handler, const Function* function = nullptr) {
    auto& binding = bindings_.emplace_back(Binding{this, handler, function});
    sqlite3_create_function(db_, std::string(name).c_str(), arguments,
                            SQLITE_UTF8 | SQLITE_SUBTYPE | SQLITE_RESULT_SUBTYPE, &binding, dispatch, nullptr, nullptr);
  }

  static void dispatch(sqlite3_context* context, int count, sqlite3_value** arguments) try {
    const auto& [statement, handler, function] = *static_cast<const Binding*>(sqlite3_user_data(context));
    const auto done = (statement->*handler)(context, Arguments(arguments, count), function);
    if (!done) {
      const bool is_public = function && !function->summary.empty();
      sqlite3_result_error(context,
                           ((is_public ? std::string(function->name()) + "(): " : "") + done.error().message).c_str(),
                           -1);
    } else if (statement->arena().used() > statement->memory_limit_) {
      sqlite3_result_error(context, "it needs more than 256 MiB", -1);
    }
  } catch (const std::exception& exception) {
    sqlite3_result_error(context, exception.what(), -1);
  }

  /// A view without data is NULL.
  Result<std::string_view> column(std::string_view name) {
    const auto& record = document_->record();
    if (name == "payload") {
      FLEXI_TRY(const auto bytes, document_->bytes());
      return decode_names(bytes, program_.text, arena());
    }
    if (name == "headers") return arena().keep(headers_json(record.headers));
    if (name == "id") return arena().keep(document_->entry().id());
    const auto text = name == "key" ? record.key_bytes() : name == "type" ? record.content_type : document_->action();
    return text.empty() ? std::string_view() : text;
  }

  /// A string views SQLite's memory.
  Result<Value> from_sql(sqlite3_value* value) {
    const auto subtype = sqlite3_value_subtype(value);
    const int type = sqlite3_value_type(value);
    if (type == SQLITE_NULL) return Value{.is_declared_text = subtype == kDeclaredText};
    if (type == SQLITE_INTEGER || type == SQLITE_FLOAT) {
      const double number = sqlite3_value_double(value);
      if (subtype >= kFirstNumber && numbers_[subtype - kFirstNumber].value == number)
        return Value::number(numbers_[subtype - kFirstNumber].text);
      if (type == SQLITE_FLOAT) return Value::real(number, arena());
      return subtype == kBoolean ? Value::boolean(number != 0) : Value::integer(sqlite3_value_int64(value), arena());
    }
    if (subtype == kJson) return parse_json(bytes_of(value), arena());
    auto text = Value::string(bytes_of(value));
    text.is_declared_text = subtype == kDeclaredText;
    text.cell = subtype == kPlainCell    ? Value::Cell::plain
                : subtype == kSourceCell ? Value::Cell::from_source
                                         : Value::Cell::no;
    return text;
  }

  Result<void> to_sql(sqlite3_context* context, const Value& value,
                      sqlite3_destructor_type lifetime = SQLITE_TRANSIENT) {
    if (value.is_container()) return to_sql_json(context, value);
    if (value.kind == Value::Kind::string) {
      sqlite3_result_text64(context, value.text.empty() ? "" : value.text.data(), value.text.size(), lifetime,
                            SQLITE_UTF8);
      if (value.cell != Value::Cell::no)
        sqlite3_result_subtype(context, value.cell == Value::Cell::plain ? kPlainCell : kSourceCell);
    } else if (value.kind == Value::Kind::boolean) {
      sqlite3_result_int(context, value.text == "true");
      sqlite3_result_subtype(context, kBoolean);
    } else if (const auto integer = value.to_integer(); integer && value.text != "-0") {
      sqlite3_result_int64(context, *integer);
    } else if (!value.is_null()) {
      const unsigned slot = next_number_++ % numbers_.size();
      numbers_[slot] = {value.to_double(), lifetime == SQLITE_STATIC ? value.text : arena().keep(value.text)};
      sqlite3_result_double(context, numbers_[slot].value);
      sqlite3_result_subtype(context, kFirstNumber + slot);
    }
    if (value.is_declared_text) sqlite3_result_subtype(context, kDeclaredText);
    return core::ok();
  }

  Result<void> to_sql_json(sqlite3_context* context, const Value& value) {
    std::string json;
    FLEXI_TRY(append_json(json, value));
    return_json(context, json);
    return core::ok();
  }

  void return_json(sqlite3_context* context, std::string_view json) {
    const auto text = decode_names(json, program_.text, arena());
    sqlite3_result_text64(context, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
    sqlite3_result_subtype(context, kJson);
  }

  Result<void> read_field(sqlite3_context* context, Arguments arguments, const Function* check) {
    const auto& path = program_.fields.at(sqlite3_value_int(arguments[0]));
    FLEXI_TRY(auto value, document_->field(path));
    if (check && !value.is_null()) {
      const std::array operand{value, Value::string(path.text)};
      FLEXI_TRY(value, check->run({operand, *document_, date_input_}));
    }
    return to_sql(context, value, SQLITE_STATIC);
  }

  static bool is_computed(sqlite3_value* value) {
    return sqlite3_value_type(value) == SQLITE_FLOAT && sqlite3_value_subtype(value) < kFirstNumber;
  }

  Result<void> pack(sqlite3_context* context, Arguments arguments, const Function*) {
    const bool is_blob = sqlite3_value_type(arguments[0]) == SQLITE_BLOB;
    if (is_blob) sqlite3_result_value(context, arguments[0]);
    FLEXI_TRY(const auto value, from_sql(arguments[0]));
    if (is_blob || value.is_null()) return core::ok();
    FLEXI_TRY(const auto packed, PackedValue::pack(value, is_computed(arguments[0])));
    return to_sql(context, Value::string(packed));
  }

  Result<void> unpack(sqlite3_context* context, Arguments arguments, const Function*) {
    const auto packed =
        sqlite3_value_type(arguments[0]) == SQLITE_TEXT ? PackedValue::unpack(bytes_of(arguments[0])) : std::nullopt;
    if (!packed) {
      sqlite3_result_value(context, arguments[0]);
      return core::ok();
    }
    const Value value{.kind = packed->kind, .cell = packed->cell, .text = packed->text};
    if (packed->is_computed) sqlite3_result_double(context, value.to_double());
    else if (value.is_container()) return_json(context, value.text);
    else return to_sql(context, value);
    return core::ok();
  }

  /// The input of json_each(). SQLite would make 1 of true, and round a number to 15 digits.
  Result<void> json_text(sqlite3_context* context, Arguments arguments, const Function* function) {
    const int type = sqlite3_value_type(arguments[0]);
    if (type == SQLITE_INTEGER || type == SQLITE_FLOAT) return quote_json(context, arguments, function);
    sqlite3_result_value(context, arguments[0]);
    return core::ok();
  }

  /// Where 64-bit integers overflow or pass through floating point, SQLite drops their last digits.
  static Result<void> check_exact(sqlite3_value* value) {
    const double size = is_computed(value) ? std::abs(sqlite3_value_double(value)) : 0;
    if (size < 0x1p53 || size > 0x1p64) return core::ok();
    return core::invalid_argument("the result is too large to be exact in floating point (to accept it rounded, write "
                                  "number(printf('%.15g', …)))");
  }

  Result<void> quote_json(sqlite3_context* context, Arguments arguments, const Function*) {
    FLEXI_TRY(check_exact(arguments[0]));
    FLEXI_TRY(const auto value, from_sql(arguments[0]));
    return to_sql_json(context, value);
  }

  Result<void> keep_result(sqlite3_context*, Arguments arguments, const Function*) {
    FLEXI_TRY(check_exact(arguments[0]));
    FLEXI_TRY(result_, from_sql(arguments[0]));
    if (result_.kind == Value::Kind::string) result_.text = arena().keep(result_.text);
    return core::ok();
  }

  Result<void> call(sqlite3_context* context, Arguments arguments, const Function* function) {
    std::array<Value, 4> values;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      FLEXI_TRY(values.at(i), from_sql(arguments[i]));
      if (values[i].is_null() && function->arguments != Function::Arguments::nullable) return core::ok();
      if (values[i].is_container() && function->arguments == Function::Arguments::text)
        values[i] = Value::string(bytes_of(arguments[i]));
    }
    FLEXI_TRY(const auto result, function->run({std::span(values).first(arguments.size()), *document_, date_input_}));
    // A check usually returns its operand, which then need not be converted again.
    const bool is_operand = !result.text.empty() && result.kind == values[0].kind && result.cell == values[0].cell &&
                            result.is_declared_text == values[0].is_declared_text && result.text == values[0].text;
    if (!is_operand || sqlite3_value_subtype(arguments[0]) == kJson || sqlite3_value_type(arguments[0]) == SQLITE_BLOB)
      return to_sql(context, result);
    sqlite3_result_value(context, arguments[0]);
    return core::ok();
  }

  const Program& program_;
  sqlite3* db_ = nullptr;
  sqlite3_stmt* statement_ = nullptr;
  std::deque<Binding> bindings_;

  // Of the current evaluation.
  Document* document_ = nullptr;
  int checks_ = 0;
  std::size_t memory_limit_ = 0;
  Value result_, date_input_;
  std::array<Number, 256 - kFirstNumber> numbers_;
  unsigned next_number_ = 0;
};

}  // namespace

Parsed<std::unique_ptr<Statement>> Statement::prepare(const Program& program) {
  auto statement = std::make_unique<SqliteStatement>(program);
  FLEXI_TRY(statement->open());
  return std::unique_ptr<Statement>(std::move(statement));
}

}  // namespace flexi::expressions
