// SPDX-License-Identifier: Apache-2.0
#include "stores/mongo/log_query.hpp"

#include <gtest/gtest.h>

#include <regex>

#include "core/timestamp.hpp"

namespace flexi::stores::mongo {
namespace {

TEST(Cursor, IsReadBack) {
  for (LogPosition position : {LogPosition{true, 1'700'000'000'123, 456, ObjectId::generate()}, LogPosition{true, -5, 0, ObjectId{}},
                               LogPosition{true, 1, -1, ObjectId::generate()}, LogPosition{false, 0, -1, ObjectId::generate()}, LogPosition{true, 1, 2, ObjectId::generate(), true}}) {
    const auto read = from_cursor(to_cursor(position)).value();
    EXPECT_EQ(read.dated, position.dated);
    EXPECT_EQ(read.milliseconds, position.milliseconds);
    EXPECT_EQ(read.micros, position.micros);
    EXPECT_EQ(read.id, position.id);
    EXPECT_EQ(read.whole_words, position.whole_words);
  }
}

TEST(Cursor, OfNobodyIsRefused) {
  const auto good = to_cursor({true, 1, 2, ObjectId::generate()});
  for (auto wrong : {std::string(), std::string("x"), good.substr(1), good + "0", "u" + good.substr(1), "d" + std::string(44, 'g'), "d" + std::string(16, '0') + "03e8" + std::string(24, '0')})
    EXPECT_EQ(from_cursor(wrong).error().kind, core::ErrorKind::invalid_argument) << wrong;
}

/// By ECMAScript's engine, in ASCII: of each letter's class only the letter itself.
bool finds(const std::string& q, const std::string& text) {
  const auto words = read_words(q).value();
  for (auto pattern : words.patterns) {
    const auto replace = [&](std::string_view what, std::string_view with) {
      for (std::size_t at; (at = pattern.find(what)) != std::string::npos;) pattern.replace(at, what.size(), with);
    };
    replace("[\u0300-\u036f]*", "");
    replace("\\p{L}\\p{M}\\p{N}", "a-zA-Z0-9");
    std::erase_if(pattern, [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
    if (!std::regex_search(text, std::regex(pattern, std::regex::icase))) return false;
  }
  return true;
}

TEST(Words, StandAnywhereInAnyOrderAndCase) {
  EXPECT_TRUE(finds("entry NUMBER5", "An Entry, number5."));
  EXPECT_TRUE(finds("number5 entry", "entry number5"));
  EXPECT_TRUE(finds("ntr", "entry"));
  EXPECT_FALSE(finds("entri", "entry"));
  EXPECT_TRUE(finds("entr*", "entry"));
  EXPECT_FALSE(finds("try*", "entry"));
  EXPECT_TRUE(finds("order_17", "order 17"));
  EXPECT_FALSE(finds("order_17", "17 order"));
  EXPECT_FALSE(finds("order_1", "order 17"));
  EXPECT_TRUE(finds("a.c", "a c"));
  EXPECT_FALSE(finds("a.c", "abc")) << "nothing of a word is syntax";
  for (auto q : {"(", "[", "\\", "^$", "{1}", "|", "*", "+?"}) {
    EXPECT_FALSE(finds(q, "a")) << q;
    EXPECT_TRUE(finds(q, std::string("x") + q + "x")) << q;
  }
}

TEST(Words, LeaveOutAccents) {
  const auto pattern = read_words("Málaga").value().patterns.front();
  EXPECT_EQ(pattern, read_words("malaga").value().patterns.front());
  EXPECT_NE(pattern.find("á"), std::string::npos);
}

TEST(Words, ThatNoEntryHolds) {
  EXPECT_TRUE(read_words("\xff").value().nothing) << "no entry holds what is not UTF-8";
  EXPECT_FALSE(read_words("").value().nothing);
  EXPECT_FALSE(read_words("\xe6\x9d\x8e").value().nothing);
}

TEST(Words, AreNotWithoutEnd) {
  std::string q;
  for (int i = 0; i < 64; ++i) q += "w ";
  EXPECT_TRUE(read_words(q));
  EXPECT_EQ(read_words(q + "w").error().kind, core::ErrorKind::invalid_argument);
  EXPECT_LT(read_words(std::string(1024, 'a')).value().patterns.front().size(), 32'000u) << "MongoDB takes no longer one";
}

TEST(Exact, AsksForMicrosecondsOnlyWhereThereAreSome) {
  EXPECT_FALSE(make_exact({}));
  EXPECT_FALSE(make_exact({.least = 5'000}));
  EXPECT_EQ(make_exact({.least = 5'001})->json(),
            R"({ "$and" : [ { "$or" : [ { "created_at" : { "$gt" : { "$date" : "1970-01-01T00:00:00.005Z" } } }, { "created_us" : { "$gte" : 1 } } ] } ] })");
  EXPECT_EQ(make_exact({.end = 5'000})->json(), R"({ "$and" : [ { "$or" : [ { "created_at" : { "$lt" : { "$date" : "1970-01-01T00:00:00.005Z" } } } ] } ] })");
}

TEST(Filter, AsksTheTextIndexForWholeWordsOnly) {
  const auto filter = [](const std::string& q, Match match) {
    core::LogQuery query;
    query.q = q;
    return make_filter(query, read_words(q).value(), {}, std::nullopt, true, match).json();
  };
  EXPECT_EQ(filter("order 17", Match::terms).find("$text"), std::string::npos);
  EXPECT_NE(filter("order 17", Match::whole_words).find(R"("$text" : { "$search" : "order" })"), std::string::npos) << filter("order 17", Match::whole_words);
  EXPECT_EQ(filter("ord*", Match::whole_words).find("$text"), std::string::npos);
  EXPECT_NE(filter("order", Match::whole_words).find("$regularExpression"), std::string::npos) << "$text alone finds more";
}

TEST(Filter, ListsTheTokensThatTheTextIndexMayHave) {
  using Searches = std::vector<std::string>;
  const auto searches = [](const std::string& q) { return read_words(q).value().text_searches; };
  EXPECT_EQ(searches("17 order"), (Searches{"order", "17"}));
  EXPECT_EQ(searches("error_code"), (Searches{"error error_code", "code error_code"}));
  EXPECT_EQ(searches("-user_id=7"), (Searches{"user user_id user_id_7", "id user_id user_id_7", "7 user_id_7"}));
  EXPECT_EQ(searches("Stra\u00dfe"), (Searches{"strasse stra\u00dfe"}));
  EXPECT_EQ(searches("Ma\u00dfstab"), (Searches{"massstab mas\u00dftab ma\u00dfstab"}));
}

TEST(Filter, TakesATextForWhatItIs) {
  core::LogQuery query;
  query.name = R"({"$gt":""})";
  const auto filter = make_filter(query, {}, {}, std::nullopt, true, Match::terms);
  EXPECT_EQ(Fields(filter.get()).text("name"), query.name);
}

}  // namespace
}  // namespace flexi::stores::mongo
