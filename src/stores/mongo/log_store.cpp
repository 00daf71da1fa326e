// SPDX-License-Identifier: Apache-2.0
#include "stores/mongo/log_store.hpp"

#include <algorithm>
#include <map>
#include <thread>

#include "core/timestamp.hpp"
#include "runtime/async/blocking_pool.hpp"
#include "runtime/page_budget.hpp"
#include "stores/mongo/document.hpp"
#include "stores/mongo/log_query.hpp"
#include "stores/mongo/upkeep.hpp"
#include "stores/mongo/writer.hpp"

namespace flexi::stores::mongo {

using core::Result;

namespace {

constexpr int kIndexNotFound = 27, kMaxTimeExpired = 50;
constexpr std::int64_t kCommonWord = 5'000;            ///< entries; counting stops here
constexpr std::chrono::milliseconds kPatience{1'000};  ///< for parts of words, where whole ones can be had from an index

/// Collects entries until the page is full.
class PageBuilder {
 public:
  PageBuilder(std::size_t limit, Match match) : limit_(limit) { page_.whole_words = match == Match::whole_words; }
  /// @return false when the page was full: this entry belongs to the next page
  bool add(const LogPosition& position, core::LogRecord record) {
    std::string extras;
    for (auto& [name, text, extra] : core::kLogTexts)
      if (extra) extras += record.*text;
    if (page_.records.size() == limit_ || !budget_.take({record.name, record.data, extras, record.hops})) {
      page_.next = to_cursor(last_);
      return false;
    }
    last_ = position;
    last_.whole_words = page_.whole_words;
    page_.records.push_back(std::move(record));
    return true;
  }
  std::size_t room() const { return limit_ + 1 - page_.records.size(); }
  core::LogPage take() { return std::move(page_); }

 private:
  std::size_t limit_;
  runtime::PageBudget budget_;
  LogPosition last_{};
  core::LogPage page_;
};

class Store final : public MongoLogStore {
 public:
  Store(MongoOptions options, runtime::LogSink& log) : options_(std::move(options)), log_(log), health_(options_.on_health), ledger_(options_) {}
  /// What refers to others goes first.
  ~Store() override {
    readers_.reset();
    writer_.reset();
    upkeep_.reset();
  }

  Result<void> start(runtime::Metrics& metrics) {
    FLEXI_TRY(server_, Server::make(options_));
    upkeep_ = std::make_unique<Upkeep>(Upkeep::Parts{options_, *server_, ledger_, health_, log_});
    auto look = [upkeep = upkeep_.get()] { upkeep->look(); };
    writer_ = std::make_unique<Writer>(Writer::Parts{options_, *server_, ledger_, health_, std::move(look), log_, metrics});
    readers_ = std::make_unique<runtime::BlockingPool>(
        runtime::BlockingPoolOptions{.name = "the log database",
                                     .threads = static_cast<unsigned>(options_.read_connections),
                                     .queue_limit = static_cast<std::size_t>(options_.read_queue_limit)});
    return core::ok();
  }

  Result<void> wait_until_ready(std::chrono::milliseconds time) override {
    const auto end = std::chrono::steady_clock::now() + time;
    while (!health_.well() && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(std::chrono::milliseconds(5));
    if (!health_.well()) return health_.why();
    return core::ok();
  }

  core::awaitable<Result<core::Appended>> append(core::LogRecord record, core::CallContext context) override {
    return writer_->append(std::move(record), std::move(context));
  }
  core::awaitable<Result<core::LogPage>> list(core::LogQuery query, core::CallContext context) override;
  core::awaitable<Result<std::uint64_t>> count(core::LogQuery query, core::CallContext context) override;
  core::awaitable<Result<core::FoundLog>> find(core::MessageId id, core::CallContext context) override;
  core::awaitable<Result<core::KnownIds>> known(std::vector<core::MessageId> ids, core::CallContext context) override;

  std::string_view source_name() const override { return "mongodb"; }
  core::awaitable<Result<std::vector<core::Account>>> accounts(core::CallContext context) override;

 private:
  /// Runs a reading job on a thread that may block.
  template <class Job>
  auto read(core::CallContext context, Job job) -> core::awaitable<std::invoke_result_t<Job&, Session&>> {
    using R = std::invoke_result_t<Job&, Session&>;
    auto guarded = [this, context, job = std::move(job)]() mutable -> R {
      if (!health_.well()) return health_.why();
      auto session = server_->session();
      auto result = job(session);
      if (result) return result;
      if (session.unreachable()) health_.down(result.error());
      if (result.error().kind == core::ErrorKind::unavailable) upkeep_->look();
      if (context.expired()) return core::deadline_exceeded("the search took too long, narrow it or allow more time", result.error().detail);
      return result;
    };
    return readers_->run(std::move(guarded), std::move(context));
  }

  /// What the server may spend: the caller waits no longer, and the connection neither.
  std::chrono::milliseconds time_for(const core::CallContext& context) const {
    return std::max(std::chrono::milliseconds(1), std::min(context.remaining(), options_.socket_timeout * 9 / 10));
  }
  core::Timestamp oldest_kept() const {
    return options_.retention.count() > 0 ? std::chrono::system_clock::now() - options_.retention : core::Timestamp::min();
  }
  /// Expired entries wait to be removed, but nobody sees them meanwhile.
  LogRange range_of(const core::LogQuery& query) const {
    LogRange range;
    if (query.since) range.least = core::to_unix_micros(*query.since);
    if (query.until) range.end = core::to_unix_micros(*query.until);
    if (options_.retention.count() > 0) range.least = std::max(range.least, core::to_unix_micros(oldest_kept()));
    return range;
  }
  struct Search {
    core::LogQuery query;
    LogWords words;
    LogRange range;
    core::CallContext context;
  };
  Result<core::LogPage> page(Session& session, const Search& search, const std::optional<LogPosition>& after);
  Result<core::LogPage> read_by_rarest_word(Session& session, Search search, const std::optional<LogPosition>& after);
  Result<core::LogPage> read_page(Session& session, const Search& search, std::optional<LogPosition> after, Match match, std::chrono::milliseconds time);
  Result<bool> fill(Session& session, const Search& search, std::optional<LogPosition> after, bool dated, Match match, std::chrono::milliseconds time,
                    PageBuilder& page);
  Result<std::uint64_t> count_now(Session& session, const core::LogQuery& query, const LogWords& words, const LogRange& range, const core::CallContext& context);
  Result<std::uint64_t> count_kind(Session& session, const core::LogQuery& query, const LogWords& words, const LogRange& range, bool dated, const core::CallContext& context);
  Result<core::FoundLog> find_now(Session& session, const core::MessageId& id);
  Result<core::KnownIds> known_now(Session& session, const std::vector<core::MessageId>& ids);

  const MongoOptions options_;
  runtime::LogSink& log_;
  Health health_;
  Ledger ledger_;
  std::unique_ptr<Server> server_;
  std::unique_ptr<Upkeep> upkeep_;
  std::unique_ptr<Writer> writer_;
  std::unique_ptr<runtime::BlockingPool> readers_;
};

core::awaitable<Result<core::LogPage>> Store::list(core::LogQuery query, core::CallContext context) {
  if (query.limit < 1 || query.limit > 500) co_return core::invalid_argument("limit must be 1 to 500");
  std::optional<LogPosition> after;
  if (!query.cursor.empty()) {
    auto position = from_cursor(query.cursor);
    if (!position) co_return position.error();
    after = position.value();
  }
  auto words = read_words(query.q);
  if (!words) co_return words.error();
  const auto range = range_of(query);
  Search search{std::move(query), std::move(words.value()), range, context};
  auto job = [this, search = std::move(search), after](Session& session) { return page(session, search, after); };
  co_return co_await read(std::move(context), std::move(job));
}

/// By terms, from the newest entry on, as long as there is time for it; then by whole words, which have an index.
Result<core::LogPage> Store::page(Session& session, const Search& search, const std::optional<LogPosition>& after) {
  if (search.words.nothing) return core::LogPage{};
  const auto time = time_for(search.context);
  const bool has_index = upkeep_->has_text_index() && !search.words.text_searches.empty();
  if (!has_index) return read_page(session, search, after, Match::terms, time);
  if (!after || !after->whole_words) {
    auto page = read_page(session, search, after, Match::terms, search.query.since ? time * 3 / 4 : std::min(kPatience, time / 2));
    if (page || session.code() != kMaxTimeExpired) return page;
  }
  auto page = read_by_rarest_word(session, search, after);
  if (page || session.code() != kIndexNotFound) return page;
  upkeep_->text_index_is_gone();
  return read_page(session, search, after, Match::terms, time_for(search.context));
}

/// MongoDB reads every entry that has any word of a search, so it is asked for one word only. The patterns check the others.
Result<core::LogPage> Store::read_by_rarest_word(Session& session, Search search, const std::optional<LogPosition>& after) {
  auto& searches = search.words.text_searches;
  std::int64_t fewest = kCommonWord;
  for (std::size_t i = 0; searches.size() > 1 && i < searches.size() && fewest > 0; ++i) {
    FindOptions how{.limit = fewest, .time = time_for(search.context), .anywhere = true};
    how.projection.small_integer("_id", 1);
    std::int64_t found = 0;
    FLEXI_TRY(session.find(options_.collection, make_text_filter(searches[i]), how, [&](Fields) { return ++found, Next::more; }));
    if (found >= fewest) continue;
    fewest = found;
    std::swap(searches.front(), searches[i]);
  }
  return read_page(session, search, after, Match::whole_words, time_for(search.context));
}

Result<core::LogPage> Store::read_page(Session& session, const Search& search, std::optional<LogPosition> after, Match match, std::chrono::milliseconds time) {
  PageBuilder page(search.query.limit, match);
  if (!after || after->dated) {
    FLEXI_TRY(auto full, fill(session, search, after, true, match, time, page));
    if (full) return page.take();
    after.reset();
  }
  const bool asks_for_time = search.query.since || search.query.until;
  if (!asks_for_time) {
    FLEXI_TRY(fill(session, search, after, false, match, time, page));
  }
  return page.take();
}

/// @return whether the page is full
Result<bool> Store::fill(Session& session, const Search& search, std::optional<LogPosition> after, bool dated, Match match, std::chrono::milliseconds time,
                         PageBuilder& page) {
  for (;;) {
    FindOptions how;
    how.sort = make_sort(dated);
    how.limit = static_cast<std::int64_t>(page.room());
    how.time = time;
    how.anywhere = true;
    std::int64_t seen = 0;
    bool full = false;
    FLEXI_TRY(session.find(options_.collection, make_filter(search.query, search.words, search.range, after, dated, match), how, [&](Fields fields) {
      ++seen;
      auto id = fields.id("_id");
      if (!id) return Next::more;
      const auto micros = fields.integer("created_us").value_or(-1);
      const LogPosition position{dated, fields.date("created_at").value_or(0), micros >= 0 && micros <= 999 ? static_cast<int>(micros) : -1, *id};
      after = position;
      auto record = read_record(*id, fields);
      if (dated && !search.range.holds(core::to_unix_micros(record.created_at))) return Next::more;
      full = !page.add(position, std::move(record));
      return full ? Next::enough : Next::more;
    }));
    if (full || seen < how.limit) return full;
  }
}

core::awaitable<Result<std::uint64_t>> Store::count(core::LogQuery query, core::CallContext context) {
  auto words = read_words(query.q);
  if (!words) co_return words.error();
  const auto range = range_of(query);
  auto job = [this, query = std::move(query), words = std::move(words.value()), range, context](Session& session) {
    return count_now(session, query, words, range, context);
  };
  co_return co_await read(std::move(context), std::move(job));
}

Result<std::uint64_t> Store::count_now(Session& session, const core::LogQuery& query, const LogWords& words, const LogRange& range, const core::CallContext& context) {
  if (words.nothing) return std::uint64_t{0};
  FLEXI_TRY(auto count, count_kind(session, query, words, range, true, context));
  if (query.since || query.until) return count;
  FLEXI_TRY(auto undated, count_kind(session, query, words, range, false, context));
  return count + undated;
}

/// Entries with a time, or those without.
Result<std::uint64_t> Store::count_kind(Session& session, const core::LogQuery& query, const LogWords& words, const LogRange& range, bool dated,
                                        const core::CallContext& context) {
  std::vector<Bson> stages;
  stages.emplace_back().document("$match", make_filter(query, words, range, std::nullopt, dated, Match::terms));
  if (auto exact = make_exact(range); dated && exact) stages.emplace_back().document("$match", *exact);
  Bson one, group;
  one.small_integer("$sum", 1);
  group.null("_id").document("count", one);
  stages.emplace_back().document("$group", group);
  std::uint64_t count = 0;
  FLEXI_TRY(session.aggregate(options_.collection, stages, [&](Fields row) {
    count = static_cast<std::uint64_t>(row.integer("count").value_or(0));
    return Next::enough;
  }, time_for(context)));
  return count;
}

core::awaitable<Result<core::FoundLog>> Store::find(core::MessageId id, core::CallContext context) {
  auto job = [this, id = std::move(id)](Session& session) { return find_now(session, id); };
  co_return co_await read(std::move(context), std::move(job));
}

Result<core::FoundLog> Store::find_now(Session& session, const core::MessageId& id) {
  std::optional<core::FoundLog> found;
  ObjectId place;
  bool taken = true;
  const auto look_at = [&](const ObjectId& at) {
    Bson filter;
    filter.id("_id", at);
    taken = false;
    return session.find(options_.collection, filter, {}, [&](Fields fields) {
      taken = true;
      auto record = read_record(at, fields);
      if (record.id == id) found.emplace(core::FoundLog{std::move(record), {}}), place = at;
      return Next::enough;
    });
  };
  // Only where another has a place can it be at the next.
  for (unsigned attempt = 0; attempt < kPlaces && taken && !found; ++attempt) {
    FLEXI_TRY(look_at(place_of(id, attempt)));
  }
  if (auto others = ObjectId::from_hex(id.str()); others && !found) {
    FLEXI_TRY(look_at(*others));
  }
  if (!found || found->record.created_at < oldest_kept()) return core::not_found("no log entry with this id");
  Bson match, stage, group, one, of;
  of.id("of", place);
  match.document("$match", of);
  one.small_integer("$sum", 1);
  group.null("_id").document("count", one);
  stage.document("$group", group);
  std::vector<Bson> stages;
  stages.push_back(std::move(match));
  stages.push_back(std::move(stage));
  found->duplicates = 0;
  FLEXI_TRY(session.aggregate(ledger_.repeats(), stages, [&](Fields row) {
    found->duplicates = static_cast<unsigned>(row.integer("count").value_or(0));
    return Next::enough;
  }));
  return std::move(*found);
}

core::awaitable<Result<core::KnownIds>> Store::known(std::vector<core::MessageId> ids, core::CallContext context) {
  if (ids.size() > core::KnownIds::kMost) co_return core::invalid_argument("at most " + std::to_string(core::KnownIds::kMost) + " ids at once");
  auto job = [this, ids = std::move(ids)](Session& session) { return known_now(session, ids); };
  co_return co_await read(std::move(context), std::move(job));
}

Result<core::KnownIds> Store::known_now(Session& session, const std::vector<core::MessageId>& ids) {
  std::vector<core::MessageId> there;
  std::multimap<ObjectId, const core::MessageId*> wanted;  ///< who would be at a place
  for (auto& id : ids) {
    wanted.emplace(place_of(id, 0), &id);
    if (auto others = ObjectId::from_hex(id.str())) wanted.emplace(*others, &id);
  }
  for (unsigned attempt = 0; attempt < kPlaces && !wanted.empty(); ++attempt) {
    std::vector<ObjectId> places;
    for (auto& [place, id] : wanted)
      if (places.empty() || places.back() != place) places.push_back(place);
    Bson filter, in;
    in.ids("$in", places);
    filter.document("_id", in);
    FindOptions how;
    how.projection.small_integer("message_id", 1);
    std::multimap<ObjectId, const core::MessageId*> next;  // only where another has a place can it be at the next
    FLEXI_TRY(session.find(options_.collection, filter, how, [&](Fields fields) {
      auto at = fields.id("_id");
      if (!at) return Next::more;
      there.push_back(read_record(*at, fields).id);
      auto [first, last] = wanted.equal_range(*at);
      for (; first != last; ++first)
        if (*first->second != there.back() && attempt + 1 < kPlaces) next.emplace(place_of(*first->second, attempt + 1), first->second);
      return Next::more;
    }));
    wanted = std::move(next);
  }
  std::sort(there.begin(), there.end());
  core::KnownIds known;
  for (auto& id : ids)
    if (std::binary_search(there.begin(), there.end(), id)) known.ids.push_back(id);
  // Last: what goes meanwhile was still found, or is older than this.
  if (options_.retention.count() > 0) known.kept_since = oldest_kept();
  return known;
}

core::awaitable<Result<std::vector<core::Account>>> Store::accounts(core::CallContext context) {
  auto job = [this](Session& session) -> Result<std::vector<core::Account>> {
    FLEXI_TRY(auto account, ledger_.account(session));
    return std::vector<core::Account>{std::move(account)};
  };
  co_return co_await read(std::move(context), std::move(job));
}

}  // namespace

Result<std::unique_ptr<MongoLogStore>> MongoLogStore::open(MongoOptions options, runtime::LogSink& log, runtime::Metrics& metrics) {
  auto store = std::make_unique<Store>(std::move(options), log);
  FLEXI_TRY(store->start(metrics));
  return std::unique_ptr<MongoLogStore>(std::move(store));
}

core::Result<std::string> MongoSettings::shown() const {
  if (auto checked = check_uri(mongo.uri); !checked) return core::invalid_argument("the URI " + checked.error().message);
  return std::string();
}

core::Result<OpenDatabase> MongoSettings::open(Kept, DatabaseParts parts) const {
  auto options = mongo;
  options.on_health = std::move(parts.on_health);
  FLEXI_TRY(std::shared_ptr<MongoLogStore> store, MongoLogStore::open(std::move(options), parts.log, parts.metrics));
  return OpenDatabase{.logs = store, .ledger = store};
}

}  // namespace flexi::stores::mongo
