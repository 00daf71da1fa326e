// SPDX-License-Identifier: Apache-2.0
#include "connectors/cron/cron.hpp"

#include <algorithm>
#include <sstream>

#include "core/diagnostics.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::cron {

using core::Result;

namespace {

std::string_view after_restore(const drivers::Endpoint&) {
  return "may repeat the last scheduled time since the backup, and skips the earlier ones";
}

const Guarantee kSourceGuarantee{.delivery = "once",
                                 .conditions = {
                                     "Of the times missed while the process was down, only the last is emitted. A "
                                     "schedule that has never emitted a message does not catch up.",
                                 }};

}  // namespace

const Connector kConnector{
    .schemes = {"cron"},
    .addressing = {.selectors = {{.option = "zone"}}},
    .source = make_source,
    .diagnose =
        [](const drivers::Endpoint& from, const core::Diagnostics& diagnostics) {
          const auto unknown = from.option("zone").empty() ? unknown_local_zone() : "";
          if (unknown.empty()) return;
          diagnostics.report("time-zone-unknown"_code,
                             "it runs in UTC, because the time zone TZ=" + unknown + " is unknown",
                             "write it like Europe/Berlin, and check that the package tzdata is installed");
        },
    .can_peek = true,
    .generates_messages = true,
    .after_restore = after_restore,
    .summary = "A message at each time of a schedule",
    .example = "cron:0 7 * * 1-5",
    .order = "kept",
    .as_source = kSourceGuarantee};

namespace {

constexpr std::chrono::milliseconds kMaxSleep{10'000};  ///< the clock may be set, or the machine suspended

std::string checkpoint_of(const Planned& planned) {
  return std::to_string(planned.at.time_since_epoch().count()) + " " + std::to_string(planned.minute);
}

std::optional<Planned> planned_of(const std::string& checkpoint) {
  std::istringstream in(checkpoint);
  std::int64_t seconds = 0;
  Planned planned;
  if (!(in >> seconds >> planned.minute)) return std::nullopt;
  planned.at = std::chrono::sys_seconds(std::chrono::seconds(seconds));
  return planned;
}

class CronSource final : public core::Source {
 public:
  CronSource(Schedule schedule, std::function<core::Timestamp()> now)
      : schedule_(std::move(schedule)), now_(std::move(now)) {}

  Result<void> run(core::Intake& intake) override {
    intake.report_connected();
    auto last =
        planned_of(intake.checkpoint()).value_or(schedule_.moment(std::chrono::floor<std::chrono::seconds>(now_())));
    // In a cluster, a time may fall between two owners even before the first message.
    if (intake.checkpoint().empty() && intake.member() != core::Intake::Member::only &&
        !intake.push(checkpoint_of(last)))
      return core::ok();
    for (auto next = schedule_.next(last); next && !intake.stopping();) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(next->at - now_());
      if (left.count() > 0) {
        intake.report_caught_up();
        intake.sleep(std::min(left, kMaxSleep));
        continue;
      }
      // Of several missed times, only the last is delivered.
      const auto following = schedule_.next(*next);
      if (!following || following->at == next->at || following->at > now_()) {
        runtime::JsonWriter json;
        json.begin_object().field("planned", next->text).end_object();
        intake.add({.value = json.take()}, {.dedup_key = next->text + " " + std::to_string(next->minute)});
        if (!intake.push(checkpoint_of(*next))) break;
      }
      next = following;
    }
    return core::ok();
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    const auto next = schedule_.next(schedule_.moment(std::chrono::floor<std::chrono::seconds>(now_())));
    return next ? "next at " + next->text : std::string();
  }

 private:
  const Schedule schedule_;
  const std::function<core::Timestamp()> now_;
};

struct Options {
  std::string zone{};
  void describe(runtime::OptionVisitor& v) {
    v.field("zone", zone, "The time zone, such as Europe/Berlin; by default this machine's");
  }
};

}  // namespace

std::unique_ptr<core::Source> make_source(Schedule schedule, std::function<core::Timestamp()> now) {
  return std::make_unique<CronSource>(std::move(schedule), std::move(now));
}

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  Options options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!from.hosts.empty()) return from.wrong("has no host: write cron:0 7 * * 1-5");
  auto schedule = Schedule::parse(from.path, options.zone);
  if (!schedule) return from.wrong(schedule.error().message);
  return make_source(std::move(schedule).value(), [] { return std::chrono::system_clock::now(); });
}

}  // namespace flexi::connectors::cron
