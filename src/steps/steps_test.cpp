// SPDX-License-Identifier: Apache-2.0
// What steps compute. tests/system/test_steps.py has what needs the program: flags, files, the journal and servers.

#include <gmock/gmock.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "core/source.hpp"
#include "formats/fields/grok.hpp"
#include "steps/chain.hpp"

namespace flexi::steps {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Texts = std::vector<std::string>;

struct Outcome {
  Texts outputs{}, errors{}, warnings{};
};

class Collector final : public core::Steps::Sink, public core::DiagnosticSink {
 public:
  Outcome& outcome() { return outcome_; }

  bool finish(const core::Entry&, std::span<const core::Steps::Output> outputs) override {
    for (const auto& output : outputs) outcome_.outputs.emplace_back(output.record.value_bytes());
    return true;
  }
  void reject(const core::Entry&, core::Error error) override { outcome_.errors.push_back(std::move(error.message)); }
  void accept(core::Diagnostic diagnostic) override { outcome_.warnings.push_back(diagnostic.text()); }

 private:
  Outcome outcome_;
};

/// Every file of a lookup has this row.
core::Result<void> read_customers(const std::string&, const Environment::RowVisitor& visit) {
  return visit({.value = R"({"id":"7","name":"Ada"})"}, {.is_csv_row = true});
}

Outcome run_steps(const Texts& messages, const Texts& steps) {
  const auto collector = std::make_shared<Collector>();
  const auto chain = Chain::compile(steps, {.read_file = read_customers, .diagnostics = core::Diagnostics(collector)});
  if (!chain) return {.errors = {chain.error().text()}};
  for (const auto& message : messages) {
    const core::Entry entry{.record = {.value = message}};
    EXPECT_TRUE(chain.value()->run({&entry, 1}, *collector));
  }
  chain.value()->report_warnings();
  return std::move(collector->outcome());
}

Texts lines_of(std::string_view text) {
  Texts lines;
  for (std::size_t begin = 0; begin < text.size(); begin += lines.back().size() + 1)
    lines.emplace_back(text.substr(begin, text.find('\n', begin) - begin));
  return lines;
}

/// Messages, steps and outputs are separated by line breaks.
struct Case {
  const char *messages, *steps, *outputs;
  const char* warning = nullptr;  ///< part of the only one
};

constexpr const char* kEvent = R"({"t":"2026-03-04T05:06:07.250Z","id.orig_h":"10.0.0.1"})";
constexpr const char* kAccess =
    R"(2001:db8::1 - ada [10/Oct/2026:13:55:36 +0000] "GET /a?b=1 HTTP/1.1" 200 - "-" "curl/8")";

constexpr Case kCases[] = {
    {R"({"p":1,"a":{"p":2},"p":3})", "remove $.p, $.a.p\nset $.b.c = 1.50, $.d = $.b.c > 1",
     R"({"a":{},"b":{"c":1.50},"d":true})"},
    {R"([{"t":"a\r\n\nb"}])", "split $\nsplit lines from $.t\ntext upper(payload)", "A\nB"},
    {"[0,1,2]", "remove $[0], $[1]", "[2]"},
    {kEvent, "text format_time($.t, '%-d.%m. %E3f %:z %%L')", "4.03. 250 +00:00 %L"},

    {R"({"log":"{\"n\":1.0}"})", "parse json from $.log\nremove $.log", R"({"n":1.0})"},
    {R"({"log":"plain"})", "parse json from $.log optional", R"({"log":"plain"})"},
    {R"(7;"a;b")", "parse csv 'n;s'\nwhere $.n < 10", R"({"n":"7","s":"a;b"})"},
    {"1\ta,b", R"(parse csv 'ts\tuid')", R"({"ts":"1","uid":"a,b"})"},
    {"1,2", R"(parse csv 'C:\temp,n')", R"({"C:\\temp":"1","n":"2"})"},
    {"Jul 27 14:41:57 web syslogd 1.4: up", "parse syslog\nremove $.time",
     R"({"host":"web","message":"syslogd 1.4: up"})"},
    {"ms=15 at=x", "parse logfmt\nselect $.ms / 1000 as $.took.seconds", R"({"took":{"seconds":0.015}})"},
    {R"(a='it's "x" y=1' b='' c='90s d='e\' f')", "parse logfmt",
     R"({"a":"it's \"x\" y=1","b":"","c":"'90s","d":"e' f"})"},
    {R"(a=x y,b="1,2", c=,d='3,4',)", "parse logfmt ','", R"({"a":"x y","b":"1,2","c":"","d":"3,4"})"},
    {"a=1,2|b='3'", "parse logfmt '|'", R"({"a":"1,2","b":"3"})"},
    {"E: full", R"(parse regex '(?P<level>\w): (?P<text>.*)' as $.log)", R"({"log":{"level":"E","text":"full"}})"},
    {kAccess, "parse nginx\nselect $.client, $.status", R"({"client":"2001:db8::1","status":200})"},
    {kAccess, "parse grok '%{COMBINEDAPACHELOG}'\nselect $.clientip, $.request, $.bytes",
     R"({"clientip":"2001:db8::1","request":"/a?b=1","bytes":null})"},
    {"Apr  3 15:30:00 web sshd[17]: a: b", "parse grok '%{SYSLOGLINE}'\nselect $.program, $.pid, $.message",
     R"({"program":"sshd","pid":"17","message":"a: b"})"},
    {"+007 -.50 x", R"(parse grok '%{INT:a:int} %{NUMBER:[b][c]:float} (?<d>\w+)')", R"({"a":7,"b.c":-0.50,"d":"x"})"},
    {"x 1 2", "parse grok '(%{INT:a:int}|%{WORD:a}) %{INT:b} %{INT:b}'", R"({"a":"x","b":["1","2"]})"},

    {"{\"id\":1,\"c\":7,\"name\":\"Lamp\"}\n{\"id\":2,\"c\":7,\"name\":\"Lamp\"}", "lookup $.c in 'c.csv' by id",
     "{\"id\":1,\"c\":7,\"name\":\"Ada\"}\n{\"id\":2,\"c\":7,\"name\":\"Ada\"}", "replaces the message's field"},
    {R"({"id":1,"c":7,"name":"Lamp"})", "lookup $.c in 'c.csv' by id as $.customer",
     R"({"id":1,"c":7,"name":"Lamp","customer":{"id":"7","name":"Ada"}})"},
    {R"({"id":1,"c":7,"name":"Ada"})", "lookup $.c in 'c.csv' by id", R"({"id":1,"c":7,"name":"Ada"})"},
    {R"({"id":1,"c":7,"name":null})", "lookup $.c in 'c.csv' by id", R"({"id":1,"c":7,"name":"Ada"})"},

    {R"({"password":1})", "remove $.pasword", R"({"password":1})", "step 1: no message so far has had $.pasword"},
    {R"({"action":"opened"})", "where action = 'opened'", "", "is written $.action"},
    {kEvent, "remove $.id.orig_h", kEvent, R"($."id.orig_h")"},
};

struct Mistake {
  const char *message, *step, *error;
};

constexpr const char* kNoAddress = "1.2.3.456 std::cout";

constexpr Mistake kMistakes[] = {
    {"{}", "wher $.a", "did you mean where?"},
    {"{}", "select $.a.id, $.b.id", R"(column 16: two values are named "id")"},
    {"{}", "where payload regexp '\bE'", "this is a backspace"},
    {"plain", "remove $.a", "is not JSON"},
    {R"([{"password":1}])", "remove $.password", "split $"},
    {R"({"a":"9"})", "where $.a > 10", R"(step 1, column 7: $.a is the text "9", not a number)"},
    {"{}", "text datetime('now', '-1h')", "has a modifier that it cannot apply"},
    {R"({"a":1})", "text $.a || $.b", "$.b is missing or null"},

    {kNoAddress, "parse grok '%{NUMBR:a}'", "did you mean NUMBER"},
    {kNoAddress, "parse grok '%{INT:a'", "without its }"},
    {kNoAddress, "parse grok '%{INT}'", "with fields"},
    {kNoAddress, "parse grok '%{INT:a:date}'", "int or float"},
    {"1.5", "parse grok '%{NUMBER:a:int}'", "use the type float"},
    {kNoAddress, "parse grok '%{IP:a}'", "does not match"},

    {kEvent, "text format_time($.t, '%S.%L')", "%E3S"},
    {kEvent, "text format_time($.t, '%S.%3N')", "%E3S"},
    {kEvent, "text parse_time($.t, '%FT%T%.3fZ')", "%E3S"},
    {kEvent, "text format_time($.t, '%+')", "ISO 8601"},
    {kEvent, "text strftime('yyyy-MM-dd', $.t)", "%Y-%m-%d"},
    {kEvent, "text strftime('%b', $.t)", "use format_time()"},
};

TEST(Steps, ComputeTheirCases) {
  for (const auto& [messages, steps, outputs, warning] : kCases) {
    SCOPED_TRACE(steps);
    const auto outcome = run_steps(lines_of(messages), lines_of(steps));
    EXPECT_EQ(outcome.outputs, lines_of(outputs));
    EXPECT_THAT(outcome.errors, IsEmpty());
    if (warning) EXPECT_THAT(outcome.warnings, ElementsAre(HasSubstr(warning)));
    else EXPECT_THAT(outcome.warnings, IsEmpty());
  }
}

TEST(Steps, NameMistakes) {
  const auto expect_error = [](const std::string& message, const char* step, const char* error) {
    const auto outcome = run_steps({message}, {step});
    EXPECT_THAT(outcome.outputs, IsEmpty()) << step;
    EXPECT_THAT(outcome.errors, ElementsAre(HasSubstr(error))) << step;
  };
  for (const auto& [message, step, error] : kMistakes) expect_error(message, step, error);
  std::string array = "[0";
  for (int i = 0; i < 100'000; ++i) array += ",0";
  expect_error(array + "]", "split $", "at most 100000 outputs");
}

struct GrokSamples {
  const char *pattern, *values;
};

constexpr GrokSamples kGrokSamples[] = {
    {"IP", "10.0.0.255\n::1\nfe80::\n::ffff:1.2.3.4\n1:2:3:4:5:6:7:8\nfe80::1:abcd%eth0"},
    {"IPORHOST", "1.2.3.4.example.com\ndb"},
    {"TIMESTAMP_ISO8601", "2026-12-31T23:59:60.5+01:00\n2026-04-03 15:30:00,123"},
    {"LOGLEVEL", "WARNING\nerror\nCritical"},
    {"URI", "https://ada@example.com:8443/a/b.c?d=1&e"},
    {"DATESTAMP", "2026/04/03 15:30:00\n31.12.2026 01:02:03"},
    {"MONTH", "September\nFeb"},
    {"MAC", "00:1a:2B:3c:4d:5e"},
    {"QS", R"("a \" b")"},
};

TEST(Steps, GrokPatternsAreValidAndTakeWholeValues) {
  for (const auto& [pattern, values] : kGrokSamples) {
    auto lines = lines_of(values);
    for (auto& line : lines) line += " |";
    const auto step = std::string("parse grok '%{") + pattern + ":v}[^|]*[|]'";
    EXPECT_EQ(run_steps(lines, {step, "text $.v"}).outputs, lines_of(values)) << pattern;
  }
  std::string any;
  for (const auto& [name, regex] : formats::fields::grok_patterns()) any.append("|%{").append(name).append(":v}");
  const auto outcome = run_steps({"word"}, {"parse grok '%{WORD:v}" + any + "'", "text $.v"});
  EXPECT_THAT(outcome.errors, IsEmpty());
  EXPECT_THAT(outcome.outputs, ElementsAre("word"));
}

/// In the model, a value is its JSON text, so that any change of its spelling shows.
struct ModelValue {
  std::string json = "null";
  bool is_array = false;
  std::vector<ModelValue> elements{};
};

struct ModelName {
  const char *json, *field;
};
constexpr ModelName kNames[] = {{R"("a")", R"($."a")"},
                                {R"("b")", R"($."b")"},
                                {R"("stra\u00dfe")", R"($."straße")"},
                                {R"("log.level")", R"($."log.level")"},
                                {R"("say \"hi\"")", R"($."say ""hi""")"}};

class ModelMessage {
 public:
  const ModelValue* find(const ModelName* name) const {
    for (const auto& [own, value] : members_)
      if (own == name) return &value;
    return nullptr;
  }
  ModelMessage with(const ModelName* name, const ModelValue& value) const {
    auto changed = *this;
    if (!find(name)) changed.members_.emplace_back(name, value);
    for (auto& [own, old] : changed.members_)
      if (own == name) old = value;
    return changed;
  }
  ModelMessage without(const ModelName* name) const {
    auto changed = *this;
    std::erase_if(changed.members_, [name](const auto& member) { return member.first == name; });
    return changed;
  }
  std::string json() const {
    std::string text;
    for (const auto& [name, value] : members_)
      text.append(text.empty() ? "" : ",").append(name->json).append(":").append(value.json);
    return "{" + text + "}";
  }

 private:
  std::vector<std::pair<const ModelName*, ModelValue>> members_;
};

std::vector<const ModelName*> shuffled_names(std::mt19937& random) {
  std::vector<const ModelName*> names;
  for (const auto& name : kNames) names.push_back(&name);
  std::shuffle(names.begin(), names.end(), random);
  return names;
}

ModelMessage random_message(std::mt19937& random, int depth);

ModelValue random_value(std::mt19937& random, int depth) {
  static const Texts kScalars{
      "19.90",
      "9007199254740993",
      "123456789012345678901234567890",
      "-0",
      "1E+2",
      "true",
      "false",
      "null",
      R"("")",
      R"("\u00e9\/\n")",
      R"("é😀")"};
  const auto kind = depth > 0 ? random() % 4 : 0;
  if (kind < 2) return {kScalars[random() % kScalars.size()]};
  if (kind == 2) return {random_message(random, depth).json()};
  std::vector<ModelValue> elements(random() % 4);
  std::string text;
  for (auto& element : elements) {
    element = random_value(random, depth - 1);
    text.append(text.empty() ? "" : ",").append(element.json);
  }
  return {"[" + text + "]", true, elements};
}

ModelMessage random_message(std::mt19937& random, int depth) {
  auto names = shuffled_names(random);
  names.resize(random() % (names.size() + 1));
  ModelMessage message;
  for (const auto* name : names) message = message.with(name, random_value(random, depth - 1));
  return message;
}

struct ModelStep {
  enum class Kind { where, remove, set, select, split };
  Kind kind;
  const ModelName *first, *second;

  std::string text() const {
    const std::string one = first->field, other = second->field;
    switch (kind) {
      case Kind::where: return "where " + one + " IS NOT NULL";
      case Kind::remove: return "remove " + one;
      case Kind::set: return "set " + other + " = " + one;
      case Kind::select: return "select " + one + ", " + other;
      case Kind::split: break;
    }
    return "split " + one + " as " + other;
  }

  /// @return false: a dead letter
  bool apply(const ModelMessage& message, std::vector<ModelMessage>& outputs) const {
    const auto *one = message.find(first), *other = message.find(second);
    switch (kind) {
      case Kind::where:
        if (one && one->json != "null") outputs.push_back(message);
        return true;
      case Kind::remove: outputs.push_back(message.without(first)); return true;
      case Kind::set:
        outputs.push_back(one || other ? message.with(second, one ? *one : ModelValue()) : message);
        return true;
      case Kind::select:
        outputs.emplace_back();
        if (one) outputs.back() = outputs.back().with(first, *one);
        if (other) outputs.back() = outputs.back().with(second, *other);
        return true;
      case Kind::split: break;
    }
    if (!one || !one->is_array) return false;
    for (const auto& element : one->elements) outputs.push_back(message.without(first).with(second, element));
    return true;
  }
};

/// None: a dead letter.
std::optional<std::vector<ModelMessage>> model_outputs(const ModelMessage& input, const std::vector<ModelStep>& steps) {
  std::vector messages{input};
  for (const auto& step : steps) {
    std::vector<ModelMessage> outputs;
    for (const auto& message : messages)
      if (!step.apply(message, outputs)) return std::nullopt;
    messages = std::move(outputs);
  }
  return messages;
}

TEST(Steps, FakeValuesDependOnTheValueAndTheKey) {
  const Texts messages{R"({"a":"Ada","b":"Ada"})", R"({"a":"","b":null})"};
  const Texts steps{"set $.a = fake_name() || hmac_sha256(), $.b = fake_name($.b) || hmac_sha256($.b)",
                    "where $.a = $.b"};
  ::unsetenv("FLEXI_MASK_KEY");
  EXPECT_THAT(run_steps(messages, steps).errors, ElementsAre(HasSubstr("FLEXI_MASK_KEY is not set")));
  ::setenv("FLEXI_MASK_KEY", "short", 1);
  EXPECT_THAT(run_steps(messages, steps).errors, ElementsAre(HasSubstr("too short")));
  ::setenv("FLEXI_MASK_KEY", "an example key only", 1);
  const auto first = run_steps(messages, steps).outputs;
  EXPECT_EQ(first.size(), 1U);
  EXPECT_EQ(run_steps(messages, {"where hmac_sha256($.a) = hmac_sha256($.a, 'an example key only')"}).outputs,
            messages);
  EXPECT_THAT(run_steps({messages[1]}, {"set $.a = fake_email(), $.b = fake_phone()"}).outputs,
              ElementsAre(messages[1]));
  EXPECT_THAT(run_steps({"Ada 5550123"}, {"text fake_phone(payload)"}).outputs,
              ElementsAre(testing::MatchesRegex("[+][0-9]+")));
  ::setenv("FLEXI_MASK_KEY", "another example key", 1);
  EXPECT_NE(run_steps(messages, steps).outputs, first);
}

TEST(Steps, FakeValuesOfDistinctValuesAreDistinct) {
  ::setenv("FLEXI_MASK_KEY", "an example key only", 1);
  Texts numbers;
  for (int number = 550'000; number < 552'000; ++number) numbers.push_back(std::to_string(number));
  for (const std::string function : {"fake_phone", "fake_email", "fake_token"}) {
    const auto outputs = run_steps(numbers, {"text " + function + "(payload)"}).outputs;
    EXPECT_EQ(std::set(outputs.begin(), outputs.end()).size(), numbers.size()) << function;
  }
}

TEST(Steps, ErrorsBesideAMaskQuoteNoValue) {
  const Texts messages{R"({"a":"(4711%","n":4711.5})"};
  for (const std::string failing :
       {"$.a + 1", "number($.a)", "integer($.n)", "bool($.a)", "date($.a)", "timestamp($.a)", "url_decode($.a)",
        "'x' REGEXP $.a", "json_extract('{}', '$' || $.a)", "$.a > $.n"}) {
    EXPECT_THAT(run_steps(messages, {"set $.a = " + failing}).errors, ElementsAre(HasSubstr("4711"))) << failing;
    for (const auto& steps :
         {Texts{"set $.a = masked(" + failing + ")"}, Texts{"set $.b = " + failing, "set $.a = masked(0)"}})
      EXPECT_THAT(run_steps(messages, steps).errors, ElementsAre(testing::Not(HasSubstr("4711")))) << failing;
  }
  const Texts values{R"({"a":1.50})", R"({"a":true})", R"({"a":null})", R"({"a":{"b":[1]}})", R"({"a":"1"})"};
  EXPECT_EQ(run_steps(values, {"set $.a = masked($.a)"}).outputs, values);
}

TEST(Steps, WarnOfAKeyThatLooksLikeAVariable) {
  const auto outcome = run_steps({"a"}, {"text hmac_sha256(payload, '${KEY}')"});
  EXPECT_THAT(outcome.warnings, ElementsAre(HasSubstr("FLEXI_MASK_KEY")));
  EXPECT_EQ(outcome.outputs, run_steps({"a"}, {"text hmac_sha256(payload, '$' || '{KEY}')"}).outputs);
  EXPECT_THAT(run_steps({"a"}, {"text sha256(payload) || '${KEY}'"}).warnings, IsEmpty());
}

TEST(Steps, AgreeWithAModel) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    std::mt19937 random(seed);
    std::vector<ModelStep> steps;
    Texts texts, messages, expected;
    for (int i = 0; i < 3; ++i) {
      const auto names = shuffled_names(random);
      steps.push_back({static_cast<ModelStep::Kind>(random() % 5), names[0], names[1]});
      texts.push_back(steps.back().text());
    }
    std::size_t failed = 0;
    for (int i = 0; i < 200; ++i) {
      const auto message = random_message(random, 3);
      messages.push_back(message.json());
      const auto outputs = model_outputs(message, steps);
      if (!outputs) ++failed;
      for (const auto& output : outputs.value_or(std::vector<ModelMessage>())) expected.push_back(output.json());
    }
    auto outcome = run_steps(messages, texts);
    for (auto& output : outcome.outputs)  // a step writes a new name without escapes
      while (output.contains("ß")) output.replace(output.find("ß"), std::string_view("ß").size(), R"(\u00df)");
    EXPECT_EQ(outcome.outputs, expected) << testing::PrintToString(texts);
    EXPECT_EQ(outcome.errors.size(), failed) << testing::PrintToString(texts);
  }
}

}  // namespace

}  // namespace flexi::steps
