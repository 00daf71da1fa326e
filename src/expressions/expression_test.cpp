// SPDX-License-Identifier: Apache-2.0
#include "expressions/expression.hpp"

#include <gmock/gmock.h>
#include <sqlite3.h>

#include <cstdlib>
#include <random>
#include <thread>

#include "core/timestamp.hpp"
#include "expressions/functions.hpp"
#include "expressions/json_parser.hpp"
#include "runtime/text/json.hpp"

namespace flexi::expressions {
namespace {

using testing::HasSubstr;
using testing::StartsWith;
using Cases = std::initializer_list<std::pair<const char*, const char*>>;

constexpr std::string_view kOrder =
    R"({"id": 12345678901234567890123, "next": 12345678901234567890124, "total": 120.50, "paid": true, "note": "n/a", "none": null,
  "stra\u00dfe": "x", "log.level": 3, "to": {"land": "DE", "gr\u00fcn": 1}, "lines": [{"n": 1}, {"n": 2}]})";

std::string result_of(std::string_view text, const core::Entry& entry) {
  const auto expression = Expression::compile(text, Use::value);
  if (!expression)
    return "refused at " + std::to_string(column_at(text, expression.error().offset)) + ": " +
           expression.error().message;
  Arena arena;
  Document document(entry, "orders", arena);
  const auto value = expression.value()->evaluate(document);
  if (!value) return "error: " + value.error().message;
  std::string json;
  return append_json(json, value.value()) ? json : "error: not JSON";
}

std::string value_of(std::string_view text) { return result_of(text, {.record = {.value = kOrder}}); }

/// The JSON that SQLite itself gives.
std::string sqlite_result_of(const std::string& text, const core::Entry& entry) {
  sqlite3* db = nullptr;
  sqlite3_stmt* statement = nullptr;
  sqlite3_open(":memory:", &db);
  const auto sql = "SELECT json_quote((" + text + ")) FROM (SELECT ?1 AS payload, 'orders' AS action)";
  sqlite3_prepare_v2(db, sql.c_str(), -1, &statement, nullptr);
  const auto payload = entry.record.value_bytes();
  sqlite3_bind_text64(statement, 1, payload.data(), payload.size(), SQLITE_STATIC, SQLITE_UTF8);
  std::string result = sqlite3_step(statement) == SQLITE_ROW
                           ? reinterpret_cast<const char*>(sqlite3_column_text(statement, 0))
                           : sqlite3_errmsg(db);
  sqlite3_finalize(statement);
  sqlite3_close(db);
  return result;
}

TEST(Expression, ReadsAMessage) {
  EXPECT_EQ(value_of("payload ->> '$.total' > 100 AND payload ->> '$.to.land' = 'DE'"), "true");
  EXPECT_EQ(value_of("key"), "null");
  EXPECT_EQ(value_of("payload -> '$.id' -- its id"), "12345678901234567890123");
  EXPECT_EQ(
      value_of("json_object('order', payload -> '$.id', 'sum', payload -> '$.total', 'land', payload ->> '$.to.land')"),
      R"({"order":12345678901234567890123,"sum":120.50,"land":"DE"})");
  EXPECT_EQ(value_of("(SELECT sum(value ->> '$.n') FROM json_each(payload, '$.lines'))"), "3");
}

TEST(Expression, ShowsTheSpellingOfAFieldThatItRefuses) {
  const core::Entry row{.record = {.value = R"({"total":"80"})"}, .is_csv_row = true};
  for (const auto* text :
       {"payload->>'total' > 100", "100 < (payload ->> '$.total')", "json_extract(payload, '$.total') * 2"})
    EXPECT_THAT(result_of(text, row), HasSubstr("not a number (write $.total)")) << text;
  EXPECT_EQ(result_of("$.total > 100", row), "false");
  EXPECT_THAT(result_of("\"total\" > 100", row), HasSubstr("a field is written $.total"));
}

TEST(Expression, SeesAndDoesNothingElse) {
  for (auto* text : {"1)); SELECT ((1", "(SELECT count(*) FROM sqlite_master)", "load_extension('x')", "readfile('x')",
                     "payload +", "nothing", "1)) FROM (SELECT 1); DROP TABLE a; --",
                     "(WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n)"})
    EXPECT_THAT(value_of(text), StartsWith("refused")) << text;
}

TEST(Expression, SaysWhatItCantRead) {
  EXPECT_EQ(result_of("payload -> '$.a'", {.record = {.value = "{\"a\""}}), "error: malformed JSON");
}

TEST(Expression, RunsOnManyThreads) {
  const auto expression = Expression::compile("$.n + 1", Use::value).value();
  std::vector<std::jthread> threads;
  for (int n = 0; n < 8; ++n)
    threads.emplace_back([&expression, n] {
      const auto json = "{\"n\":" + std::to_string(n) + "}";
      const core::Entry entry{.record = {.value = json}};
      Arena arena;
      Document document(entry, "orders", arena);
      for (int i = 0; i < 200; ++i) EXPECT_EQ(expression->evaluate(document).value().to_integer(), n + 1);
    });
}

TEST(Expression, FindsNamesThatAreWrittenWithEscapes) {
  for (auto* text : {"$.straße", "payload ->> '$.straße'", "payload ->> 'straße'", R"(payload ->> '$."stra\u00dfe"')"})
    EXPECT_EQ(value_of(text), "\"x\"") << text;
  EXPECT_EQ(value_of("$.to ->> 'grün'"), "1");
  EXPECT_EQ(result_of("json_remove(payload, '$.password')",
                      {.record = {.value = R"({"a":"\":","\u0070assword":1,"\u00fc":2})"}}),
            R"({"a":"\":","\u00fc":2})");
}

TEST(Expression, KeepsWhatItDoesNotCompute) {
  for (const auto& [text, expected] :
       Cases{{"coalesce($.none, $.missing, $.total)", "120.50"},
             {"CASE WHEN $.paid THEN $.id END", "12345678901234567890123"},
             {"iif($.total > 1, $.paid, 0)", "true"},
             {"coalesce($.none, false)", "false"},
             {"max($.total, 1)", "120.50"},
             {"json_object('a', $.total, 'b', $.paid, 'c', $.lines[-1], 'd', 0.1 + 0.2, 'e', 1 < 2)",
              R"({"a":120.50,"b":true,"c":{"n":2},"d":0.30000000000000004,"e":true})"},
             {"$.total || '/' || $.paid || '/' || $.id", R"("120.50/true/12345678901234567890123")"},
             {"printf('%s %.1f', $.total, $.total)", R"("120.50 120.5")"},
             {"min(200, $.total, $.id)", "120.50"},
             {"$.total % 7", "1.5"},
             {"floor(1700000000999999999 / 1000000000)", "1700000000"},
             {"$.total * 1", "120.5"},
             {"$.paid + 1", "2"},
             {"CAST($.paid AS INTEGER)", "1"},
             {"CAST($.total AS INTEGER)", "120"},
             {"$.\"log.level\" / 2", "1.5"},
             {"$.id = $.next", "false"},
             {"$.id < $.next", "true"},
             {"$.none IS $.missing", "true"},
             {"$.total NOT BETWEEN $.lines[0].n AND $.lines[1].n", "true"},
             {"string($.lines[0])", R"("{\"n\":1}")"},
             {"$.to.land = 'de' COLLATE NOCASE", "true"},
             {"(SELECT sum(value ->> 'n') FILTER (WHERE key > 0) FROM json_each($.lines))", "2"},
             {"EXISTS (SELECT 1 FROM json_each($.lines) AS line WHERE line.value ->> 'n' = 2)", "true"},
             {"from_epoch(-0.25)", R"("1969-12-31T23:59:59.75Z")"},
             {"timestamp('9999-12-31T23:59:59.123456789+01:00')", R"("9999-12-31T22:59:59.123456789Z")"},
             {"lower('')", R"("")"}})
    EXPECT_EQ(value_of(text), expected) << text;
}

TEST(Expression, ConvertsNothingSilently) {
  for (auto* text :
       {"$.note > 100",
        "100 < $.note",
        "$.note = $.total",
        "$.total = '120.50'",
        "$.note IN (1, 2)",
        "$.note BETWEEN 1 AND 2",
        "$.note * 2",
        "-$.note",
        "CASE $.note WHEN 1 THEN 2 END",
        "CAST($.note AS INTEGER)",
        "round($.note)",
        "lower($.note) > 1",
        "NOT $.note",
        "$.paid = 'true'",
        "$.id + 1",
        "$.total / 0",
        "9223372036854775807 + 1",
        "round(10000000001922601)",
        "try_number('1,5')",
        "$.total % 0",
        "max($.note, $.total)",
        "length($.lines)",
        "date($.note)",
        "printf('%d', $.missing)",
        "number('1,234')",
        "integer($.total)",
        "bool(2)",
        "1e308 * 10",
        "timestamp('2026-01-01 10:00')",
        "timestamp('2026-10-25 02:30', 'Europe/Berlin')",
        "timestamp('2026-02-30T00:00:00Z')",
        "parse_time('24.12.26', '%d.%m.%Y', 'UTC')",
        "from_epoch(1700000000000)",
        "base64_decode('/w==')",
        "url_decode('100%')"})
    EXPECT_THAT(value_of(text), StartsWith("error: ")) << text;
}

TEST(Expression, RefusesTimeFormatsThatGiveAWrongTime) {
  for (const auto& [format, remedy] :
       Cases{{"%F %H:%M %p", "%I"},
             {"%F %T %p", "%I"},
             {"%p %F %k", "%I"},
             {"%F %I:%M", "needs %p"},
             {"%F %l:%M", "needs %p"},
             {"%Y-%M-%d", "no month"},
             {"%F %H:%m", "month twice"},
             {"%d %b %Y %H:%m", "month twice"},
             {"%Y-%M-%d %R", "minute twice"},
             {"%F %H:%S", "no minute"},
             {"%F %H:%M:%s", "are %S"},
             {"%s.%E*f", "from_epoch"},
             {"%C%y-%m-%d", "%C"},
             {"%Y %OW", "%W"},
             {"%Y-%m %a", "no day"},
             {"%%Y %m-%d", "no year"}}) {
    const auto call = std::string("parse_time('1', '") + format + "'";
    EXPECT_THAT(value_of(call + ")"), testing::AllOf(StartsWith("refused"), HasSubstr(remedy))) << format;
    EXPECT_THAT(value_of(call + " || '')"), HasSubstr(remedy)) << format;
  }
}

TEST(Expression, ParsesBothClocks) {
  for (const auto& [arguments, time] :
       Cases{{"'2026-03-01 1:05 PM', '%F %I:%M %p'", "13:05"},
             {"'2026-03-01 12:05 am', '%F %l:%M %p'", "00:05"},
             {"'PM 12:05 03/01/26', '%p %I:%M %D'", "12:05"},
             {"'2026-03-01 01:05:00 PM', '%F %r'", "13:05"},
             {"'Sun, 1 Mar 2026 13:05:00', '%a, %e %b %Y %T'", "13:05"},
             {"'2026-03-01 13 %p', '%F %H %%p'", "13:00"},
             {"'20260301', '%Y%m%d'", "00:00"},
             {"'20260301130500', '%Y%m%d%H%M%S'", "13:05"},
             {"'%Y03 2026', '%%Y%m %Y'", "00:00"},
             {"'2026-03', '%Y-%m'", "00:00"},
             {"'1772323200', '%s'", "00:00"}})
    EXPECT_EQ(value_of(std::string("parse_time(") + arguments + ", 'UTC')"),
              std::string("\"2026-03-01T") + time + ":00Z\"")
        << arguments;
}

TEST(Expression, ExtractsJsonWithItsType) {
  for (const auto& [text, expected] :
       Cases{{"payload ->> 'paid'", "true"},
             {"payload ->> 'paid' = 1 AND payload ->> 'paid' = true", "true"},
             {"payload ->> 'id'", "12345678901234567890123"},
             {"payload ->> 'none' IS NULL", "true"},
             {"payload ->> 'lines' ->> 0", R"("{\"n\":1}")"},
             {"'/' || json_extract(payload, '$.' || 'paid') || (payload ->> 'total')", R"("/true120.50")"},
             {"json_extract($.lines, '$[0]')", R"({"n":1})"},
             {"json_extract(payload, '$.paid', '$.total')", "[true,120.50]"},
             {R"('["a\u0000b"]' ->> 0)", R"("a\u0000b")"},
             {"(SELECT value FROM json_each(payload) WHERE key = 'paid')", "true"},
             {R"((SELECT json_group_array(value) FROM json_each('[true,1,null,"\\u0000",[false]]')))",
              R"([true,1,null,"\\u0000",[false]])"},
             {"(SELECT group_concat(b.atom) FROM json_each('[[true,0],[false]]') a, json_tree(a.value) b)",
              R"("true,0,false")"},
             {"(SELECT group_concat(value) FROM (SELECT value FROM json_each('[2,1]') ORDER BY value))", R"("1,2")"}})
    EXPECT_EQ(value_of(text), expected) << text;
  EXPECT_EQ(value_of("(SELECT value FROM json_each(payload) WHERE key = 'id')"), "12345678901234567890123");
}

TEST(Expression, SubqueriesKeepTypesAndDigits) {
  const std::string sorted =
      R"([null,false,0.10000000000000000001,true,9,19.90,12345678901234567890123,12345678901234567890124,"7",[1.0],{"a":true}])";
  const auto json = R"({"all":)" + sorted + "}";
  for (const std::string rows :
       {"SELECT value FROM json_each($.all)",
        "SELECT * FROM (SELECT * FROM json_each($.all) ORDER BY key DESC LIMIT 99) ORDER BY value",
        "SELECT value FROM json_each($.all) GROUP BY 1",
        "SELECT DISTINCT coalesce(value, null) AS value FROM json_each($.all) ORDER BY 1 COLLATE NOCASE",
        "SELECT value FROM json_each($.all) UNION SELECT value FROM json_each($.all) ORDER BY value",
        "WITH t(v) AS MATERIALIZED (SELECT value FROM json_each($.all)) SELECT v value FROM t",
        "SELECT max(value) AS value FROM json_each($.all) GROUP BY key",
        "SELECT last_value(value) OVER (ORDER BY key) AS value FROM json_each($.all)"})
    EXPECT_EQ(result_of("(SELECT json_group_array(value) FROM (" + rows + "))", {.record = {.value = json}}), sorted)
        << rows;
  for (const auto& [text, expected] :
       Cases{{"(SELECT value FROM json_each($.lines) ORDER BY value ->> 'n' DESC)", R"({"n":2})"},
             {"SELECT $.paid UNION SELECT $.total ORDER BY 1", "true"},
             {"(SELECT json_group_array(value) FROM (SELECT value FROM json_each('[true,1,1.0,1.00]') ORDER BY -key))",
              "[1.00,1.0,1,true]"},
             {"(SELECT value FROM json_each($.total))", "120.50"},
             {"(SELECT json_array(json_group_array($.paid), row_number() OVER ()))", "[[true],1]"},
             {"$.id IN (SELECT $.next)", "false"},
             {"120.5 IN (SELECT value FROM json_each(payload))", "true"},
             {"(SELECT count(DISTINCT column1) FROM (VALUES ($.id), ($.next), ($.total), (120.5)))", "3"}})
    EXPECT_EQ(value_of(text), expected) << text;
  EXPECT_EQ(result_of("(SELECT a + 1 FROM (SELECT $.a AS a UNION SELECT $.a))",
                      {.record = {.value = R"({"a":"9"})"}, .is_csv_row = true}),
            "10");
  for (auto* text :
       {"(SELECT 1 WHERE $.note)", "(SELECT 9223372036854775807 + 1 ORDER BY 1)", "(SELECT 1 FROM json_each($.note))",
        "(SELECT 1 FROM json_each(payload, 'lines'))", "(SELECT 1 FROM json_each(payload, '$.lines[0'))"})
    EXPECT_THAT(value_of(text), StartsWith("error: ")) << text;
}

TEST(Expression, SubqueriesAgreeWithSqlite) {
  const core::Entry entry{
      .record = {.value =
                     R"({"n":[10,9,2.5,9,-1],"s":["b","A","a","B ",""],"o":{"a b":[{"c":null},[]],"d":{},"1":2}})"}};
  const std::string prefix = "(WITH n AS (SELECT * FROM json_each(payload, '$.n')), s(t) AS (SELECT value FROM "
                             "json_each(payload, '$.s')), q(x) AS (";
  for (auto* rows :
       {"SELECT value FROM n UNION SELECT t FROM s UNION SELECT 3 ORDER BY 1 DESC",
        "SELECT value * 2 + 0.25 FROM n UNION ALL SELECT 3 ORDER BY value * 2 + 0.25 LIMIT 4 OFFSET (SELECT 1)",
        "SELECT action UNION SELECT value FROM n EXCEPT SELECT 9.0 ORDER BY (1) COLLATE BINARY",
        "SELECT key FROM n INTERSECT SELECT rowid FROM json_each('[1,2]') LIMIT 1, 2",
        "SELECT t FROM s ORDER BY t COLLATE NOCASE DESC NULLS LAST, length(t), t",
        "SELECT DISTINCT t FROM (SELECT t COLLATE NOCASE FROM s)",
        "SELECT t FROM s WHERE t = 'B' COLLATE RTRIM OR t COLLATE NOCASE IN (SELECT 'a')",
        "SELECT 0 + (max(t || '') = 'B' COLLATE NOCASE) FROM s",
        "SELECT count(*) c FROM n GROUP BY value > 2, type HAVING c > 0 ORDER BY c DESC",
        "SELECT end - offset + \"a b\" FROM (SELECT key AS end, 1 offset, 2 'a b', n.* FROM n)",
        "SELECT a.key FROM n a JOIN (SELECT 9.0 AS value UNION SELECT 2.5) USING (value) ORDER BY 1",
        "SELECT b.key FROM (n AS a LEFT JOIN n b ON a.value = b.value + 1), s WHERE t = ''",
        "SELECT key FROM n WHERE (key, value) IN (VALUES (1, 9), (2, 2.5)) OR (key, value) = (SELECT 0, 10.0) OR (key, "
        "1) IN ((4, 1), (7, 7))",
        "SELECT key FROM n WHERE (value, 0) > (SELECT * FROM (VALUES (9, 0))) OR value IN ((SELECT -1)) OR key IN "
        "((SELECT 1), 7)",
        "WITH v AS (SELECT value FROM n) SELECT 1 WHERE 9 IN v AND 8 NOT IN v AND NOT EXISTS (SELECT * FROM v WHERE "
        "value > 10)",
        "SELECT sum(key) OVER (w RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM n WINDOW v AS (), w AS (PARTITION BY "
        "type ORDER BY value)",
        "SELECT lag(value, 1, 0) OVER (ORDER BY value DESC, key) FROM n",
        "SELECT key FROM (SELECT key, max(value + 0) FILTER (WHERE key > 1) FROM n)",
        "SELECT (SELECT count(*) FROM n b WHERE b.value < n.value) FROM n ORDER BY CAST(value AS DECIMAL(9, 2))",
        "SELECT CASE WHEN key > 1 THEN typeof(value) END FROM n UNION ALL SELECT typeof(v) FROM (SELECT 2.0 v UNION "
        "SELECT x'00' UNION SELECT t FROM s)",
        "SELECT json_array(key, type, atom, fullkey, path) || '' FROM json_tree(payload)",
        "SELECT b.fullkey || a.fullkey FROM json_tree(payload, '$.o') a JOIN json_tree(payload, '$.o') b ON b.parent = "
        "a.id ORDER BY 1",
        "SELECT json_array(e.key, e.fullkey, e.path, e.parent) || '' FROM (VALUES ('$.o'), ('$.o.d'), ('$.n[#-1]'), "
        "('$.o.\"a b\"[0]'), ('$.x'), ('$[0]'), (null)),"
        " json_each(payload, column1) e"}) {
    const auto text = prefix + rows + ") SELECT json_group_array(x) FROM q)";
    const auto expected = sqlite_result_of(text, entry);
    EXPECT_THAT(expected, StartsWith("[")) << rows;
    EXPECT_EQ(result_of(text, entry), expected) << rows;
  }
}

TEST(Expression, CutsNoTextAtNul) {
  const core::Entry entry{.record = {.value = R"({"a":"x\u0000y"})"}};
  for (auto* text : {"substr($.a, 1)", "length($.a)", "$.a LIKE '%y'", "$.a || '' NOT GLOB '*y'", "like('%y', $.a)",
                     "printf('%s', $.a)", "quote($.a)", "replace($.a, char(0), '')", "trim($.a, char(0))",
                     "date('2026-01-01' || char(0))"})
    EXPECT_THAT(result_of(text, entry), HasSubstr("has a NUL character")) << text;
  for (auto* text : {"trim($.a)", "replace($.a, 'y', 'y')", "lower($.a)", "$.a || ''", "json_array($.a) ->> 0",
                     "(SELECT group_concat($.a))", "(SELECT value FROM json_each(payload))"})
    EXPECT_EQ(result_of(text, entry), R"("x\u0000y")") << text;
  EXPECT_EQ(result_of(R"(substr(regexp_replace($.a, '\x00', ''), 2))", entry), R"("y")");
}

TEST(Expression, RefusesDatesThatDoNotExist) {
  for (auto* text : {"date('2026-02-30')", "unixepoch('2100-02-29T10:00Z')", "strftime('%m', '2026-04-31')",
                     "date('2026')", "date(45000, '+1 day')"})
    EXPECT_THAT(value_of(text), StartsWith("error: ")) << text;
  for (auto* text : {"date('2024-02-29')", "date(julianday('2024-02-28') + 1)", "date(0, 'UnixEpoch', '+19782 days')"})
    EXPECT_EQ(value_of(text), R"("2024-02-29")") << text;
}

TEST(Expression, ReadsCellsAsTheirSourceSays) {
  std::string format;
  for (const auto& [name, value] : Cases{{"decimal", ","}, {"dates", "dmy"}, {"null", "n/a"}})
    core::append_header(format, {name, value});
  const core::Entry row{.record = {.value = R"({"a":"1.234,50","b":"9","c":"n/a","d":"03.04.2026"})"},
                        .is_csv_row = true,
                        .cell_format = format};
  EXPECT_THAT(result_of("number(substr($.a, 1, 5))", row), HasSubstr("needs its decimal separator"));
  EXPECT_EQ(result_of("json_array($.a > 1000, $.a > $.b, $.b = '9', $.c + 1, number($.a), timestamp($.d, 'UTC'))", row),
            R"([true,true,true,null,1234.50,"2026-04-03T00:00:00Z"])");
}

TEST(Expression, PointsToAMistake) {
  for (const auto& [text, expected] :
       Cases{{"$.ü = \"paid\"", "at 7: no such column: paid"},
             {"$.a + + * 2", "at 9: syntax error at *"},
             {"1 + shaa256($.a)", "at 5: no such function: shaa256 (did you mean sha256?)"},
             {"$.content-type", "at 10: quote a name"},
             {"($.a", "at 1: this parenthesis"},
             {"$a", "at 1: unexpected $"},
             {"$.a = null", "IS NULL"},
             {"$.a REGEXP '('", "at 12: the pattern"},
             {"origin('fiel')", "at 8: origin() takes"},
             {"timestamp($.a, '../x')", "at 16: the time zone"}})
    EXPECT_THAT(value_of(text), HasSubstr(expected)) << text;
}

TEST(Expression, EveryExampleOfTheReferenceIsTrue) {
  ::setenv("FLEXI_MASK_KEY", "an example key only", 1);
  std::string headers, origin;
  core::append_header(headers, {"trace", "17"});
  core::append_header(origin, {"topic", "house/kitchen"});
  const core::Entry entry{.record = {.value = "{}", .headers = {headers}},
                          .origin = {origin},
                          .accepted_at = core::parse_rfc3339("2026-12-24").value()};
  for (const auto* group : function_groups())
    for (const auto& function : group->functions)
      if (!group->title.empty()) EXPECT_EQ(result_of(function.example, entry), function.result) << function.example;
}

/// Without parentheses, so that the rewriter must agree with SQLite on precedence.
std::string random_expression(std::mt19937& random, int depth) {
  const std::vector<std::string> leaves{"$.a", "$.b", "$.c", "0", "2"};
  const std::vector<std::string> forms{
      "# + #",
      "# - #",
      "# * #",
      "- #",
      "# = #",
      "# <> #",
      "# < #",
      "# >= #",
      "# AND #",
      "# OR #",
      "NOT #",
      "(#)",
      "# & #",
      "# IS #",
      "# IS NOT #",
      "# IS DISTINCT FROM #",
      "# IS NOT DISTINCT FROM #",
      "# ISNULL",
      "# NOT NULL",
      "# IN (#, #)",
      "# NOT BETWEEN (#) AND #",
      "coalesce(#, #)",
      "max(#, #, #)",
      "# % 2",
      "CASE WHEN # THEN # END",
      "CASE # WHEN # THEN # ELSE # END",
      "(SELECT # WHERE #)"};
  if (depth == 0 || random() % 4 == 0) return leaves[random() % leaves.size()];
  std::string text;
  for (const char c : forms[random() % forms.size()])
    text += c == '#' ? random_expression(random, depth - 1) : std::string(1, c);
  return text;
}

TEST(Expression, AgreesWithSqliteWhereNothingIsConverted) {
  const core::Entry entry{.record = {.value = R"({"a":3,"b":1,"c":null})"}};
  for (unsigned seed = 0; seed < 1000; ++seed) {
    std::mt19937 random(seed);
    const auto text = "0 + (" + random_expression(random, 3) + ")";
    auto plain = text;
    for (auto at = plain.find("$."); at != plain.npos; at = plain.find("$."))
      plain.replace(at, 3, "(payload ->> '" + plain.substr(at + 2, 1) + "')");
    EXPECT_EQ(result_of(text, entry), sqlite_result_of(plain, entry)) << text;
  }
}

TEST(JsonParser, AcceptsExactlyWhatIsJson) {
  constexpr std::string_view kNoise = "{}[]\",:\\ 0-.etn\x01\xff";
  for (unsigned seed = 0; seed < 5000; ++seed) {
    std::mt19937 random(seed);
    std::string text(kOrder);
    for (auto edits = 1 + random() % 2; edits > 0; --edits)
      text.replace(random() % text.size(), random() % 3, random() % 2, kNoise[random() % kNoise.size()]);
    Arena arena;
    ASSERT_EQ(parse_json(text, arena).has_value(), runtime::is_json(text)) << text;
  }
}

}  // namespace
}  // namespace flexi::expressions
