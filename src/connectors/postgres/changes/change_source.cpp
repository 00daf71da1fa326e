// SPDX-License-Identifier: Apache-2.0
// Sets up the publication and the slot. Nothing is created before all checks have passed.
#include "connectors/postgres/changes/change_source.hpp"

#include <algorithm>
#include <random>

#include "connectors/postgres/changes/capture.hpp"
#include "connectors/postgres/changes/early_connections.hpp"
#include "connectors/postgres/changes/publication_guard.hpp"
#include "connectors/postgres/changes/replication_connection.hpp"
#include "connectors/postgres/changes/slots.hpp"
#include "connectors/postgres/changes/snapshot_source.hpp"
#include "connectors/postgres/changes/table_state.hpp"
#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "core/error_codes.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/mirror_reader.hpp"
#include "tables/read/single_snapshot.hpp"
#include "tables/read/snapshot_jobs.hpp"
#include "tables/structure/omissions.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

namespace {

constexpr std::size_t kMaxSlotName = 63;
constexpr std::string_view kSlotCharacters = "abcdefghijklmnopqrstuvwxyz0123456789_";
/// A new slot waits for all transactions that are open.
constexpr std::chrono::hours kSlotCreationTimeout{24};

core::Error changes_missed(const std::string& cause) {
  constexpr const char* kAdvice =
      "To begin again with a snapshot, empty any mirror and run `flexiconnect sources reset LABEL`, or "
      "`copy --restart`";
  return core::invalid_argument(cause + ", so changes are missing. " + kAdvice);
}

/// The result is stored, because the server's WAL will grow beyond the position again.
Result<void> check_not_restored(Capture& capture) {
  auto& position = capture.position;
  FLEXI_TRY(const auto rows, capture.catalog.ask("SELECT pg_current_wal_lsn()::text"));
  const auto end = parse_lsn(rows.text(0, 0));
  position.has_diverged |=
      end < position.lsn ||
      std::ranges::any_of(position.snapshot_lsns, [end](auto& entry) { return end < entry.second; });
  if (!position.has_diverged) return core::ok();
  capture.intake.push(position.str());
  return changes_missed(
      "the server has been restored to an earlier state, or has failed over to a standby that was behind");
}

class ChangeSource final : public core::Source {
 public:
  ChangeSource(TableAddress address, ChangeOptions options, std::string database, std::string default_slot, bool peek)
      : address_(std::move(address)), options_(std::move(options)), database_(std::move(database)),
        default_slot_(std::move(default_slot)), peek_(peek) {}

  Result<void> run(core::Intake& intake) override {
    for (;;) {
      auto result = peek_ ? peek(intake) : capture(intake);
      if (intake.stopping() || (result && peek_)) return core::ok();
      guard_ = {};
      if (!result) return named(std::move(result).error());
      while (!intake.flush(std::chrono::seconds(1)) && !intake.stopping()) continue;
    }
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    const auto deadline = std::chrono::steady_clock::now() + core::Destination::kTimeout;
    auto found = inspect([deadline] { return std::chrono::steady_clock::now() > deadline; });
    return found ? std::move(found) : named(std::move(found).error());
  }

  Result<core::SourcePlan> plan() override {
    FLEXI_TRY(auto catalog, Catalog::open(address_, {}));
    FLEXI_TRY(const auto choice, TableChoice::of(catalog, {.selection = selection_,
                                                           .publication = options_.publication,
                                                           .use = TableUse::preview}));
    core::SourcePlan plan;
    for (const auto& table : choice.tables)
      plan.tables.push_back({.name = table.display_name(), .estimated_rows = table.estimated_rows});
    FLEXI_TRY(plan.not_copied, list_not_copied(catalog));
    for (const auto& checked : {catalog.check_wal_level(), check_replication(catalog, {}), check_tables(catalog)})
      if (!checked) plan.problems.push_back(checked.error().message);
    return plan;
  }

  Result<std::optional<std::uint64_t>> retained_bytes(const std::string& checkpoint,
                                                      const std::function<bool()>& interrupted) override {
    const auto position = ChangePosition::parse(checkpoint);
    FLEXI_TRY(auto catalog, Catalog::open(address_, interrupted));
    FLEXI_TRY(const auto slot, catalog.slot(position ? position->slot : configured_slot()));
    return slot && slot->is_ours ? std::optional(slot->retained_bytes) : std::nullopt;
  }

 private:
  using Interrupted = std::function<bool()>;
  using Published = std::optional<std::set<std::uint32_t>>;

  core::Error named(core::Error error) const {
    return error.code == kNotConnected ? error : about(address_, std::move(error));
  }
  const std::string& configured_slot() const { return options_.slot.empty() ? default_slot_ : options_.slot; }
  const std::string& publication_of(const std::string& slot) const {
    return options_.publication.empty() ? slot : options_.publication;
  }

  /// For a start: all of them must be readable.
  Result<std::vector<CapturedTable>> find_tables(Catalog& catalog) const {
    FLEXI_TRY(auto choice, TableChoice::of(catalog, {.selection = selection_,
                                                     .publication = options_.publication,
                                                     .use = peek_ ? TableUse::preview : TableUse::changes}));
    if (!choice.refusals.empty()) return choice.error();
    return std::move(choice.tables);
  }

  Capture new_capture(core::Intake& intake, Catalog& catalog) {
    return {.intake = intake,
            .catalog = catalog,
            .selection = selection_,
            .progress = progress_,
            .database = database_,
            .publication = options_.publication,
            .takes_snapshots = options_.snapshot,
            .owns_publication = options_.publication.empty(),
            .events = options_.events,
            .reads_whole_rows = options_.whole_rows,
            .jobs = options_.jobs};
  }

  Result<Catalog> open_catalog(const core::Intake& intake) const {
    const Interrupted interrupted = [&intake] { return intake.stopping(); };
    return Catalog::open(address_, interrupted, intake.stall_timeout());
  }

  Result<ReplicationConnection> connect_replication(Capture& capture, EarlyConnections& early) const {
    if (auto opened = early.take_replication()) return std::move(*opened);
    const Interrupted interrupted = [&capture] { return capture.intake.stopping(); };
    return ReplicationConnection::open(address_, capture.catalog, interrupted, capture.intake.stall_timeout());
  }

  Result<std::string> inspect(const Interrupted& interrupted) const {
    FLEXI_TRY(auto catalog, Catalog::open(address_, interrupted));
    FLEXI_TRY(catalog.check_wal_level());
    FLEXI_TRY(check_replication(catalog, interrupted));
    FLEXI_TRY(check_tables(catalog));
    return std::string();
  }

  Result<void> check_replication(Catalog& catalog, const Interrupted& interrupted) const {
    FLEXI_TRY(ReplicationConnection::open(address_, catalog, interrupted, core::Intake::kDefaultStallTimeout));
    return core::ok();
  }

  Result<void> check_tables(Catalog& catalog) const {
    FLEXI_TRY(const auto tables, find_tables(catalog));
    const auto& publication = publication_of(configured_slot());
    FLEXI_TRY(const auto published, catalog.published_tables(publication));
    FLEXI_TRY(publication_statement(catalog, tables, options_.publication.empty() ? "flexiconnect" : publication,
                                    published));
    return check_generated_columns(catalog, publication, tables, diagnostics());
  }

  static Result<void> check_generated_columns(Catalog& catalog, const std::string& publication,
                                              const std::vector<CapturedTable>& tables,
                                              const core::Diagnostics& diagnostics) {
    FLEXI_TRY(const auto sql, generated_columns_statement(catalog, publication, tables));
    if (!sql.empty())
      diagnostics.report("publication-blocks-writes"_code,
                         "the publication omits generated columns of a replica identity, so the application's UPDATEs "
                         "and DELETEs fail",
                         "To fix it: " + sql);
    return core::ok();
  }

  Result<void> peek(core::Intake& intake) {
    FLEXI_TRY(auto catalog, open_catalog(intake));
    auto capture = new_capture(intake, catalog);
    FLEXI_TRY(capture.tables, find_tables(catalog));
    FLEXI_TRY(restrict_tables(capture));
    intake.report_connected();
    FLEXI_TRY(begin_snapshot(catalog, {}));
    FLEXI_TRY(read_snapshots(capture, address_, 0));
    if (!capture.has_all_snapshots())
      return core::invalid_argument("a table was altered during the preview: run it again");
    return core::ok();
  }

  static Result<void> restrict_tables(Capture& capture) {
    auto& catalog = capture.second_catalog ? *capture.second_catalog : capture.catalog;
    FLEXI_TRY(const auto states, TableState::read(catalog, capture.tables, capture.publication));
    for (auto& table : capture.tables) table.version = states.at(table.oid).version();
    return capture.catalog.restrict_all(capture.tables, capture.publication);
  }

  Result<void> capture(core::Intake& intake) {
    guard_ = {};
    const auto stored = ChangePosition::parse(intake.checkpoint()).value_or(ChangePosition{.slot = configured_slot()});
    EarlyConnections early(intake);
    // Only once, so that a retry does not double a refused login.
    if (stored.lsn == 0 && options_.snapshot && !has_run_) early.start(address_);
    has_run_ = true;
    FLEXI_TRY(auto catalog, open_catalog(intake));
    early.allow_catalog();

    FLEXI_TRY(catalog.check_wal_level());
    auto capture = new_capture(intake, catalog);
    auto& position = capture.position = stored;
    if (!options_.slot.empty() && options_.slot != position.slot)
      return changes_missed("its position belongs to the slot " + position.slot);
    capture.publication = publication_of(position.slot);

    FLEXI_TRY(capture.owns_publication ? repair_publication(catalog, capture.publication) : core::ok());
    FLEXI_TRY(const bool has_slot, check_slot(capture));
    FLEXI_TRY(check_not_restored(capture));
    tables::announce_omissions(intake, [&catalog] { return list_not_copied(catalog); });
    FLEXI_TRY(choose_tables(capture));
    FLEXI_TRY(auto replication, connect_replication(capture, early));
    capture.origin = database_ + " on system " + replication.system_id;
    FLEXI_TRY(catalog.check_free_slots(has_slot ? 0 : 1));
    FLEXI_TRY(publish(capture));
    if (capture.owns_publication) guard_ = guard_publication(address_, capture.publication);
    capture.second_catalog = early.take_catalog();
    FLEXI_TRY(restrict_tables(capture));
    if (!capture.has_all_snapshots()) {
      FLEXI_TRY(take_snapshot(capture, std::move(replication.connection), has_slot));
      if (intake.stopping() || !capture.has_all_snapshots()) return core::ok();
      FLEXI_TRY(replication, connect_replication(capture, early));
    }
    return read_changes(capture, *replication.connection);
  }

  /// @return whether it exists
  Result<bool> check_slot(Capture& capture) const {
    const auto& position = capture.position;
    const auto slot = "the replication slot " + position.slot;
    FLEXI_TRY(auto state, capture.catalog.slot(position.slot));
    // In a cluster, a frozen former owner would keep the slot until wal_sender_timeout.
    if (state && state->is_ours && state->reader_pid != 0 && position.lsn != 0 &&
        capture.intake.member() != core::Intake::Member::only)
      (void)capture.catalog.ask("SELECT pg_terminate_backend($1::int)", {pg::number(state->reader_pid)});
    // The server takes a moment to notice that our previous connection has ended.
    for (int attempt = 0;
         attempt < 20 && state && state->reader_pid != 0 && capture.intake.sleep(std::chrono::milliseconds(50));
         ++attempt) {
      FLEXI_TRY(state, capture.catalog.slot(position.slot));
    }
    if (state && !state->is_ours)
      return core::invalid_argument(slot + " belongs to another database or plug-in: name another with ?slot=");
    if (state && state->reader_pid != 0)
      return core::unavailable(slot + " is in use by the server process " + std::to_string(state->reader_pid));
    if (position.lsn == 0 && state && state->is_lost) {
      FLEXI_TRY(capture.catalog.ask("SELECT pg_drop_replication_slot($1::name)", {pg::text(position.slot)}));
      return false;
    }
    if (position.lsn == 0) return state.has_value();
    if (!state) return changes_missed(slot + " no longer exists (it was dropped, or lost in a failover or restore)");
    if (state->is_lost) return changes_missed(slot + " fell behind max_slot_wal_keep_size and was invalidated");
    if (state->confirmed > position.lsn)
      return changes_missed(slot + " has been advanced by another reader, or this data folder was restored");
    return true;
  }

  /// @return what makes the publication match the tables; empty: nothing is needed
  Result<std::string> publication_statement(Catalog& catalog, const std::vector<CapturedTable>& tables,
                                            const std::string& name, const Published& published) const {
    const bool is_own = options_.publication.empty();
    std::string all, missing;
    for (const auto& table : tables) {
      all.append(all.empty() ? "" : ", ").append(table.only());
      if (!published || !published->contains(table.oid))
        missing.append(missing.empty() ? "" : ", ").append(table.only());
    }
    // SET TABLE locks every table, which could deadlock with a migration, so it is used only to remove some.
    const auto is_published = [&published](const CapturedTable& table) { return published->contains(table.oid); };
    const bool has_surplus =
        is_own && published && std::ranges::count_if(tables, is_published) != std::ssize(*published);
    if (missing.empty() && !has_surplus) return std::string();
    const std::string generated = catalog.major_version() >= 18 ? ", publish_generated_columns = stored" : "";
    auto sql =
        !published
            ? "CREATE PUBLICATION " + quoted_name(name) + " FOR TABLE " + all +
                  " WITH (publish_via_partition_root = true" + generated + ")"
            : "ALTER PUBLICATION " + quoted_name(name) + (has_surplus ? " SET TABLE " + all : " ADD TABLE " + missing);
    FLEXI_TRY(const auto prerequisite, generated_columns_statement(catalog, name, tables));
    if (!is_own && !prerequisite.empty()) sql = prerequisite + "; " + sql;
    if (!is_own)
      return core::invalid_argument(
          "the publication does not have all tables (a partitioned one needs publish_via_partition_root). To fix it: " +
          sql);
    FLEXI_TRY(const auto may_create, catalog.ask("SELECT has_database_privilege(current_database(), 'CREATE')"));
    if (std::ranges::all_of(tables, &CapturedTable::is_owned) && (published || may_create.integer(0, 0) != 0))
      return sql;
    return core::with_code(tables::kCannotFollow,
                           core::invalid_argument("the role may not publish these tables. Add ?publication=" + name +
                                                  " after their owner has run: " + sql));
  }

  Result<void> publish(Capture& capture) const {
    auto& position = capture.position;
    FLEXI_TRY(const auto published, capture.catalog.published_tables(capture.publication));
    if (!published && position.lsn != 0)
      return changes_missed("the publication " + capture.publication + " no longer exists");
    FLEXI_TRY(const auto sql, publication_statement(capture.catalog, capture.tables, capture.publication, published));
    FLEXI_TRY(check_generated_columns(capture.catalog, capture.publication, capture.tables,
                                      capture.intake.diagnostics()));
    mark_outdated_tables(capture, published.value_or(std::set<std::uint32_t>()));
    // Once the publication is altered, nothing else tells that a table had left it.
    if (position.lsn != 0 && !(capture.intake.push(position.str()) && capture.intake.flush(std::chrono::seconds(30))))
      return core::unavailable("its position cannot be saved");
    if (!sql.empty()) {
      FLEXI_TRY(capture.catalog.ask(sql));
    }
    return core::ok();
  }

  /// An existing slot is kept, and a temporary one provides the snapshot.
  Result<void> take_snapshot(Capture& capture, std::unique_ptr<pg::BlockingConnection> replication,
                             bool has_slot) const {
    auto& position = capture.position;
    FLEXI_TRY(capture.catalog.check_free_slots(1));
    const auto name = has_slot ? "flexiconnect_snapshot_" + std::to_string(std::random_device()()) + " TEMPORARY"
                               : quoted_name(position.slot);
    if (!has_slot)
      capture.intake.report_notice("creating the replication slot " + position.slot +
                                   ", once open transactions have ended. It retains WAL whenever this source is not "
                                   "running: see `flexiconnect slots --help`");
    else if (position.lsn == 0 && options_.slot.empty())
      capture.intake.report_notice(
          "taking over the existing replication slot " + position.slot +
          ". If another installation reads it, that one will need a reset: give each its own slot with ?slot=");
    const auto* options =
        !has_slot && capture.catalog.major_version() >= 17 ? "(SNAPSHOT 'export', FAILOVER true)" : "EXPORT_SNAPSHOT";
    auto created =
        replication->run("CREATE_REPLICATION_SLOT " + name + " LOGICAL pgoutput " + options, kSlotCreationTimeout);
    if (!created) return with_server_words(std::move(created).error());
    const auto lsn = parse_lsn(created.value().text(0, 1));
    if (position.lsn == 0) position.first_lsn = position.lsn = lsn;
    capture.intake.report_connected();
    if (options_.snapshot) {
      FLEXI_TRY(begin_snapshot(capture.catalog, std::string(created.value().text(0, 2))));
    }
    replication.reset();  // ends the exporting transaction, and drops a temporary slot
    if (options_.snapshot) return read_snapshots(capture, address_, lsn);
    for (const auto& table : capture.tables) position.tables[table.quoted()] = table.oid;
    capture.intake.push(position.str());
    return core::ok();
  }

  const TableAddress address_;
  const ChangeOptions options_;
  const std::string database_, default_slot_;
  const bool peek_;
  const tables::Selection selection_{options_.changes, options_.exclude};
  std::map<std::uint32_t, core::TableProgress> progress_;
  bool has_run_ = false;
  std::jthread guard_;  ///< keeps running while a snapshot is suspended
};

}  // namespace

/// Slots are shared by all databases of a server, and an action may have several sources.
std::string default_slot(const std::string& reader, const std::string& database, const std::string& tables) {
  auto name = runtime::in_lower_case(reader.substr(0, 50));
  std::ranges::replace_if(name, [](char c) { return !kSlotCharacters.contains(c); }, '_');
  if (reader.starts_with(tables::kMirrorReaderPrefix)) return name;
  return name + "_" + std::to_string(runtime::murmur64(reader + "\n" + database + "\n" + tables) % 1'000'000'000);
}

void ChangeOptions::describe(runtime::OptionVisitor& v) {
  v.field("changes", changes,
          "Tables or patterns with *, separated by commas, whose inserts, updates, deletes and truncates are read; the "
          "address then ends with the database");
  v.field("exclude", exclude, "With changes: tables or patterns to leave out");
  v.field("snapshot", snapshot, "With changes: begin with the rows that the tables have");
  tables::describe_follow_option(v, follow);
  tables::describe_jobs_option(v, jobs);
  v.field("slot", slot, "With changes: the replication slot; by default one that is named after the action");
  v.field(
      "publication", publication,
      "With changes: an existing publication, which is never altered; by default one is created under the slot's name");
  v.field("whole_rows", whole_rows,
          "With changes: read the large values that an update left unchanged from the table; on by itself if the steps "
          "of a mirror need them");
  events.describe_with_decimals(v);
}

Result<std::unique_ptr<core::Source>> make_change_source(const drivers::Endpoint& from, const ChangeOptions& options,
                                                         const TableAddress::Tls& tls) {
  for (const auto& [name, value] : from.options)
    if (name == "cursor" || name == "payload" || name == "listen" || name == "poll")
      return from.wrong("option " + name + " has no effect with changes");
  const auto database = from.path.substr(0, from.path.find('/'));
  if (runtime::parse_list(options.changes).empty() || from.path.size() > database.size() + 1)
    return from.wrong("the tables are named by the option alone: write "
                      "postgres://user:password@host/database?changes=orders,customers");
  if (const auto problem = options.events.problem(); !problem.empty()) return from.wrong(problem);
  if (options.slot.size() > kMaxSlotName || options.slot.find_first_not_of(kSlotCharacters) != std::string::npos)
    return from.wrong("option slot must have at most 63 lower-case letters, digits and underscores");
  FLEXI_TRY(auto address, TableAddress::of_database(from, tls));
  if (!options.follow && !options.snapshot)
    return from.wrong("with snapshot=no and follow=no there is nothing to read");
  if (!options.follow && !options.publication.empty())
    return from.wrong("a single snapshot ignores publications and their filters: remove the option publication");
  if (!options.follow) {
    auto named = options;
    if (named.slot.empty()) named.slot = default_slot(from.reader, database, options.changes);
    return make_snapshot_source(std::move(address), std::move(named), database);
  }
  return std::unique_ptr<core::Source>(std::make_unique<ChangeSource>(std::move(address), options, database,
                                                                      default_slot(from.reader, database,
                                                                                   options.changes),
                                                                      from.peek));
}

}  // namespace flexi::connectors::postgres
