// SPDX-License-Identifier: Apache-2.0
#include "connectors/journald/journald.hpp"

#include <unistd.h>

#include <cerrno>

#include "connectors/journald/entry.hpp"
#include "drivers/endpoint/path_pattern.hpp"

namespace flexi::connectors::journald {

using core::Result;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kMaxEntriesPerPush = 4096;

struct Options {
  std::string directory{}, begin = "earliest", format = "json";
  bool follow = true;
  FilterOptions filter{};

  void describe(runtime::OptionVisitor& v) {
    filter.describe(v);
    v.field("directory", directory, "A folder of journal files; by default /var/log/journal and /run/log/journal");
    v.field("begin", begin, "Where the first run starts", {.one_of = "earliest, latest"});
    v.field("follow", follow, "Wait for new entries");
    v.field("format", format, "json: a message is an object with the entry's fields; text: it is only its MESSAGE",
            {.one_of = "json, text"});
  }
};

/// libsystemd skips the files that it may not open, without an error.
Result<void> check_files(const std::string& directory, const core::Diagnostics& diagnostics) {
  const std::string remedy = "add this user to the group systemd-journal";
  std::string problem;
  bool can_read_any = false;
  for (const auto& pattern : journal_patterns(directory, "*.journal"))
    for (const auto& path : drivers::expand_pattern(pattern, problem)) {
      if (::access(path.c_str(), R_OK) == 0) can_read_any = true;
      else drivers::note_unreadable(path, errno, problem);
    }
  if (can_read_any && !problem.empty()) diagnostics.report("file-unreadable"_code, problem, remedy);
  if (can_read_any) return core::ok();
  if (!problem.empty()) return core::permission_denied(problem + " (" + remedy + ")");
  return core::not_found("there are no journal files in " +
                         (directory.empty() ? "/var/log/journal or /run/log/journal" : directory) +
                         ": name their folder with ?directory=");
}

class JournalSource final : public core::Source {
 public:
  explicit JournalSource(Options options) : options_(std::move(options)), filter_(options_.filter) {}

  Result<void> run(core::Intake& intake) override {
    FLEXI_TRY(check_files(options_.directory, intake.diagnostics()));
    const auto checkpoint = intake.checkpoint();
    Reader reader(options_.directory, Positions::decode(checkpoint), [&intake](std::uint64_t count) {
      intake.report_lost(count, "the systemd journal no longer has the entries at the saved position: "
                                "raise SystemMaxUse, or set Storage=persistent, in journald.conf");
    });
    FLEXI_TRY(reader.open());
    if (checkpoint.empty() && options_.begin == "latest") {
      FLEXI_TRY(reader.skip_to_end());
      intake.push(reader.checkpoint());
    }
    intake.report_connected();
    return follow(reader, intake);
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    FLEXI_TRY(check_files(options_.directory, diagnostics()));
    return std::string();
  }

 private:
  Result<void> follow(Reader& reader, core::Intake& intake) const {
    for (bool was_idle = false; !intake.stopping();) {
      FLEXI_TRY(const auto count, read_batch(reader, intake));
      if (count > 0 && !intake.push(reader.checkpoint())) break;
      // Only a wait notices rotations, so the end counts once it is found again after one.
      const bool is_caught_up = was_idle && count == 0;
      was_idle = count == 0;
      if (is_caught_up && !options_.follow) break;
      if (is_caught_up) intake.report_caught_up();
      if (!was_idle || intake.stopping()) continue;
      FLEXI_TRY(reader.wait(is_caught_up ? 200ms : 0ms));
    }
    return core::ok();
  }

  /// @return how many entries it has passed
  Result<std::size_t> read_batch(Reader& reader, core::Intake& intake) const {
    std::size_t count = 0;
    for (bool has_room = true; has_room && count < kMaxEntriesPerPush; ++count) {
      FLEXI_TRY(const bool has_entry, reader.next());
      if (!has_entry) break;
      if (!filter_.selects(reader)) continue;
      FLEXI_TRY(has_room, add(reader, intake));
    }
    return count;
  }

  Result<bool> add(const Reader& entry, core::Intake& intake) const {
    const auto& cursor = entry.cursor();
    core::Origin origin{.partition = cursor.series(), .sequence = cursor.number(), .dedup_key = cursor.text};
    if (options_.format == "text") return intake.add({.value = entry.field("MESSAGE")}, origin);
    Reader::Fields fields;
    if (!entry.read_fields(fields)) origin.defect = "some fields of the entry cannot be read: run journalctl --verify";
    FLEXI_TRY(const auto json, entry_json(std::move(fields), cursor.time()));
    return intake.add({.value = json}, origin);
  }

  const Options options_;
  const EntryFilter filter_;
};

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  Options options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!from.path.empty() || !from.hosts.empty())
    return from.wrong("has no host or path: write journald:?unit=nginx, or journald:?directory=/mnt/journal");
  if (!libsystemd.is_there()) return from.wrong("requires libsystemd, which is not installed: apt install libsystemd0");
  return std::unique_ptr<core::Source>(std::make_unique<JournalSource>(std::move(options)));
}

std::string describe_cursor(const std::string& checkpoint) {
  const auto latest = Positions::decode(checkpoint).latest();
  return latest.text.empty() ? "before the first entry" : "after the entry of " + core::to_rfc3339(latest.time());
}

}  // namespace

const Connector kConnector{
    .schemes = {"journald"},
    .addressing = {.selectors = {{.option = "directory"}, {.option = "unit"}, {.option = "app"}}},
    .source = make_source,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_cursor,
    .placement = Connector::Placement::host,
    .can_peek = true,
    .summary = "The systemd journal",
    .example = "journald:?unit=nginx",
    .order = "kept",
    .as_source = {.delivery = "once",
                  .conditions = {"Entries that journald deletes before they are read are reported as lost. A journal "
                                 "that is only in `/run` does not survive a reboot."}}};

}  // namespace flexi::connectors::journald
