// SPDX-License-Identifier: Apache-2.0
#include "expressions/lexer.hpp"

#include <charconv>

#include "expressions/json_parser.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::expressions {

namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}

class Lexer {
 public:
  explicit Lexer(std::string_view text) : text_(text) {}

  Parsed<Token> next() {
    skip_blanks();
    Token token{.offset = at_};
    if (at_ == text_.size()) return token;
    FLEXI_TRY(token.kind, read(token));
    token.text = text_.substr(token.offset, at_ - token.offset);
    if (token.kind == Token::Kind::field) token.path.text = token.text;
    if (token.kind == Token::Kind::word || token.kind == Token::Kind::symbol)
      token.value = runtime::in_lower_case(token.text);
    return token;
  }

 private:
  char peek(std::size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }

  bool accept(std::string_view prefix) {
    if (!text_.substr(at_).starts_with(prefix)) return false;
    at_ += prefix.size();
    return true;
  }

  void skip_past(std::string_view end) {
    while (at_ < text_.size() && !accept(end)) ++at_;
  }

  void skip_blanks() {
    for (;;) {
      at_ = std::min(text_.find_first_not_of(" \t\r\n\f", at_), text_.size());
      if (accept("--")) skip_past("\n");
      else if (accept("/*")) skip_past("*/");
      else return;
    }
  }

  std::string_view read_word() {
    const auto begin = at_;
    while (is_letter(peek()) || is_digit(peek())) ++at_;
    return text_.substr(begin, at_ - begin);
  }

  /// A doubled quote stands for itself.
  Parsed<std::string> read_quoted() {
    const auto begin = at_++;
    const char quote = text_[begin] == '[' ? ']' : text_[begin];
    for (std::string value; at_ < text_.size();) {
      const char c = text_[at_++];
      if (c == quote && !accept({&quote, 1})) return value;
      value += c;
    }
    return SyntaxError{begin, std::string("the closing ") + quote + " is missing"};
  }

  Parsed<Token::Kind> read(Token& token) {
    const char c = peek();
    if (c == '$' && !is_letter(peek(1)) && !is_digit(peek(1))) {
      FLEXI_TRY(read_path(token.path));
      return Token::Kind::field;
    }
    const bool is_blob = peek(1) == '\'' && (accept("x") || accept("X"));
    if (is_blob || c == '\'' || c == '"' || c == '`' || c == '[') {
      FLEXI_TRY(token.value, read_quoted());
      return is_blob ? Token::Kind::blob : c == '\'' ? Token::Kind::string : Token::Kind::quoted_name;
    }
    if (is_digit(c) || (c == '.' && is_digit(peek(1)))) {
      read_number();
      return Token::Kind::number;
    }
    if (!read_word().empty()) return Token::Kind::word;
    for (const auto* symbol : {"->>", "->", "||", "<<", ">>", "<=", ">=", "<>", "==", "!="})
      if (accept(symbol)) return Token::Kind::symbol;
    ++at_;
    return Token::Kind::symbol;
  }

  void read_number() {
    const bool is_hexadecimal = accept("0x") || accept("0X");
    read_word();
    if (accept(".")) read_word();
    if (!is_hexadecimal && (text_[at_ - 1] | 0x20) == 'e' && (accept("+") || accept("-"))) read_word();
  }

  Parsed<void> read_path(Path& path) {
    for (++at_; accept(".") || accept("[");) {
      if (path.segments.size() == kMaxDepth) return SyntaxError{at_, "this field is nested too deeply"};
      FLEXI_TRY(auto segment, text_[at_ - 1] == '.' ? read_name() : read_subscript());
      path.segments.push_back(std::move(segment));
    }
    return core::ok();
  }

  Parsed<Path::Segment> read_name() {
    if (peek() == '"' || peek() == '\'') {
      FLEXI_TRY(auto name, read_quoted());
      return Path::Segment::named(std::move(name));
    }
    const auto name = read_word();
    if (name.empty())
      return SyntaxError{at_, R"(expected a field's name (quote one that has other characters: $."@timestamp"))"};
    // `$.content-type` would subtract the column `type`.
    if (peek() == '-' && is_letter(peek(1)))
      return SyntaxError{at_, R"(quote a name that has a hyphen, as in $."user-agent", or put spaces around a minus)"};
    return Path::Segment::named(std::string(name));
  }

  Parsed<Path::Segment> read_subscript() {
    const auto begin = at_;
    if (peek() == '"' || peek() == '\'') {
      FLEXI_TRY(auto segment, read_name());
      if (accept("]")) return segment;
    } else {
      if (peek(1) == '-') accept("#");  // SQLite's spelling
      std::int32_t index = 0;
      const auto [end, error] = std::from_chars(text_.data() + at_, text_.data() + text_.size(), index);
      at_ = end - text_.data();
      if (error == std::errc() && accept("]")) return Path::Segment{.index = index};
    }
    return SyntaxError{begin, "expected an index, such as [0] or [-1] (to process every element, use the step split)"};
  }

  const std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

Parsed<std::vector<Token>> tokenize(std::string_view text) {
  if (const auto nul = text.find('\0'); nul != text.npos)
    return SyntaxError{nul, "a NUL character is not allowed (write char(0))"};
  std::vector<Token> tokens;
  for (Lexer lexer(text); tokens.empty() || tokens.back().kind != Token::Kind::end;) {
    FLEXI_TRY(auto token, lexer.next());
    tokens.push_back(std::move(token));
  }
  return tokens;
}

std::size_t column_at(std::string_view text, std::size_t offset) {
  return 1 + std::ranges::count_if(text.substr(0, offset), [](char c) {
           return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
         });
}

}  // namespace flexi::expressions
