// SPDX-License-Identifier: Apache-2.0
#include "connectors/cron/cron.hpp"

#include <algorithm>
#include <sstream>

#include "runtime/text/json.hpp"

namespace flexi::connectors::cron {

using core::Result;

const EndpointKind kKind{.schemes = {"cron"}, .source = make_source};

namespace {

constexpr std::chrono::seconds kSettle{30};
constexpr std::chrono::milliseconds kLongestWait{10'000};  ///< somebody may set the clock, or wake the machine

std::string position_of(const Planned& planned) { return std::to_string(planned.at.time_since_epoch().count()) + " " + std::to_string(planned.minute); }

std::optional<Planned> planned_of(const std::string& position) {
  std::istringstream in(position);
  std::int64_t seconds = 0;
  Planned planned;
  if (!(in >> seconds >> planned.minute)) return std::nullopt;
  planned.at = std::chrono::sys_seconds(std::chrono::seconds(seconds));
  return planned;
}

class Clock final : public Source {
 public:
  Clock(Schedule schedule, std::function<core::Timestamp()> now) : schedule_(std::move(schedule)), now_(std::move(now)) {}

  Result<void> run(Intake& intake) override {
    intake.connected();
    auto last = planned_of(intake.position()).value_or(schedule_.moment(std::chrono::floor<std::chrono::seconds>(now_())));
    for (auto next = schedule_.next(last); next && !intake.stopping();) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(next->at - now_());
      if (left.count() > 0) {
        intake.wait(std::min(left, kLongestWait));
        continue;
      }
      // Of those that were missed the last is made up for.
      const auto behind = schedule_.next(*next);
      if (!behind || behind->at == next->at || behind->at > now_()) {
        runtime::JsonWriter json;
        json.begin_object().field("planned", next->text).end_object();
        if (!intake.give({.content = {.bytes = json.take()}, .place = next->text + " " + std::to_string(next->minute), .position = position_of(*next)})) break;
      }
      next = behind;
    }
    intake.settle(kSettle);
    return core::ok();
  }

  Result<std::string> look() override {
    const auto next = schedule_.next(schedule_.moment(std::chrono::floor<std::chrono::seconds>(now_())));
    return next ? "next at " + next->text : std::string();
  }

 private:
  const Schedule schedule_;
  const std::function<core::Timestamp()> now_;
};

struct Options {
  std::string zone{};
  void describe(runtime::OptionVisitor& v) { v.field("zone", zone, "Whose clock counts, as Europe/Berlin; this machine's unless set"); }
};

}  // namespace

std::unique_ptr<Source> make_source(Schedule schedule, std::function<core::Timestamp()> now) {
  return std::make_unique<Clock>(std::move(schedule), std::move(now));
}

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  Options options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!from.hosts.empty()) return from.wrong("has no host: write cron:0 7 * * 1-5");
  auto schedule = Schedule::parse(from.path, options.zone);
  if (!schedule) return from.wrong(schedule.error().message);
  return make_source(std::move(schedule).value(), [] { return std::chrono::system_clock::now(); });
}

}  // namespace flexi::connectors::cron
