// SPDX-License-Identifier: Apache-2.0
#include "services/lab/plan.hpp"

#include <algorithm>

#include "runtime/text/json.hpp"

namespace flexi::services::lab {

using core::Result;
using core::Via;
using runtime::JsonObject;

void LabOptions::describe(runtime::OptionVisitor& v) {
  v.field("enabled", enabled, "Administrators may compare the transports with real messages (POST /lab/runs)");
  v.field("max_rate", max_rate, "Maximum requests per second of a run, per transport", {.least = 1, .most = 1'000'000});
  v.field("max_seconds", max_seconds, "Longest run, in seconds", {.least = 1, .most = 3'600});
  v.field("max_in_flight", max_in_flight, "Maximum requests in flight of a run, per transport", {.least = 1, .most = 100'000});
  v.field("max_payload_bytes", max_payload_bytes, "Largest text of a run's messages, each of which is stored", {.least = 1, .most = 1 << 28});
  v.field("patience", patience, "How long a run waits at its end for accepted messages to be stored", {.least = 0, .most = std::chrono::minutes(10)});
}

namespace {

constexpr Via kRaced[] = {Via::http, Via::grpc, Via::rpc, Via::amqp};  ///< where nothing else is said

/// @param limit the option that says the most
Result<std::int64_t> number(const JsonObject& params, const char* name, std::int64_t otherwise, std::int64_t least, std::int64_t most, const char* limit) {
  FLEXI_TRY(auto given, params.integer(name));
  const auto value = given.value_or(std::min(otherwise, most));
  if (value < least || value > most)
    return core::invalid_argument(std::string(name) + " must be " + std::to_string(least) + " to " + std::to_string(most) + " (lab." + limit + ")");
  return value;
}

Result<std::vector<Via>> read_ways(const JsonObject& params) {
  FLEXI_TRY(auto names, params.strings("ways"));
  if (!names) return std::vector<Via>(std::begin(kRaced), std::end(kRaced));
  std::vector<Via> ways;
  for (auto& name : *names) {
    const auto via = core::via_from(name);
    if (!via || *via == Via::automatic) return core::invalid_argument("ways must be chosen from " + core::list_vias());
    if (std::find(ways.begin(), ways.end(), *via) != ways.end()) return core::invalid_argument("ways has " + name + " twice");
    ways.push_back(*via);
  }
  if (ways.empty()) return core::invalid_argument("ways must name at least one transport");
  return ways;
}

Result<core::LogEntry> read_entry(const JsonObject& params, const LabOptions& options, const PayloadCheck& check) {
  FLEXI_TRY(auto text, params.json("payload"));
  if (!text) return core::LogEntry{"lab", "a message of the lab"};
  const auto wrong = [](core::Error error) {
    error.message = "payload: " + error.message;
    return error;
  };
  auto fields = JsonObject::parse(*text);
  if (!fields) return wrong(core::invalid_argument("must be an object with name and data"));
  core::LogEntry entry;
  std::size_t bytes = 0;
  for (auto& [name, own, extra] : core::kLogTexts) {
    auto found = fields.value().string(name);
    if (!found) return wrong(found.error());
    if (!found.value() && !extra) return wrong(core::invalid_argument(std::string(name) + " is required"));
    entry.*own = std::move(found.value()).value_or("");
    bytes += (entry.*own).size();
  }
  if (auto known = fields.value().nothing_unknown(); !known) return wrong(known.error());
  if (static_cast<std::int64_t>(bytes) > options.max_payload_bytes)
    return wrong(core::invalid_argument("must be at most " + std::to_string(options.max_payload_bytes) + " bytes (lab.max_payload_bytes)"));
  if (auto right = check ? check(entry) : core::ok(); !right) return wrong(right.error());
  return entry;
}

}  // namespace

Result<Plan> read_plan(std::string_view json, const LabOptions& options, const PayloadCheck& check) {
  FLEXI_TRY(auto params, JsonObject::parse(json));
  Plan plan;
  FLEXI_TRY(plan.ways, read_ways(params));
  FLEXI_TRY(plan.entry, read_entry(params, options, check));
  FLEXI_TRY(auto ack, params.string("ack"));
  if (ack && !core::ack_from(*ack)) return core::invalid_argument("ack must be accepted or stored");
  if (ack) plan.ack = *core::ack_from(*ack);
  FLEXI_TRY(plan.rate, number(params, "rate", plan.rate, 0, options.max_rate, "max_rate"));
  FLEXI_TRY(auto seconds, number(params, "seconds", plan.length.count(), 1, options.max_seconds, "max_seconds"));
  plan.length = std::chrono::seconds(seconds);
  FLEXI_TRY(plan.in_flight, number(params, "in_flight", plan.in_flight, 1, options.max_in_flight, "max_in_flight"));
  FLEXI_TRY(params.nothing_unknown());
  return plan;
}

}  // namespace flexi::services::lab
