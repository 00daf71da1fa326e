// SPDX-License-Identifier: Apache-2.0
#pragma once

// RESP2. Source: Redis serialization protocol specification

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::connectors::redis {

struct Token {
  enum class Type { string, integer, error, nil, array };

  Type type = Type::nil;
  std::string_view text{};   ///< of a string, integer or error
  std::size_t elements = 0;  ///< of an array
};

/// A value in prefix order: the elements of an array follow it.
using Tokens = std::vector<Token>;

enum class Parse { complete, incomplete, invalid };
/// `header` stops after the first token, so that a long array can be read element by element.
enum class Extent { value, header };

/// Replaces `tokens` with views of the first value of `input`. Advances `input` only if the value is complete.
Parse parse_reply(std::string_view& input, Extent extent, Tokens& tokens);

/// A command is its number of words, followed by the words.
void append_word_count(std::string& out, std::size_t words);
void append_word(std::string& out, std::string_view word);

}  // namespace flexi::connectors::redis
