// SPDX-License-Identifier: Apache-2.0
#include "expressions/mask_calls.hpp"

#include <algorithm>
#include <vector>

#include "expressions/functions.hpp"
#include "expressions/lexer.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::expressions {

namespace {

struct WrittenCall {
  std::string name;
  std::size_t begin = 0, closing = 0;  ///< the offsets of its name and of its last parenthesis
  int arguments = 0;
  bool has_placeholder = false;

  bool is_fake() const { return name.starts_with("fake_") && find_function(name); }
  bool uses_key() const { return is_fake() || (name == "hmac_sha256" && arguments <= 1); }
};

/// In the order in which they end. Parentheses that only group are calls of whatever precedes them.
std::vector<WrittenCall> written_calls(std::string_view text) {
  std::vector<WrittenCall> open, closed;
  const auto tokens = tokenize(text);
  if (!tokens) return closed;
  const Token* previous = &tokens.value().front();
  for (const auto& token : tokens.value()) {
    if (!open.empty() && token.is(")")) {
      closed.push_back(open.back());
      closed.back().closing = token.offset;
      open.pop_back();
    } else if (!open.empty() && (previous->is("(") || token.is(","))) {
      ++open.back().arguments;
    }
    if (token.is("(")) open.push_back({.name = runtime::in_lower_case(previous->value), .begin = previous->offset});
    if (token.kind == Token::Kind::string && token.value.contains("${"))
      for (auto& call : open) call.has_placeholder = true;
    previous = &token;
  }
  return closed;
}

}  // namespace

bool uses_mask_key(std::string_view text) { return std::ranges::any_of(written_calls(text), &WrittenCall::uses_key); }

bool calls_mask(std::string_view text) {
  return std::ranges::any_of(written_calls(text), [](const auto& call) {
    return call.uses_key() || call.name == "masked";
  });
}

bool is_repeating_fake(std::string_view expression) {
  const auto calls = written_calls(expression);
  if (calls.empty()) return false;
  const auto& call = calls.back();
  const bool is_distinct = call.name == "fake_email" || call.name == "fake_phone" || call.name == "fake_token";
  return call.is_fake() && !is_distinct && call.begin == 0 && call.closing + 1 == expression.size();
}

std::string with_masked_field(std::string_view expression, std::string_view field) {
  std::string completed(expression);
  for (const auto& call : written_calls(expression)) {
    const auto inserted = completed.size() - expression.size();
    if (call.uses_key() && call.arguments == 0) completed.insert(call.closing + inserted, field);
  }
  return completed;
}

void report_unexpanded_key(std::string_view text, const core::Diagnostics& diagnostics) {
  for (const auto& call : written_calls(text)) {
    const bool is_hash = call.name == "hmac_sha256" || call.name == "md5" || call.name.starts_with("sha");
    if (is_hash && call.has_placeholder)
      diagnostics.report("mask-key-literal"_code,
                         call.name + "() uses '${…}' as it is written, and reads no variable, so that key is no secret",
                         "set FLEXI_MASK_KEY, and call hmac_sha256() without a key");
  }
}

}  // namespace flexi::expressions
