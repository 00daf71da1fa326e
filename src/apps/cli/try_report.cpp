// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/try_report.hpp"

#include <boost/json.hpp>
#include <fstream>
#include <iostream>
#include <sstream>

#include "apps/client/exchange.hpp"
#include "drivers/wire/content.hpp"
#include "expressions/json_parser.hpp"
#include "runtime/text/base64.hpp"
#include "steps/chain.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

std::string record_line(const json::object& record) {
  auto line = text(record, "payload");
  if (record.contains("key")) line += "  key: " + text(record, "key");
  if (record.contains("type")) line += "  type: " + text(record, "type");
  for (const auto& header : list(record, "headers"))
    line += "  " + text(header.as_object(), "name") + ": " + text(header.as_object(), "value");
  return line;
}

std::string outcome_line(const json::object& record) {
  if (text(record, "state") != "delivered")
    return record.contains("reason") ? "failed: " + text(record, "reason") : "filtered";
  return (record.contains("target") ? text(record, "target") + " ← " : "") + record_line(record);
}

std::string failure_line(const json::value& error) {
  const steps::StepError located{.step = error.at("step").to_number<std::size_t>(),
                                 .column = error.at("column").to_number<std::size_t>(),
                                 .message = text(error.as_object(), "message")};
  return "failed: " + located.text();
}

void print_input(const json::object& input, std::size_t number) {
  std::cout << (number > 1 ? "\n" : "") << "message " << number << "\n    "
            << printable(record_line(input.at("input").as_object())) << "\n";
  for (std::size_t i = 0; const auto& step : list(input, "steps")) {
    const auto& records = step.at("records").as_array();
    const auto count = step.at("count").to_number<std::size_t>();
    std::cout << "  " << ++i << ". " << printable(text(step.as_object(), "step")) << "\n"
              << (count == 0 ? "    filtered\n" : "");
    for (const auto& record : records) std::cout << "    " << printable(record_line(record.as_object())) << "\n";
    if (count > records.size()) std::cout << "    … and " << count - records.size() << " more\n";
  }
  if (const auto* error = input.if_contains("error")) std::cout << "  " << printable(failure_line(*error)) << "\n";
  for (const auto& destination : list(input, "destinations")) {
    const auto& records = destination.at("records").as_array();
    if (!records.empty()) std::cout << "  to " << printable(text(destination.as_object(), "label")) << "\n";
    for (const auto& record : records) std::cout << "    " << printable(outcome_line(record.as_object())) << "\n";
  }
}

/// Of one message without steps, if all destinations get the same.
const json::object* only_result(const json::object& preview) {
  const auto& inputs = list(preview, "inputs");
  if (!list(preview, "steps").empty() || inputs.size() != 1 || inputs[0].as_object().contains("error")) return nullptr;
  const auto& destinations = inputs[0].at("destinations").as_array();
  const auto& records = destinations.at(0).at("records");
  const bool all_agree =
      std::ranges::all_of(destinations, [&records](auto& each) { return each.at("records") == records; });
  return all_agree && !records.at(0).as_object().contains("target") ? &records.at(0).as_object() : nullptr;
}

/// Without the whitespace and the optional escapes of JSON. The order of fields and the digits of numbers count.
void append_comparable(std::string& out, const expressions::Value& value) {
  if (!value.is_container()) {
    out += value.kind == expressions::Value::Kind::string
               ? json::serialize(json::string(value.text))
               : std::string(value.text);
    return;
  }
  const bool is_object = value.kind == expressions::Value::Kind::object;
  out += is_object ? '{' : '[';
  for (const auto& member : value.members()) {
    out.append(&member == value.first ? "" : ",")
        .append(is_object ? json::serialize(json::string(member.name)) + ":" : "");
    append_comparable(out, member.value);
  }
  out += is_object ? '}' : ']';
}

std::string comparable(const std::string& payload) {
  expressions::Arena arena;
  const auto parsed = expressions::parse_json(payload, arena);
  std::string out = parsed ? "" : payload;
  if (parsed) append_comparable(out, parsed.value());
  return out;
}

enum class Compared { payloads, everything };

std::vector<std::string> outcome_lines(const json::object& preview, Compared compared) {
  std::vector<std::string> lines;
  for (const auto& input : list(preview, "inputs")) {
    if (const auto* error = input.as_object().if_contains("error")) lines.push_back(failure_line(*error));
    for (const auto& destination : input.at("destinations").as_array())
      for (const auto& element : destination.at("records").as_array()) {
        const auto& record = element.as_object();
        if (compared == Compared::everything)
          lines.push_back(text(destination.as_object(), "label") + ": " + outcome_line(record));
        else if (text(record, "state") != "filtered")
          lines.push_back(record.contains("reason") ? outcome_line(record) : comparable(text(record, "payload")));
      }
  }
  return lines;
}

int compare_lines(const std::vector<std::string>& actual, const std::vector<std::string>& expected,
                  const std::string& file) {
  const auto [got, wanted] = std::ranges::mismatch(actual, expected);
  if (got == actual.end() && wanted == expected.end()) {
    std::cout << "as expected: " << actual.size() << (actual.size() == 1 ? " result\n" : " results\n");
    return exit_ok;
  }
  std::cerr << "flexiconnect: result " << got - actual.begin() + 1 << " differs from " << file
            << "\n  expected: " << (wanted == expected.end() ? "(no more)" : printable(*wanted))
            << "\n  actual:   " << (got == actual.end() ? "(no more)" : printable(*got)) << "\n";
  return exit_refused;
}

}  // namespace

int judge_preview(const json::object& preview) {
  bool has_delivery = false;
  for (const auto& input : list(preview, "inputs")) {
    if (input.as_object().contains("error")) return exit_refused;
    for (const auto& destination : input.at("destinations").as_array())
      for (const auto& record : destination.at("records").as_array()) {
        if (record.at("state") == "failed") return exit_refused;
        has_delivery = has_delivery || record.at("state") == "delivered";
      }
  }
  return has_delivery ? exit_ok : exit_refused;
}

int print_preview(const json::object& preview) {
  if (const auto* result = only_result(preview); !result) {
    for (std::size_t i = 0; const auto& input : list(preview, "inputs")) print_input(input.as_object(), ++i);
  } else if (text(*result, "state") == "delivered") {
    const auto bytes = result->contains("payload_base64")
                           ? runtime::base64_decode(text(*result, "payload_base64")).value()
                           : text(*result, "payload");
    std::cout << drivers::wire::payload_of(core::Record{.value = bytes}).text << "\n";
  } else {
    std::cerr << "flexiconnect: "
              << (result->contains("reason") ? text(*result, "reason") : "it is left out: `when` is not true") << "\n";
  }
  return judge_preview(preview);
}

int compare_preview(const json::object& preview, const std::string& file) try {
  std::ifstream in(file, std::ios::binary);
  if (!in) return report(core::invalid_argument("--expect " + file + " can't be read"));
  std::string content(std::istreambuf_iterator<char>(in), {});
  if (content.starts_with("\xEF\xBB\xBF")) content.erase(0, 3);
  boost::system::error_code not_json;
  const auto whole = json::parse(content, not_json);
  if (whole.is_object() && whole.as_object().contains("inputs") && whole.as_object().contains("steps"))
    return compare_lines(outcome_lines(preview, Compared::everything),
                         outcome_lines(whole.as_object(), Compared::everything), file);
  if (preview.at("inputs").at(0).at("destinations").as_array().size() > 1)
    return report(core::invalid_argument(
        "the action has several destinations: choose one with --to, or expect the output of `try --json`"));

  std::vector<std::string> expected;
  std::istringstream lines(not_json ? content : comparable(content));
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    if (!line.empty()) expected.push_back(comparable(line));
  }
  return compare_lines(outcome_lines(preview, Compared::payloads), expected, file);
} catch (const std::exception&) {
  return report(core::invalid_argument("--expect " + file +
                                       " is neither a list of messages nor the output of `try --json`"));
}

}  // namespace flexi::apps::cli
