// SPDX-License-Identifier: Apache-2.0
// The scanner is judged by Boost.JSON, by a regular expression, and by a generator that knows where it put each token.
#include "runtime/text/json_scanner.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <initializer_list>
#include <random>
#include <regex>
#include <utility>
#include <vector>

namespace flexi::runtime {

namespace {

constexpr unsigned kGeneratedDocuments = 2000;

/// A random array, and the facts about its text.
class GeneratedJson {
 public:
  explicit GeneratedJson(unsigned seed) : random_(seed) {
    add_space();
    add_container(false, 0);
  }

  std::string text, compact;
  std::vector<std::string> numbers;
  std::vector<std::pair<std::size_t, std::string>> pieces;  ///< the position and text of each value, name and separator

 private:
  std::string pick(std::initializer_list<const char*> choices) { return choices.begin()[random_() % choices.size()]; }
  void add_space() { text += pick({"", "", " ", "\t", "\r\n  "}); }

  void add_token(const std::string& token) {
    pieces.emplace_back(text.size(), token);
    text += token;
    compact += token;
  }

  void add_string() {
    std::string literal = "\"";
    for (auto count = random_() % 12; count > 0; --count)
      literal += pick({"a",       " ",       "-1",      "{",       "}",
                       "[",       "]",       ",",       ":",       "é",
                       "u0041",   "\\\"",    "\\\\",    "\\/",     "\\b",
                       "\\f",     "\\n",     "\\r",     "\\t",     "😀",
                       "\\u0000", "\\u0022", "\\u005C", "\\ufeff", "\\ud83d\\uDE00"});
    add_token(literal + '"');
  }

  void add_number() {
    auto& number = numbers.emplace_back(pick({"0", "-0", "7", "-120", "123456789012345678901234567890"}));
    number += pick({"", "", ".0", ".250"});
    number += pick({"", "", "e5", "E+07", "e-12"});
    add_token(number);
  }

  void add_value(int depth) {
    switch (random_() % (depth < 4 ? 5 : 3)) {
      case 0: return add_string();
      case 1: return add_number();
      case 2: return add_token(pick({"true", "false", "null"}));
      default: return add_container(random_() % 2 == 0, depth + 1);
    }
  }

  void add_container(bool is_object, int depth) {
    const auto start = text.size();
    text += is_object ? '{' : '[';
    compact += text.back();
    for (auto count = random_() % 5; count > 0; --count) {
      if (is_object) {
        add_space();
        add_string();
        add_space();
        add_token(":");
      }
      add_space();
      add_value(depth);
      add_space();
      if (count > 1) add_token(",");
    }
    add_space();
    add_token(is_object ? "}" : "]");
    pieces.emplace_back(start, text.substr(start));
  }

  std::mt19937 random_;
};

TEST(JsonScanner, FindsEveryValueAndNumber) {
  for (unsigned seed = 0; seed < kGeneratedDocuments; ++seed) {
    const GeneratedJson json(seed);
    for (const auto& [at, piece] : json.pieces) ASSERT_EQ(json_value_at(json.text, at), piece) << json.text;
    std::size_t at = 0;
    for (const auto& number : json.numbers) ASSERT_EQ(next_json_number(json.text, at), number) << json.text;
    ASSERT_EQ(next_json_number(json.text, at), "") << json.text;
  }
}

TEST(JsonScanner, RemovesOnlyTheWhitespaceBetweenTokens) {
  for (unsigned seed = 0; seed < kGeneratedDocuments; ++seed) {
    const GeneratedJson json(seed);
    std::string out = " ";
    append_without_whitespace(out, json.text);
    ASSERT_EQ(out, " " + json.compact);
    ASSERT_TRUE(boost::json::parse(out) == boost::json::parse(json.text)) << json.text;
    ASSERT_EQ(without_trailing_space(json.text + " \t\r\n"), json.text);
  }
}

TEST(JsonScanner, UnescapesLikeBoostJson) {
  for (unsigned seed = 0; seed < kGeneratedDocuments; ++seed) {
    const GeneratedJson json(seed);
    for (const auto& [at, piece] : json.pieces) {
      if (!piece.starts_with('"')) continue;
      std::string out;
      append_unescaped(out, piece.substr(1, piece.size() - 2));
      ASSERT_EQ(out, std::string_view(boost::json::parse(piece).as_string())) << piece;
    }
  }
}

TEST(JsonScanner, FramesDoNotDependOnHowBytesArrive) {
  JsonFrames frames;
  for (unsigned seed = 0; seed < kGeneratedDocuments; ++seed) {
    const auto text = GeneratedJson(seed).text;
    for (std::size_t size = 0; size < text.size(); size += 1 + seed % 5)
      ASSERT_EQ(frames.measure({text.data(), size}), 0) << text;
    ASSERT_EQ(frames.measure(text + text), text.size()) << text;
  }
  for (const auto* stray : {" x{}", " \"a\"", " }{"}) EXPECT_EQ(frames.measure(stray), 2);
}

TEST(JsonScanner, NumbersFollowTheGrammar) {
  const std::regex grammar(R"(-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?)");
  std::vector<std::string> texts{""};
  for (std::size_t i = 0; texts[i].size() < 5; ++i) {
    for (const char c : std::string_view("09-+.eEx")) {
      const auto& text = texts.emplace_back(texts[i] + c);
      ASSERT_EQ(json_number_size(text) == text.size(), std::regex_match(text, grammar)) << text;
    }
  }
}

std::string random_object(std::mt19937& random, int depth) {
  constexpr std::array kTexts{R"("a")",       R"("\u0061")", R"("A")", R"("")",      R"("}")",
                              R"("{\"a\":")", R"("\\")",     R"("é")", R"("\u00e9")"};
  std::string members;
  for (auto count = random() % 4; count > 0; --count) {
    members.append(members.empty() ? "" : ",").append(kTexts[random() % kTexts.size()]).append(" :[");
    members.append(depth > 0 && random() % 2 == 0 ? random_object(random, depth - 1) : kTexts[random() % kTexts.size()])
        .append("]");
  }
  return "{" + members + "}";
}

TEST(JsonScanner, FindsARepeatedNameIfAParserDropsAMember) {
  for (unsigned seed = 0; seed < kGeneratedDocuments; ++seed) {
    std::mt19937 random(seed);
    const auto text = random_object(random, 3), kept = boost::json::serialize(boost::json::parse(text));
    ASSERT_EQ(has_repeated_name(text), std::ranges::count(kept, '[') < std::ranges::count(text, '[')) << text;
  }
}

}  // namespace

}  // namespace flexi::runtime
