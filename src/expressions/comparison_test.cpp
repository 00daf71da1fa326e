// SPDX-License-Identifier: Apache-2.0
// The law: a condition depends on what its operands mean, not on their spelling, their source or redundant parentheses.
// The judge never parses a value. Each is generated with its rank, and SQL's logic is applied to the ranks.

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "expressions/expression.hpp"

namespace flexi::expressions {

namespace {

struct Sample {
  std::string text{};
  std::optional<std::int64_t> rank{};  ///< none: text that is no time
  bool is_null = false;
  std::string wrapped{};  ///< as MongoDB writes it
};
using Samples = std::vector<Sample>;
using Triple = std::array<Sample, 3>;
using Truth = std::optional<bool>;

template <class... Arguments>
std::string printed(const char* format, Arguments... arguments) {
  std::array<char, 80> text{};
  std::snprintf(text.data(), text.size(), format, arguments...);
  return text.data();
}

void add_spellings(Samples& samples, std::int64_t second, int nanoseconds) {
  namespace chrono = std::chrono;
  const std::vector<std::pair<const char*, int>> zones{{"", 0},       {"Z", 0},           {"+00", 0},       {" UTC", 0},
                                                       {"+01", 3600}, {"-08:00", -28800}, {" +0530", 19800}};
  const auto rank = second * 1'000'000'000 + nanoseconds;
  const auto wrapped =
      nanoseconds % 1'000'000 == 0 ? R"({"$date":{"$numberLong":")" + std::to_string(rank / 1'000'000) + "\"}}" : "";
  auto fraction = printed(".%09d", nanoseconds);
  const auto all_places = fraction;
  fraction.erase(fraction.find_last_not_of("0.") + 1);
  for (const auto& [zone, offset] : zones) {
    const chrono::sys_seconds local{chrono::seconds(second + offset)};
    const auto midnight = chrono::floor<chrono::days>(local);
    const chrono::year_month_day day(midnight);
    const auto of_day = static_cast<int>((local - midnight).count());
    const auto date = printed("%04d-%02u-%02u", static_cast<int>(day.year()), static_cast<unsigned>(day.month()),
                              static_cast<unsigned>(day.day()));
    const auto minute = printed("%02d:%02d", of_day / 3600, of_day / 60 % 60), seconds = printed(":%02d", of_day % 60);
    if (of_day == 0 && nanoseconds == 0 && *zone == '\0') samples.insert(samples.end(), 9, {date, rank});
    for (const auto* separator : {"T", " "}) {
      const auto spelled = [&, zone = zone](const std::string& rest) {
        return std::string(date).append(separator).append(minute).append(rest).append(zone);
      };
      samples.push_back({spelled(seconds + fraction), rank, false,
                         R"({"$date":")" + spelled(seconds + fraction) + "\"}"});
      samples.push_back({spelled(seconds + all_places), rank, false, wrapped});
      if (of_day % 60 == 0 && nanoseconds == 0) samples.push_back({spelled(""), rank});
    }
  }
}

Samples instant_samples() {
  constexpr std::int64_t kFirstOfMarch = 1'772'323'200, kLeapDay = 1'709'164'800, kFar = 4'000'000'000'000'000'000;
  Samples samples;
  for (const auto second : {kFirstOfMarch - 1, kFirstOfMarch, kFirstOfMarch + 36'000, kLeapDay, std::int64_t{-1}})
    for (const int nanoseconds : {0, 1, 500'000'000}) add_spellings(samples, second, nanoseconds);
  for (const auto& far :
       Samples{{"-infinity", -kFar - 2},
               {"0045-03-15 10:00:00+00 BC", -kFar - 1},
               {"-0044-03-15T10:00:00Z", -kFar - 1},
               {"0044-03-15 BC", -kFar, false, R"({"$date":{"$numberLong":"-63517824000000"}})"},
               {"9999-12-31 24:00", kFar},
               {"10000-01-01", kFar, false, R"({"$date":{"$numberLong":"253402300800000"}})"},
               {"infinity", kFar + 1}})
    samples.insert(samples.end(), 9, far);
  return samples;
}

/// @param classes ascending, each with the spellings of one value
Samples ranked(const std::vector<std::vector<std::string>>& classes) {
  Samples samples;
  for (std::int64_t rank = 0; rank < std::ssize(classes); ++rank)
    for (const auto& text : classes[rank]) samples.push_back({text, rank});
  return samples;
}

std::optional<int> judged_sign(const Sample& a, const Sample& b) {
  if (a.is_null || b.is_null) return std::nullopt;
  if (!a.rank || !b.rank) return a.text.compare(b.text);
  return *a.rank < *b.rank ? -1 : static_cast<int>(*a.rank > *b.rank);
}
Truth is_less(const Sample& a, const Sample& b) { return judged_sign(a, b) ? Truth(*judged_sign(a, b) < 0) : Truth(); }
Truth is_equal(const Sample& a, const Sample& b) { return judged_sign(a, b) ? Truth(judged_sign(a, b) == 0) : Truth(); }
Truth either(Truth a, Truth b) {
  if (a == true || b == true) return true;
  return a && b ? Truth(false) : Truth();
}

Truth a_equals_b(const Triple& v) { return is_equal(v[0], v[1]); }
Truth a_precedes_b(const Triple& v) { return is_less(v[0], v[1]); }
Truth a_follows_b(const Triple& v) { return is_less(v[1], v[0]); }
Truth a_is_b(const Triple& v) { return a_equals_b(v).value_or(v[0].is_null && v[1].is_null); }
Truth a_matches_b(const Triple& v) { return a_equals_b(v).value_or(false); }
Truth a_is_outside(const Triple& v) { return either(a_precedes_b(v), is_less(v[2], v[0])); }
Truth a_is_listed(const Triple& v) { return either(a_equals_b(v), is_equal(v[0], v[2])); }
Truth row_precedes(const Triple& v) { return either(a_precedes_b(v), a_equals_b(v)); }
Truth a_is_greatest(const Triple& v) { return v[0].is_null ? Truth() : a_precedes_b(v) != true; }
Truth a_is_nullified(const Triple& v) { return v[0].is_null || a_equals_b(v) == true; }

struct Form {
  /// `sorted`: it needs a transitive order. `computed`: a constant passes through a function or subquery.
  enum class Kind { direct, computed, sorted };
  std::string text;  ///< with the operands @, # and ~, and optional parentheses in braces
  Truth (*judge)(const Triple&);
  bool is_negated = false;
  Kind kind = Kind::direct;
};

const std::vector<Form>& all_forms() {
  constexpr auto kComputed = Form::Kind::computed, kSorted = Form::Kind::sorted;
  static const std::vector<Form> kForms{
      {"@ = #", a_equals_b},
      {"@ <> #", a_equals_b, true},
      {"@ < #", a_precedes_b},
      {"@ >= #", a_precedes_b, true},
      {"@ > #", a_follows_b},
      {"@ <= #", a_follows_b, true},
      {"NOT {@ > #}", a_follows_b, true},
      {"@ IS #", a_is_b},
      {"@ IS DISTINCT FROM #", a_is_b, true},
      {"@ BETWEEN # AND ~", a_is_outside, true},
      {"@ NOT BETWEEN # AND ~", a_is_outside},
      {"{@ >= #} AND {@ <= ~}", a_is_outside, true},
      {"{@ = #} OR {@ = ~}", a_is_listed},
      {"@ IN (#, ~)", a_is_listed},
      {"@ NOT IN (#, ~, #)", a_is_listed, true},
      {"CASE @ WHEN # THEN true ELSE false END", a_matches_b},
      {"iif({@ = #}, true, false)", a_matches_b},
      {"{@ = #} IS {true}", a_matches_b},
      {"(@, 1) = (#, 1)", a_equals_b},
      {"(@, 1) IN ((#, 1), (~, 1))", a_is_listed},
      {"coalesce(@, NULL) < #", a_precedes_b, false, kComputed},
      {"max(@, #) > @", a_precedes_b, false, kComputed},
      {"min(@, #) = @", a_follows_b, true, kComputed},
      {"nullif(@, #) IS NULL", a_is_nullified, false, kComputed},
      {"@ < (SELECT #)", a_precedes_b, false, kComputed},
      {"@ IN (SELECT # UNION ALL SELECT ~)", a_is_listed, false, kComputed},
      {"EXISTS (SELECT 1 FROM (SELECT @ AS v) WHERE v = #)", a_matches_b, false, kComputed},
      {"(@, 1) < (#, 2)", row_precedes, false, kSorted},
      {"@ = (SELECT max(v) FROM (SELECT @ AS v UNION ALL SELECT #))", a_is_greatest, false, kSorted},
      {"@ = (SELECT v FROM (SELECT @ AS v UNION ALL SELECT #) ORDER BY v DESC)", a_is_greatest, false, kSorted}};
  return kForms;
}

class ConditionLaw {
 public:
  enum class Source { json, csv, mongodb, extracted };
  enum class Domain { times, times_and_texts, numbers };

  ConditionLaw(Samples samples, Domain domain) : samples_(std::move(samples)), domain_(domain) {}

  void check(Source source, int rounds) {
    source_ = source;
    for (const auto& form : all_forms()) {
      if (form.kind == Form::Kind::sorted && domain_ == Domain::times_and_texts) continue;
      for (int round = 0; round < rounds && !testing::Test::HasFailure(); ++round) check(form);
    }
  }

 private:
  const Sample& any_sample() { return samples_[random_() % samples_.size()]; }

  /// Often of the same rank, which random choices would rarely be.
  const Sample& sample_near(const Sample& other) {
    const bool wants_equal = random_() % 3 == 0 && other.rank;
    for (;;)
      if (const auto& sample = any_sample(); !wants_equal || sample.rank == other.rank) return sample;
  }

  std::string operand_text(std::size_t index) const {
    const std::string name(1, "abc"[index]);
    if (is_constant_[index]) return domain_ == Domain::numbers ? values_[index].text : "'" + values_[index].text + "'";
    return source_ == Source::extracted ? "payload ->> '" + name + "'" : "$." + name;
  }

  std::string condition_text(const Form& form, bool has_parentheses) const {
    std::string text;
    for (const char c : "{" + form.text + "}") {
      const auto index = std::string_view("@#~").find(c);
      if (has_parentheses && (c == '{' || index != text.npos)) text += '(';
      if (index != text.npos) text += operand_text(index);
      else if (c != '{' && c != '}') text += c;
      if (has_parentheses && (c == '}' || index != text.npos)) text += ')';
    }
    return text;
  }

  std::string json_value(const Sample& sample) const {
    if (source_ == Source::mongodb && !sample.wrapped.empty()) return sample.wrapped;
    return domain_ == Domain::numbers && source_ != Source::csv ? sample.text : "\"" + sample.text + "\"";
  }

  /// Chooses new values for the fields.
  std::string next_record() {
    std::string json = R"({"none":null)";
    for (std::size_t i = 0; i < values_.size(); ++i) {
      if (is_constant_[i]) continue;
      values_[i] = random_() % 12 == 0 ? Sample{.is_null = true} : sample_near(values_[i == 0 ? 1 : 0]);
      if (values_[i].is_null && random_() % 2 == 0) continue;
      json += std::string(",\"") + "abc"[i] + "\":" + (values_[i].is_null ? "null" : json_value(values_[i]));
    }
    return json + "}";
  }

  void choose_constants(const Form& form) {
    for (std::size_t i = 0; i < values_.size(); ++i) {
      values_[i] = sample_near(values_[0]);
      is_constant_[i] = random_() % 2 == 0;
    }
    if (is_constant_[0]) is_constant_[1] = is_constant_[2] = false;
    if (domain_ != Domain::numbers) return;
    if (form.kind != Form::Kind::direct) is_constant_ = {};                              // SQLite would round them
    if (source_ == Source::csv && !is_constant_[0]) is_constant_ = {false, true, true};  // two cells are equal as text
  }

  void check(const Form& form) {
    if (domain_ == Domain::numbers && source_ == Source::csv && form.kind != Form::Kind::direct) return;
    choose_constants(form);
    std::vector<std::shared_ptr<const Expression>> conditions;
    for (const bool has_parentheses : {false, true}) {
      const auto text = condition_text(form, has_parentheses);
      const auto compiled = Expression::compile(text, Use::condition);
      ASSERT_TRUE(compiled) << text << ": " << compiled.error().message;
      conditions.push_back(compiled.value());
    }
    for (int record = 0; record < 25; ++record) {
      const auto json = next_record();
      const bool expected = form.judge(values_) == !form.is_negated;
      const core::Entry entry{.record = {.value = json}, .is_csv_row = source_ == Source::csv};
      for (const auto& condition : conditions) {
        Arena arena;
        Document document(entry, "", arena);
        const auto holds = condition->test(document);
        ASSERT_TRUE(holds) << condition->text() << " on " << json << ": " << holds.error().message;
        ASSERT_EQ(holds.value(), expected) << condition->text() << " on " << json;
      }
    }
  }

  const Samples samples_;
  const Domain domain_;
  Source source_ = Source::json;
  std::mt19937 random_{1};
  Triple values_;
  std::array<bool, 3> is_constant_{};
};

TEST(Comparison, FollowsTheMeaningOfItsOperands) {
  using Source = ConditionLaw::Source;
  using Domain = ConditionLaw::Domain;
  const auto instants = instant_samples();
  const auto clocks =
      ranked({{"-100:00:00"},
              {"-01:00:00.5"},
              {"-01:00:00"},
              {"00:00", "12:00 AM"},
              {"9:30", "09:30:00", "10:30:00+01"},
              {"10:00", "10:00:00.000"},
              {"10:00:00.5", "10:00:00.500000"},
              {"23:00", "11:00:00 PM"},
              {"100:00:00"}});
  const auto numbers =
      ranked({{"-0.10000000000000000001"},
              {"-0.1", "-1e-1"},
              {"0", "-0", "0.00"},
              {"0.99999999999999999999"},
              {"1", "1.0", "1.00000000000000000000"},
              {"1.000000000000000001"},
              {"9"},
              {"19.9", "19.90"},
              {"52.520008"},
              {"9007199254740992"},
              {"9007199254740993", "9007199254740993.0"},
              {"12345678901234567.88"},
              {"12345678901234567.89"}});
  auto mixed = instants;
  for (const auto* text : {"2026", "2026-03", "2026-02-30", "2026-02-30 00:00", "2026-03-01T", "2026-03-01 25:00",
                           "2026-03-01 10:00 CET", "2026-03-01T10:00:00Zx", "0000-00-00", "n/a", "Infinity", "+10:00"})
    mixed.insert(mixed.end(), 30, {.text = text});
  for (const auto source : {Source::json, Source::csv, Source::mongodb, Source::extracted})
    ConditionLaw(instants, Domain::times).check(source, 5);
  for (const auto source : {Source::json, Source::csv, Source::extracted}) {
    ConditionLaw(mixed, Domain::times_and_texts).check(source, 5);
    ConditionLaw(clocks, Domain::times).check(source, 2);
  }
  for (const auto source : {Source::json, Source::csv}) ConditionLaw(numbers, Domain::numbers).check(source, 10);
}

void expect_all_hold(const core::Entry& entry, std::initializer_list<std::string> conditions) {
  for (const auto& condition : conditions)
    for (const auto& text : {condition, "((" + condition + "))", "iif(" + condition + ", true, false)"}) {
      const auto compiled = Expression::compile(text, Use::condition);
      ASSERT_TRUE(compiled) << text << ": " << compiled.error().message;
      Arena arena;
      Document document(entry, "", arena);
      const auto holds = compiled.value()->test(document);
      EXPECT_TRUE(holds && holds.value()) << text << (holds ? "" : ": " + holds.error().message);
    }
}

TEST(Comparison, HoldsForJsonCellsAndMongoDbTypes) {
  expect_all_hold(
      {.record = {.value = R"({"at":"2026-03-01T10:00:00Z","pg":"2026-03-01 11:00:00+01","two":2,"word":"n/a",
          "date":{"$date":"2026-03-01T10:00:00Z"},"old":{"$date":{"$numberLong":"-1"}},"long":{"$numberLong":"7"},
          "price":{"$numberDecimal":"19.90"},"oid":{"$oid":"ab"}})"}},
      {"$.at between '2026-03-01 00:00' and '2026-03-01 23:59:59'",
       "$.at < datetime('2026-03-01 11:30', '-1 hour') AND $.old < current_timestamp",
       "$.at > '2026-3-1' AND $.at >= '2026-03' AND $.at LIKE '2026-03-01T%'",
       "$.at <> $.pg COLLATE BINARY AND $.at <> '2026-03-01 10:00' COLLATE BINARY",
       "$.at NOT BETWEEN '2026-03-01 11:00' AND NULL", "$.at IN (1, '2026-03-01 10:00')",
       "datetime($.pg) = $.at AND date($.date) = '2026-03-01' AND timestamp($.date) = $.pg AND date($.old) < '1970'",
       "$.long > 5 AND $.price = 19.9 AND $.price > $.long AND $.oid = 'ab'", "typeof($.word) = 'text' OR $.word > 5",
       "NOT (typeof($.word) = 'integer' AND $.word > 5)", "$.two IS (true)",
       "nullif($.two, $.word) = 2 AND nullif($.word, $.none) = 'n/a'",
       "iif($.at IN ($.pg), $.word, '') = ('N/A' COLLATE NOCASE)",
       "iif(payload ->> 'at' = payload ->> 'pg', 'a', '') = 'A' COLLATE NOCASE",
       "payload ->> 'at' = '2026-03-01 10:00'"});

  std::string format;
  core::append_header(format, {"dates", "dmy"});
  core::append_header(format, {"null", "n/a"});
  expect_all_hold(
      {.record = {.value = R"({"day":"03.04.2026","later":"01.05.2026 17:30","short":"03.04.26","empty":"",
          "unknown":"n/a","version":"1.10.3","other":"1.9.3","flag":"t","n":"9"})"},
       .is_csv_row = true,
       .cell_format = format},
      {"$.day = '2026-04-03' AND $.day < $.later AND $.day < '01.05.2026' AND date($.later) = '2026-05-01'",
       "$.short > '2026-04-02' AND $.short IN ('2026-04-03', '2026-04-04')", "$.version < '1.9.3'",
       "($.empty < '2026-01-01') IS NULL AND ($.unknown > $.day) IS NULL AND ($.empty NOT IN ('2026-01-01')) IS NULL",
       "$.empty = '' AND $.empty IN ('', '2026-01-01') AND max($.empty, $.day) = $.day",
       "$.empty IS NULL OR $.empty < '2026-01-01'", "($.empty) ISNULL OR $.empty < 5", "$.empty IS NOT NULL",
       "coalesce($.empty, $.day) > date('2026-04-02')", "coalesce($.empty, '1970-01-01') < $.day",
       "(ifnull($.empty, 0)) < 1", "coalesce($.empty, 'x') = ''", "$.flag AND ($.n, 1) < (10, 0)"});
}

}  // namespace

}  // namespace flexi::expressions
