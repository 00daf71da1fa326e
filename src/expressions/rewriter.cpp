// SPDX-License-Identifier: Apache-2.0
#include "expressions/rewriter.hpp"

#include "expressions/comparison_rewriter.hpp"
#include "expressions/functions.hpp"
#include "expressions/time_formats.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::expressions {

namespace {

using Type = Operand::Type;

/// Source: https://sqlite.org/lang_expr.html section 2
enum class Precedence { none, logical_or, logical_and, equality, order, bits, sum, product, concatenation, collation };

Precedence precedence_of(const Token& token) {
  if (token.is("or")) return Precedence::logical_or;
  if (token.is("and")) return Precedence::logical_and;
  if (token.is_any({"=", "==", "!=", "<>", "is", "in", "between", "like", "glob", "regexp", "isnull", "notnull",
                    "not"}))
    return Precedence::equality;
  if (token.is_any({"<", "<=", ">", ">="})) return Precedence::order;
  if (token.is_any({"&", "|", "<<", ">>"})) return Precedence::bits;
  if (token.is_any({"+", "-"})) return Precedence::sum;
  if (token.is_any({"*", "/", "%"})) return Precedence::product;
  if (token.is_any({"||", "->", "->>"})) return Precedence::concatenation;
  return token.is("collate") ? Precedence::collation : Precedence::none;
}

bool starts_operand(const Token& token) {
  if (token.kind == Token::Kind::symbol) return token.is_any({"(", "-", "+", "~"});
  return token.kind != Token::Kind::end && !token.is_any({"distinct", "all", "when"});
}

bool is_date_function(const Token& name) {
  return name.is_any({"date", "time", "datetime", "julianday", "unixepoch", "strftime"});
}

/// The check for an argument of one of SQLite's own functions. Empty: it takes anything.
std::string_view argument_check(const Token& name, std::size_t index) {
  if (name.is_any({"abs", "round", "ceil", "ceiling", "floor", "trunc", "sign",    "sqrt",   "pow", "power",
                   "exp", "ln",    "log",  "log2",    "log10", "mod",   "sum",     "total",  "avg", "sin",
                   "cos", "tan",   "asin", "acos",    "atan",  "atan2", "radians", "degrees"}))
    return "_number";
  if (name.is_any({"like", "glob"}) || (name.is_any({"printf", "format"}) && index == 0)) return "_without_nul";
  if (name.is_any({"trim", "ltrim", "rtrim", "replace"}) && index == 1) return "_without_nul";
  if (name.is("quote")) return "_quotable";
  if (name.is_any({"trim", "ltrim", "rtrim", "replace", "instr", "hex", "group_concat", "concat", "concat_ws"}))
    return "string";
  if (name.is("length")) return "_scalar";
  if (name.is_any({"substr", "substring"})) return index == 0 ? "_without_nul" : "_number";
  if (name.is_any({"json_array", "json_quote", "json_group_array"})) return "_json";
  if (name.is_any({"json_object", "json_group_object"})) return index % 2 == 1 ? "_json" : "string";
  if (name.is_any({"json_set", "json_insert", "json_replace"}) && index > 0 && index % 2 == 0) return "_json";
  if (is_date_function(name) && index == (name.is("strftime") ? 1 : 0)) return "_date_input";
  return "";
}

/// The check for each argument after a constant format of printf().
std::vector<std::string_view> format_checks(std::string_view format) {
  std::vector<std::string_view> checks;
  for (auto at = format.find('%'); at != format.npos; at = format.find('%', at + 1)) {
    const auto end = format.find_first_not_of("-+ #!,.*l0123456789", at + 1);
    if (end == format.npos) break;
    checks.insert(checks.end(), std::ranges::count(format.substr(at, end - at), '*'), "_number");
    at = end;
    if (format[end] != '%')
      checks.emplace_back(std::string_view("szcqQw").find(format[end]) == format.npos ? "_format_number"
                                                                                      : "_without_nul");
  }
  return checks;
}

class Rewriter final : ComparisonRewriter {
 public:
  explicit Rewriter(std::span<const Token> tokens) : ComparisonRewriter(tokens) {}

  Parsed<Rewritten> run(Use use) {
    const auto whole = starts_query() ? query_without_parentheses() : use == Use::value ? value() : expression();
    if (use == Use::condition && whole.type == Type::text) return SyntaxError{0, "this is text, not a condition"};
    if (use == Use::condition) require(whole, Type::boolean);
    if (error_) return *error_;
    read_empty_cells_as_null();
    for (const auto& text : sql_) result_.sql.append(text).append(" ");
    return std::move(result_);
  }

 private:
  Operand query_without_parentheses() {
    query();
    const auto whole = since(0, Type::unknown);
    enclose(whole, "_unpack((", "))");
    return whole;
  }

  void stringify(const Operand& operand) {
    if (operand.type == Type::boolean) wrap(operand, "bool");
    if (operand.type != Type::text) wrap(operand, "string");
  }

  Operand bare_value() override { return expression(); }

  /// A comparison whose result is kept yields true or false, instead of 1 or 0.
  void keep(const Operand& operand) override {
    if (operand.type == Type::boolean) wrap(operand, "bool");
  }

  Operand condition() override { return require(expression(), Type::boolean); }

  Operand expression(Precedence above = Precedence::none) {
    if (!starts_operand(peek())) return since(at_, Type::opaque);
    const auto first = at_;
    auto left = since(first, primary());
    while (precedence_of(peek()) > above) left = since(first, infix(left));
    return left;
  }

  /// The expressions up to the closing parenthesis, skipping the commas and keywords between them.
  std::vector<Operand> sequence(std::vector<Operand> operands = {}) {
    while (peek().kind != Token::Kind::end && !accept(")")) {
      if (peek().is("order")) {
        window();
        break;
      }
      if (starts_operand(peek())) operands.push_back(value());
      else take();
    }
    return operands;
  }

  Type primary() {
    const auto first = at_;
    const auto& token = take();
    if (token.kind == Token::Kind::field) {
      sql_[first] = "_field(" + std::to_string(result_.fields.size()) + ")";
      result_.fields.push_back(token.path);
      return Type::unknown;
    }
    if (token.kind == Token::Kind::number) return Type::number;
    if (token.kind == Token::Kind::string && !peek().is(".")) return Type::text;
    if (token.kind == Token::Kind::blob || token.is("null")) return Type::opaque;
    if (token.is_any({"true", "false"})) return Type::boolean;
    if (token.is_any({"-", "+", "~", "not"})) {
      const auto type = token.is("not") ? Type::boolean : Type::number;
      require(expression(token.is("not") ? Precedence::logical_and : Precedence::collation), type);
      return type;
    }
    if (token.is("(")) return parenthesized();
    if (token.is("exists") && accept("(")) {
      query();
      return Type::boolean;
    }
    if (token.is("case")) return branches();
    if (accept("(")) return token.is("cast") ? cast() : call(first);
    return column(first);
  }

  Type branches() {
    const bool has_base = !peek().is("when");
    std::vector<Operand> compared{expression()};
    while (accept("when")) {
      if (has_base) compared.push_back(expression());
      else condition();
      if (accept("then")) value();
    }
    if (accept("else")) value();
    accept("end");
    prepare_comparison(compared);
    prepare_matches(compared, Mixture::refused);
    return Type::unknown;
  }

  Type cast() {
    const auto operand = expression();
    accept("as");
    const auto& name = peek();
    for (int open = 1; open > 0 && peek().kind != Token::Kind::end; take()) open += peek().is("(") - peek().is(")");
    if (name.is("blob")) return Type::opaque;
    if (name.is_any({"text", "varchar", "char"})) {
      stringify(operand);
      return Type::text;
    }
    if (!name.is_any({"integer", "int", "bigint", "smallint", "real", "float", "double", "numeric", "decimal"}))
      error_ = {name.offset,
                "CAST takes INTEGER, REAL or TEXT (for other types, use bool(), string(), json() or timestamp())"};
    wrap(operand, "number");
    wrap(operand, "_number");
    return Type::number;
  }

  Type call(std::size_t first) {
    const auto& name = tokens_[first];
    const auto arguments = name.is("iif") ? sequence({condition()}) : sequence();
    const auto* format = name.is_any({"printf", "format"}) && !arguments.empty() ? constant(arguments[0]) : nullptr;
    const auto formatted = format_checks(format ? format->value : "");
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const auto check = i > 0 && i <= formatted.size() ? formatted[i - 1] : argument_check(name, i);
      if (check == "_date_input" && !(i + 1 < arguments.size() && may_name_unit(arguments[i + 1])))
        wrap(arguments[i], "_without_unit");
      wrap(arguments[i], check);
      check_constant(name, i, arguments[i]);
    }
    if (name.is_any({"coalesce", "ifnull"})) note_coalesce(since(first, Type::unknown), arguments);
    if (name.is("nullif") && arguments.size() == 2) prepare_nullif(first, arguments);
    if (name.is_any({"min", "max"}) && arguments.size() > 1) extremum(first, arguments);
    if (name.is("json_extract") && arguments.size() == 2) {
      sql_[first] = "(";
      sql_[arguments[1].first - 1] = ") -> (";
      sql_[at_ - 1] += ")";
      wrap(since(first, Type::unknown), "_extracted");
    }
    if (is_date_function(name)) wrap(since(first, Type::unknown), "_date_result");
    while (accept("filter") || accept("over"))
      if (take().is("(")) window();
    aggregate(since(first, Type::unknown), arguments);
    return Type::unknown;
  }

  /// max(a, b, c) becomes _max(_max(a, b), c).
  void extremum(std::size_t name, std::span<const Operand> arguments) {
    sql_[name].clear();
    for (const auto& argument : arguments.subspan(1))
      wrap({.first = arguments.front().first, .last = argument.last}, "_" + tokens_[name].value);
  }

  /// Of the first modifier of a date function.
  bool may_name_unit(const Operand& modifier) const {
    const auto* text = constant(modifier);
    const auto name = runtime::in_lower_case(text ? text->value : "");
    return !text || name == "unixepoch" || name == "julianday" || name == "auto";
  }

  void check_constant(const Token& name, std::size_t index, const Operand& argument) {
    const auto* function = find_function(name.value);
    const auto* text = constant(argument);
    if (text && index == 0 && name.is("strftime"))
      if (const auto checked = check_has_conversion(text->value); !checked)
        error_ = {text->offset, checked.error().message};
    if (!function || index >= function->checks.size() || !function->checks[index]) return;
    if (!text && function->needs_constants)
      error_ = {tokens_[argument.first].offset, name.value + "() takes a name in single quotes"};
    if (!text) return;
    if (const auto checked = function->checks[index](text->value); !checked)
      error_ = {text->offset, checked.error().message};
  }

  Type infix(const Operand& left) {
    const auto precedence = precedence_of(peek());
    if (precedence == Precedence::equality || precedence == Precedence::order) {
      comparison(left, precedence);
      return Type::boolean;
    }
    const auto at = at_;
    const auto& symbol = take();
    if (precedence == Precedence::collation) {
      collation();
      return Type::opaque;
    }
    const auto right = expression(precedence);
    if (symbol.is("->>")) {
      sql_[at] = "->";
      wrap(since(left.first, Type::unknown), "_extracted_text");
    }
    if (symbol.is_any({"->", "->>"})) return Type::unknown;
    if (symbol.is("||")) {
      stringify(left);
      stringify(right);
      return Type::text;
    }
    const auto type = precedence <= Precedence::logical_and ? Type::boolean : Type::number;
    require(left, type);
    require(right, type);
    if (symbol.is_any({"/", "%"})) {
      sql_[at] = ",";
      wrap(since(left.first, type), symbol.is("/") ? "_divide" : "_remainder");
    }
    return type;
  }

  void comparison(const Operand& left, Precedence precedence) {
    accept("not");
    const auto at = at_;
    const auto& symbol = take();
    if (symbol.is_any({"isnull", "notnull", "null"})) return note_null_test(left);
    if (symbol.is("in")) return membership(left);
    if (symbol.is("is"))
      for (const auto* word : {"not", "distinct", "from"}) accept(word);
    std::vector operands{left, expression(precedence)};
    if (symbol.is_any({"like", "glob", "regexp"})) {
      check_constant(symbol, 0, operands[1]);
      for (const auto& operand : operands) {
        if (symbol.is("regexp") || operand.type == Type::boolean) stringify(operand);
        else wrap(operand, "_without_nul");
      }
      if (accept("escape")) expression(precedence);
      return;
    }
    if (symbol.is("between") && accept("and")) operands.push_back(expression(precedence));
    if (prepare_operator(operands)) return;
    // The types are known only at run time, so one function sees all operands.
    const bool is_negated =
        tokens_[at - 1].is("not") || (symbol.is("is") && (operands[1].first - at == 2 || operands[1].first - at == 3));
    for (std::size_t i = 1; i < operands.size(); ++i) {
      for (auto between = operands[i - 1].last + 1; between < operands[i].first; ++between) sql_[between].clear();
      sql_[operands[i].first - 1] = ",";
    }
    const auto* function =
        symbol.is("between")              ? "_outside"
        : symbol.is("is")                 ? "_distinct"
        : precedence == Precedence::order ? "_order"
                                          : "_difference";
    wrap(since(left.first, Type::number), function);
    sql_[operands.back().last] += (symbol.kind == Token::Kind::symbol ? symbol.value : is_negated ? "!=" : "=") + " 0";
  }

  void membership(const Operand& left) {
    const bool names_table = !accept("(");
    if (names_table || starts_query()) {
      if (names_table) take();
      else query();
      pack(left);
      return;
    }
    auto items = sequence();
    if (items.size() == 1 && is_subquery(items.front())) {  // SQLite takes IN ((SELECT …)) for IN (SELECT …)
      pack(left);
      pack(items.front());
      return;
    }
    items.insert(items.begin(), left);
    prepare_matches(items, Mixture::allowed);
  }

  Rewritten result_;
  std::optional<SyntaxError> error_;
};

}  // namespace

Parsed<Rewritten> rewrite(std::span<const Token> tokens, Use use) { return Rewriter(tokens).run(use); }

}  // namespace flexi::expressions
