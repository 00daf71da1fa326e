// SPDX-License-Identifier: Apache-2.0
#include "stores/mongo/upkeep.hpp"

#include "core/timestamp.hpp"
#include "stores/mongo/document.hpp"
#include "stores/mongo/removal.hpp"

namespace flexi::stores::mongo {

using core::Result;
using Clock = LedgerAccount::Clock;

namespace {

constexpr std::chrono::hours kRepeatsKept(24 * 90);
constexpr std::chrono::milliseconds kDoubtHold(60'000);  ///< by then no statement of a connection that broke is on its way any more
constexpr std::chrono::minutes kLongestIndexPause(30);
constexpr std::int64_t kRemovedAtOnce = 1'000;
constexpr int kNoSuchCollection = 26, kIndexConflict = 85, kIndexKeyConflict = 86;

/// Whether the server itself said no. Without a word of it nobody knows yet.
bool is_refused(const Session& session) { return session.code() != 0 && !session.unreachable(); }

/// By default a build waits for every voting member, also for one that is down. Standalone servers and MongoDB 4.2 refuse a quorum.
Result<void> create_index(Session& session, const std::string& collection, Bson index) {
  std::vector<Bson> one;
  one.push_back(std::move(index));
  Bson by_majority, plain;
  by_majority.text("createIndexes", collection).array("indexes", one).text("commitQuorum", "majority");
  auto made = session.command(by_majority);
  if (made || !is_refused(session)) return made;
  plain.text("createIndexes", collection).array("indexes", one);
  return session.command(plain);
}

}  // namespace

Upkeep::Upkeep(Parts parts)
    : parts_(std::move(parts)),
      retention_({.what = "log entries in MongoDB's " + parts_.options.database + "." + parts_.options.collection + ", whoever wrote them", .settings = "mongo.retention", .notice = parts_.options.retention_notice}, parts_.log) {
  watcher_ = std::thread([this] { watch(); });
  housekeeper_ = std::thread([this] { keep_house(); });
}

Upkeep::~Upkeep() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  watcher_.join();
  housekeeper_.join();
}

void Upkeep::look() {
  {
    std::lock_guard lock(mutex_);
    asked_ = true;
  }
  wake_.notify_all();
}

/// @return false when it is time to stop
bool Upkeep::pause(std::chrono::milliseconds time, bool* wake) {
  std::unique_lock lock(mutex_);
  wake_.wait_for(lock, time, [&] { return stopping_ || (wake && *wake); });
  if (wake) *wake = false;
  return !stopping_;
}

Result<void> Upkeep::check(std::optional<Session>& session) {
  FLEXI_TRY(parts_.server.resolve());
  // Anew after each failure: the driver leaves an address that failed alone for 5 s.
  if (!session) session.emplace(parts_.server.probe());
  FLEXI_TRY(session->ping());
  return keep_ledger();
}

/// In the time that a write has, not the probe's: a replica set whose majority lags behind is slow, and not away.
Result<void> Upkeep::keep_ledger() {
  if (parts_.health.well() && !parts_.ledger.due()) return core::ok();
  auto session = parts_.server.session();
  auto kept = parts_.ledger.keep(session);
  // The slot is ours for some minutes yet, and the next checkpoint says all that this one would have.
  const bool late = !kept && parts_.ledger.kept() && !session.unreachable();
  if (late && !told_of_late_ledger_)
    parts_.log.warning("MongoDB's majority is slow: the ledger's checkpoint is late", {{"error", kept.error().message}, {"detail", kept.error().detail}});
  told_of_late_ledger_ = late;
  if (late) return core::ok();
  return kept;
}

void Upkeep::watch() {
  std::optional<Session> session;
  do {
    auto checked = check(session);
    if (checked) {
      if (!parts_.health.well()) {
        up_since_ = Clock::now().time_since_epoch().count();
        parts_.health.up();
        parts_.log.info("MongoDB is available", {{"database", parts_.options.database}, {"collection", parts_.options.collection}});
      }
    } else {
      session.reset();
      if (parts_.health.down(checked.error()))
        parts_.log.warning("MongoDB can't be used", {{"error", checked.error().message}, {"detail", checked.error().detail}});
    }
  } while (pause(parts_.options.check_interval, &asked_));
  if (session && parts_.health.well()) parts_.ledger.release(*session);
}

void Upkeep::tell_of_failure(const core::Error& why) {
  parts_.log.warning("MongoDB maintenance failed, and will be retried", {{"error", why.message}, {"detail", why.detail}});
}

void Upkeep::keep_house() {
  auto next = Clock::now();
  while (pause(std::min<std::chrono::milliseconds>(parts_.options.housekeeping_interval, std::chrono::milliseconds(200)), nullptr)) {
    if (!parts_.health.well() || Clock::now() < next) continue;
    auto session = parts_.server.session();
    if (!indexed_ && Clock::now() >= next_index_) index(session);
    if (auto done = clean(session); !done) tell_of_failure(done.error());
    next = Clock::now() + parts_.options.housekeeping_interval;
  }
}

/// An index may take hours, and a connection waits for no more than seconds: the server goes on, and is asked again until it has it.
void Upkeep::index(Session& session) {
  auto made = make_indexes(session);
  if (made || session.code() != 0 || session.unreachable()) {
    index_pause_ = {};
    if (!made) tell_of_failure(made.error());
    return;
  }
  // Each abandoned call keeps waiting on the server until the build ends.
  index_pause_ = std::min<std::chrono::milliseconds>(std::max(2 * index_pause_, parts_.options.housekeeping_interval), kLongestIndexPause);
  next_index_ = Clock::now() + index_pause_;
  if (!told_of_building_) parts_.log.info("MongoDB is building indexes; searches scan all entries until it has finished", {{"detail", made.error().detail}});
  told_of_building_ = true;
}

Result<void> Upkeep::make_index(Session& session, const std::string& collection, const Bson& keys, bool sparse) {
  std::string name;  // created_at_-1__id_-1, as MongoDB's tools name them
  for (char c : keys.json()) {
    if ((c >= 'a' && c <= 'z') || c == '_' || c == '1' || c == '-') name += c;
    else if (c == ':' || c == ',') name += '_';
  }
  Bson index;
  index.document("key", keys).text("name", name);
  if (sparse) index.boolean("sparse", true);
  auto made = create_index(session, collection, std::move(index));
  if (made || !is_refused(session)) return made;
  // Somebody's own index of the same fields does as well; and one that is refused leaves all others of use.
  if (session.code() != kIndexConflict && session.code() != kIndexKeyConflict)
    parts_.log.warning("MongoDB did not build an index", {{"collection", collection}, {"index", name}, {"detail", made.error().detail}});
  return core::ok();
}

Result<void> Upkeep::make_indexes(Session& session) {
  const auto& logs = parts_.options.collection;
  Bson by_time, by_name, by_trace, by_seq, by_original, by_age;
  by_time.small_integer("created_at", -1).small_integer("created_us", -1).small_integer("_id", -1);
  by_name.small_integer("name", 1).small_integer("created_at", -1).small_integer("created_us", -1).small_integer("_id", -1);
  by_trace.small_integer("trace_id", 1);
  by_seq.small_integer("seq", 1);
  by_original.small_integer("of", 1);
  by_age.small_integer("at", 1);
  FLEXI_TRY(make_index(session, logs, by_time, false));
  FLEXI_TRY(make_index(session, logs, by_name, false));
  FLEXI_TRY(make_index(session, logs, by_trace, true));
  FLEXI_TRY(make_index(session, logs, by_seq, true));
  for (auto& field : core::kLogTexts) {
    if (!core::is_label(field)) continue;
    Bson by_text;
    by_text.small_integer(field.name, 1);
    FLEXI_TRY(make_index(session, logs, by_text, true));
  }
  FLEXI_TRY(make_index(session, parts_.ledger.repeats(), by_original, false));
  FLEXI_TRY(make_index(session, parts_.ledger.repeats(), by_seq, true));
  FLEXI_TRY(make_index(session, parts_.ledger.repeats(), by_age, false));
  FLEXI_TRY(auto there, find_text_index(session));
  if (!there && parts_.options.text_index) {
    FLEXI_TRY(make_text_index(session));
    FLEXI_TRY(there, find_text_index(session));
  }
  indexed_ = true;
  has_text_index_ = there;
  return core::ok();
}

/// Without stemming and stop words, as the embedded store searches; and without a field that names a document's language, for that of
/// another program's documents may hold anything.
Result<void> Upkeep::make_text_index(Session& session) {
  Bson keys, index;
  keys.text("name", "text").text("data", "text");
  index.document("key", keys).text("name", "flexi_text").text("default_language", "none").text("language_override", "flexi_language");
  auto made = create_index(session, parts_.options.collection, std::move(index));
  if (made || !is_refused(session)) return made;
  parts_.log.info("MongoDB has no text index; searches scan all entries", {{"detail", made.error().detail}});
  return core::ok();
}

Result<bool> Upkeep::find_text_index(Session& session) {
  Bson command;
  command.text("listIndexes", parts_.options.collection);
  bool found = false;
  auto listed = session.command(command, [&](Fields reply) {
    reply.with("cursor", [&](Fields cursor) {
      cursor.for_each("firstBatch", [&](const char*, Fields index) {
        index.with("weights", [&](Fields weights) { found = found || (weights.has("name") && weights.has("data")); });
      });
    });
  });
  if (!listed && session.code() != kNoSuchCollection) return listed.error();
  return found;
}

Result<void> Upkeep::clean(Session& session) {
  const Clock::time_point up_since{Clock::duration(up_since_)};
  const auto now = Clock::now();
  if (now - up_since >= kDoubtHold) {
    FLEXI_TRY(parts_.ledger.settle_doubts(session, now - kDoubtHold));
  }
  FLEXI_TRY(parts_.ledger.close_abandoned(session));
  FLEXI_TRY(remove_old_logs(session));
  FLEXI_TRY(remove_before(session, parts_.ledger.repeats(), "at", std::chrono::system_clock::now() - kRepeatsKept));
  return core::ok();
}

Result<void> Upkeep::remove_old_logs(Session& session) {
  if (parts_.options.retention.count() <= 0) return core::ok();
  const auto oldest = std::chrono::system_clock::now() - parts_.options.retention;
  Result<void> counted = core::ok();
  const auto removal = [&] {
    auto found = removal_before(session, parts_.options, oldest);
    if (!found) counted = found.error();
    return found;
  };
  if (!retention_.may_remove(removal)) return counted;
  FLEXI_TRY(const auto gone, remove_before(session, parts_.options.collection, "created_at", oldest));
  retention_.removed(gone, true);
  return core::ok();
}

/// The oldest first. What the ledger has not counted yet stays until it has.
Result<std::uint64_t> Upkeep::remove_before(Session& session, const std::string& collection, const char* field, core::Timestamp time) {
  FLEXI_TRY(auto counted, parts_.ledger.counted(session));
  Bson filter, older;
  older.date("$lt", split(core::to_unix_micros(time)).milliseconds);
  filter.document(field, older);
  std::uint64_t removed = 0;
  for (;;) {
    FindOptions how;
    how.projection.small_integer("seq", 1);
    how.sort.small_integer(field, 1);
    how.limit = kRemovedAtOnce;
    std::vector<ObjectId> ids;
    std::int64_t seen = 0;
    FLEXI_TRY(session.find(collection, filter, how, [&](Fields fields) {
      ++seen;
      auto id = fields.id("_id");
      auto seq = fields.integer("seq");
      if (id && (!seq || counted.holds(*seq))) ids.push_back(*id);
      return Next::more;
    }));
    if (ids.empty()) return removed;
    Bson in, those;
    in.ids("$in", ids);
    those.document("_id", in);
    FLEXI_TRY(const auto gone, session.remove(collection, those));
    removed += static_cast<std::uint64_t>(gone);
    if (seen < kRemovedAtOnce || !pause(std::chrono::milliseconds(0), nullptr)) return removed;
  }
}

}  // namespace flexi::stores::mongo
