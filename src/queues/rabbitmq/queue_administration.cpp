// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/queue_administration.hpp"

#include <charconv>
#include <set>
#include <tuple>

#include "queues/rabbitmq/codec.hpp"
#include "queues/rabbitmq/letters.hpp"
#include "runtime/page_budget.hpp"

namespace flexi::queues::rabbitmq {

using core::DeadLetter;
using core::Result;
using Clock = core::CallContext::Clock;

namespace {

constexpr auto kSweepMargin = std::chrono::milliseconds(2'000);

using Place = std::pair<std::int64_t, std::string>;  ///< of a letter in the list: dead at, id

Place place_of(const DeadLetter& letter) { return {core::to_unix_micros(letter.dead_at), letter.id.str()}; }

/// "<dead_at>.<id>" of the page's last letter.
Result<Place> parse_cursor(const std::string& text) {
  Place place;
  const char* const end = text.data() + text.size();
  auto [stop, ec] = std::from_chars(text.data(), end, place.first);
  if (ec != std::errc() || stop == end || *stop != '.') return core::invalid_argument("cursor must be the `next` of an earlier page");
  place.second.assign(stop + 1, end);
  return place;
}

core::Error no_such_letter(const Looker& looker, const Shared& shared) {
  if (looker.seen_all) return core::not_found("no dead letter with this id");
  return core::unavailable("more than " + std::to_string(shared.options.browse_messages) +
                           " dead letters, and it is not among the oldest: raise amqp.browse_messages (or browse_bytes), or replay or discard all");
}

/// An action's name also selects the labels of its destinations.
bool selects(std::string_view wanted, std::string_view label) { return wanted.empty() || wanted == label || wanted == label.substr(0, label.find('@')); }

bool means(const core::DeadLetterKey& key, const DeadLetter& letter) { return letter.id == key.id && selects(key.action, letter.action); }

/// The newest of each action and id: a process that dies before its acknowledgement leaves a letter twice. What came without an id
/// is another letter each time.
class List final : public Looker {
 public:
  core::awaitable<Result<void>> look(const WorkQueue& work, Letters& letters) override {
    for (auto& letter : letters.taken) {
      auto read = read_dead_letter(work.action, work.queue, letter.message);
      const std::size_t number = core::MessageId::parse(letter.message.message_id) ? 0 : found.size() + 1;
      auto& newest = found[{read.action, read.id.str(), number}];
      if (newest.id.empty() || place_of(newest) < place_of(read)) newest = std::move(read);
    }
    co_return core::ok();
  }
  std::vector<DeadLetter> behind(const Place& before) {
    std::vector<DeadLetter> letters;
    for (auto& [key, letter] : found)
      if (place_of(letter) < before) letters.push_back(std::move(letter));
    std::sort(letters.begin(), letters.end(), [](auto& a, auto& b) { return place_of(b) < place_of(a); });
    return letters;
  }
  std::map<std::tuple<std::string, std::string, std::size_t>, DeadLetter> found;
};

/// The newest of those that a key means, and of which actions they are.
class Find final : public Looker {
 public:
  explicit Find(core::DeadLetterKey wanted) : key(std::move(wanted)) {}
  core::awaitable<Result<void>> look(const WorkQueue& work, Letters& letters) override {
    for (auto& letter : letters.taken) {
      auto read = read_dead_letter(work.action, work.queue, letter.message);
      if (!means(key, read)) continue;
      actions.insert(read.action);
      if (!found || place_of(*found) < place_of(read)) found = std::move(read);
    }
    co_return core::ok();
  }
  const core::DeadLetterKey key;
  std::set<std::string> actions;
  std::optional<DeadLetter> found;
};

/// Another payload in the place of one that is known.
struct Mended {
  std::string before, after;
};

/// Replays or discards all that a key means; with a payload, those that had the one before it. What else has the id is another message.
class End final : public Looker {
 public:
  End(core::DeadLetterKey wanted, QueueAdministration::Fate f, std::optional<Mended> m, EventCounter& t)
      : key(std::move(wanted)), fate(f), mended(std::move(m)), events(t) {}
  core::awaitable<Result<void>> look(const WorkQueue& work, Letters& letters) override {
    for (auto& letter : letters.taken) {
      auto read = read_dead_letter(work.action, work.queue, letter.message);
      if (!means(key, read) || (mended && read.payload != mended->before)) continue;
      if (fate == QueueAdministration::Fate::replay) {
        auto again = mended ? for_replay(with_body(letter.message, mended->after, work.action)) : for_replay(letter.message);
        if (again.truncated()) co_return core::invalid_argument("its body is larger than amqp.max_body_bytes allows");
        auto published = co_await letters.publish(work.queue, again);
        if (!published) co_return published.error();
      }
      // Only now: a process that dies in between leaves it twice, which its id makes harmless.
      letters.ack(letter.tag);
      ++ended;
      events.count({fate == QueueAdministration::Fate::replay ? EventKind::replayed : EventKind::discarded, read.action, key.id.str(), "operator"});
    }
    co_return core::ok();
  }
  const core::DeadLetterKey key;
  const QueueAdministration::Fate fate;
  const std::optional<Mended> mended;
  EventCounter& events;
  std::size_t ended = 0;
};

/// Replays or discards all, as they stream by: only what stays is in hand, until the end.
class Sweep final : public Looker {
 public:
  Sweep(core::DeadLetterSweep w, Clock::time_point u, EventCounter& t) : what(std::move(w)), until(u), events(t) {}
  bool wants_all() const override { return false; }
  core::awaitable<Result<void>> look(const WorkQueue& work, Letters& letters) override {
    if (!work.action.empty() && !selects(what.action, work.action)) co_return core::ok();
    // What is here now: what dies again meanwhile comes behind it.
    FLEXI_CO_TRY(auto left, co_await letters.count(work));
    while (left > 0 && Clock::now() < until) {
      const auto begin = letters.taken.size();
      const auto some = std::min<std::size_t>(left, kAcksAtOnce);
      FLEXI_CO_TRY(co_await letters.take_some(work, some));
      if (letters.taken.size() == begin) break;  // somebody was quicker
      left -= static_cast<std::uint32_t>(some);
      FLEXI_CO_TRY(co_await end_those_from(begin, work, letters));
    }
    swept.more |= left > 0 && Clock::now() >= until;
    // An answer to this is RabbitMQ's word that it has done what it was told before; what it takes goes back with the rest.
    co_return co_await letters.take_some(work, 1);
  }

  const core::DeadLetterSweep what;
  const Clock::time_point until;
  EventCounter& events;
  core::DeadLettersSwept swept;

 private:
  bool is_replay() const { return what.fate == core::DeadLetterSweep::Fate::replay; }
  bool means(const DeadLetter& letter, const Message& message) const {
    return letter.dead_at <= what.before && core::is_selected(what.action, what.reason, letter.action, letter.reason) && !(is_replay() && message.truncated());
  }
  core::awaitable<Result<void>> end_those_from(std::size_t begin, const WorkQueue& work, Letters& letters) {
    std::vector<std::pair<std::uint64_t, DeadLetter>> ending;
    for (auto i = begin; i < letters.taken.size(); ++i) {
      auto& message = letters.taken[i].message;
      auto read = read_dead_letter(work.action, work.queue, message);
      const bool ends = means(read, message);
      if (ends && is_replay()) {
        FLEXI_CO_TRY(letters.send(work.queue, for_replay(std::move(message))));
      }
      if (ends) ending.emplace_back(letters.taken[i].tag, std::move(read));
      message = {};  // what stays needs its tag only
    }
    FLEXI_CO_TRY(auto failures, co_await letters.confirmed());
    for (std::size_t i = 0; i < ending.size(); ++i) {
      if (failures.contains(i)) continue;
      letters.ack(ending[i].first);
      ++swept.letters;
      events.count({is_replay() ? EventKind::replayed : EventKind::discarded, ending[i].second.action, ending[i].second.id.str(), "operator"});
    }
    if (!failures.empty()) co_return failures.begin()->second;
    co_return core::ok();
  }
};

}  // namespace

core::awaitable<Result<core::DeadLetterPage>> QueueAdministration::list(unsigned limit, std::string cursor, core::CallContext context) {
  Place before{std::numeric_limits<std::int64_t>::max(), {}};
  if (!cursor.empty()) {
    FLEXI_CO_TRY(before, parse_cursor(cursor));
  }
  List list;
  auto looked = co_await visit_letters(executor_, shared_, std::move(context), list);
  if (!looked) co_return looked.error();
  auto found = list.behind(before);
  core::DeadLetterPage page;
  runtime::PageBudget budget;
  std::size_t fits = 0;
  while (fits < found.size() && fits < limit && budget.take({found[fits].payload, found[fits].reason, found[fits].answer})) ++fits;
  if (found.size() > fits) {
    found.resize(fits);
    const auto last = place_of(found.back());
    page.next = std::to_string(last.first) + "." + last.second;
  }
  page.letters = std::move(found);
  co_return page;
}

core::awaitable<Result<DeadLetter>> QueueAdministration::get(core::DeadLetterKey key, core::CallContext context) {
  Find find(std::move(key));
  auto looked = co_await visit_letters(executor_, shared_, std::move(context), find);
  if (!looked) co_return looked.error();
  if (!find.found) co_return no_such_letter(find, shared_);
  if (find.actions.size() > 1) co_return core::ambiguous_dead_letter(find.actions);
  co_return *find.found;
}

core::awaitable<Result<void>> QueueAdministration::end(core::DeadLetterKey key, Fate fate, std::optional<std::string> payload, core::CallContext context) {
  if (payload && static_cast<std::int64_t>(payload->size()) > shared_.options.max_body_bytes)
    co_return core::invalid_argument("the payload must be at most " + std::to_string(shared_.options.max_body_bytes) + " bytes");
  std::optional<Mended> mended;
  if (!shared_.topology.of_action(key.action) || payload) {
    // A look first: the letters of one queue are out of hand before those of the next are seen.
    auto meant = co_await get(key, context);
    if (!meant) co_return meant.error();
    key.action = meant.value().action;
    if (payload) mended.emplace(std::move(meant.value().payload), std::move(*payload));
  }
  End end(std::move(key), fate, std::move(mended), shared_.events);
  auto looked = co_await visit_letters(executor_, shared_, std::move(context), end);
  if (!looked) co_return looked.error();
  if (end.ended == 0) co_return no_such_letter(end, shared_);
  co_return core::ok();
}

core::awaitable<Result<core::DeadLettersSwept>> QueueAdministration::sweep(core::DeadLetterSweep what, core::CallContext context) {
  // It ends by itself before the deadline would end its connection.
  const auto time = context.limited_to(kLongestVisit).remaining();
  Sweep sweep(std::move(what), Clock::now() + time - std::min<std::chrono::milliseconds>(time / 4, kSweepMargin), shared_.events);
  auto looked = co_await visit_letters(executor_, shared_, std::move(context), sweep);
  if (!looked) co_return looked.error();
  co_return sweep.swept;
}

core::awaitable<Result<void>> QueueAdministration::remove_topology(core::CallContext context) {
  Visit visit(executor_, shared_, context);
  auto done = co_await visit.connection.open();
  if (done) done = co_await shared_.topology.remove(visit.connection, 1);
  co_await visit.connection.finish();
  co_return done;
}

}  // namespace flexi::queues::rabbitmq
