// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/world.hpp"

#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/steps/shape.hpp"

namespace flexi::simulation {

using namespace std::chrono_literals;
namespace wire = drivers::wire;

namespace {

int number_of(const wire::Content& content) { return std::stoi(content.headers.at(0).second); }

core::Error unknown_outcome() {
  auto error = core::deadline_exceeded("no answer");
  error.sent = core::Sent::maybe;
  return error;
}

}  // namespace

World::World(Options options) : options_(std::move(options)), scheduler_(options_.seed) {
  journal_.on_commit = [this](const core::Transaction& transaction) { return commit(transaction); };
  if (chance(50)) retention_ = {24h, 1 << 20};
  add_input("orders", "first", static_cast<InputKind>(below(4)));
  outputs_.push_back({"orders", "table", chance(70)});
  outputs_.push_back({"orders", "hook", chance(30), chance(30)});
  if (const auto more = below(4); more < 2)
    add_input(more == 0 ? "orders" : "other", "second", static_cast<InputKind>(below(4)));
  if (inputs_.back().action == "other") outputs_.push_back({"other", "file"});
}

void World::add_input(std::string action, std::string name, InputKind kind) {
  auto& input = inputs_.emplace_back(Input{std::move(action), std::move(name), kind});
  for (auto count = 3 + below(5); count > 0; --count) {
    const int number = static_cast<int>(messages_.size());
    const std::string values[] = {
        " {\"a\": 1}\n", " 5", "", std::string("\0\xff\r\n", 4), "{\"$message\":{\"text\":\"x\"}}", "[1.0]"};
    const char* keys[] = {"", "a", "a", "b", "skip"};
    messages_.push_back({.bytes = values[below(std::size(values))],
                         .key = keys[below(std::size(keys))],
                         .headers = {{"n", std::to_string(number)}}});
    origins_.push_back(&input);
    input.messages.push_back(number);
    if (kind >= InputKind::with_ids && chance(25))
      input.messages.push_back(int{input.messages[below(input.messages.size())]});
  }
}

void World::check(bool holds, const char* violation, int message) {
  if (!holds && violation_.empty())
    violation_ = violation + (message < 0 ? "" : " (message " + std::to_string(message) + ")");
}

// The process

std::vector<pipeline::FlowSpec> World::specs(const Output* toggled) {
  static const auto skipping = pipeline::Shape::make("key IS NOT 'skip'", "").value();
  std::vector<pipeline::FlowSpec> flows;
  for (auto& output : outputs_) {
    if (output.configured == (&output == toggled)) continue;
    if (flows.empty() || flows.back().action != output.action)
      flows.push_back({.action = output.action, .retention = retention_});
    auto& spec = flows.back().destinations.emplace_back(pipeline::DestinationSpec{
        named(output.action, output.name, chance(20) ? ":2" : ":1")});
    if (output.filters) spec.shape = skipping;
    if (output.ordered)
      spec.ordered =
          std::make_shared<ScriptedDestination>([this, &output](auto& delivery) { return store(output, delivery); },
                                                1 + below(8));
    else
      spec.requests = std::make_shared<ScriptedTarget>([this, &output](core::Request request, auto done) {
        calls_.push_back({&output, std::move(request), std::move(done)});
      });
  }
  for (auto& input : inputs_) {
    if (input.kind == InputKind::caller) continue;
    auto spec = scripted_source(named(input.action, input.name), input.kind != InputKind::checkpointed,
                                [this, &input](auto& intake) { return read(input, intake); });
    spec.settings = chance(50) ? "one" : "another";
    if (input.kind == InputKind::with_ids) spec.id_field = "n";
    (input.action == "orders" ? flows.front() : flows.back()).sources.push_back(std::move(spec));
  }
  return flows;
}

/// After a crash, the old pipeline's shutdown reaches neither the disk nor a destination.
void World::restart() {
  static runtime::Metrics metrics;
  do {
    pipeline_.reset();
    calls_.clear();
    crashed_ = disk_full_ = false;
    pipeline_ =
        pipeline::Pipeline::open({journal_, scheduler_, runtime::LogSink::none(), metrics, {.concurrency = 3}}).value();
  } while (!pipeline_->configure(specs()));
  pipeline_->start_sources();
}

void World::reload() {
  auto* toggled = !outputs_[1].configured || fault(40) ? &outputs_[1] : nullptr;
  if (pipeline_->configure(specs(toggled)) && toggled) toggled->configured = !toggled->configured;
}

void World::interleave() {
  for (auto steps = below(3); steps > 0; --steps) scheduler_.run_one();
}

void World::random_event() {
  const auto event = below(100);
  if (event < 2) crashed_ = true;
  else if (event < 3) restart();
  else if (event < 6) reload();
  else if (event < (disk_full_ ? 25 : 9)) disk_full_ = !disk_full_;
  else if (event < 13) outputs_[below(outputs_.size())].stalled ^= true;
  else if (event < 35 && !calls_.empty()) answer_a_call();
  else if (!scheduler_.run_one()) scheduler_.advance(2s);
  for (auto& input : inputs_) call(input);
  if (crashed_) restart();
}

/// Runs until a pause longer than any back-off has been followed by no further crash.
void World::settle() {
  scheduler_.advance(1min);
  for (int steps = 0; violation_.empty(); ++steps) {
    check(steps < 2000, "the pipeline never comes to rest");
    if (crashed_) {
      restart();
      scheduler_.advance(1min);
    }
    for (auto& input : inputs_) call(input);
    if (scheduler_.run_one()) continue;
    if (calls_.empty()) break;
    answer_a_call();
  }
}

std::string World::run() {
  restart();
  for (int event = 0; event < 30 && violation_.empty(); ++event) random_event();

  // Invariant 3: everything else is delivered while one destination stays down.
  faulty_ = disk_full_ = false;
  const auto* down = &outputs_[below(outputs_.size())];
  for (auto& output : outputs_) output.stalled = &output == down;
  while (!outputs_[1].configured) crashed_ ? restart() : reload();
  scheduler_.advance(1min);
  while (scheduler_.run_one() && !crashed_ && violation_.empty()) {
  }
  settle();
  check(durable_.size() == messages_.size(), "3: a stalled destination has stopped the intake");
  for (const auto& output : outputs_)
    if (&output != down) check_output(output);

  for (auto& output : outputs_) output.stalled = false;
  settle();
  check_output(*down);
  if (violation_.empty()) check_replay_and_trim();
  return violation_;
}

// The disk

Result<void> World::commit(core::Transaction transaction) {
  const auto crashes = [this] { return crashed_ = crashed_ || crash_points_++ == options_.crash_point || fault(2); };
  if (disk_full_ || crashes()) return core::unavailable("the disk is full");
  if (options_.defect) options_.defect(transaction);
  check(journal_.real->commit(transaction).has_value(), "the journal refuses a transaction");
  observe(transaction);
  if (crashes()) return core::unavailable("killed");
  return core::ok();
}

void World::observe(const core::Transaction& transaction) {
  for (const auto& row : transaction.batches)
    for (std::size_t i = 0; transaction.released.empty() && i < row.batch->size(); ++i) {
      const auto entry = (*row.batch)[i];
      const int message = number_of(entry.is_payload ? wire::content_of(pipeline::payload_of(entry)).value()
                                                     : wire::copy_of(entry.record));
      const auto& input = *origins_[message];
      check(durable_.insert(message).second, "4: a message is in the journal twice", message);
      check(message == input.messages.front() || durable_.contains(message - 1),
            "2: a message has overtaken another of its source", message);
      ids_[message] = entry.id();
      for (auto& output : outputs_)
        if (output.configured && output.action == input.action) output.addressed.push_back(message);
    }
  for (const auto& row : transaction.sources)
    if (!row.checkpoint.empty())
      check(durable_.contains(std::stoi(row.checkpoint)), "1: a checkpoint is ahead of its records");
  for (const auto& change : transaction.changes) {
    const auto& c = change.added;
    check(c.accepted == c.delivered + c.filtered + c.expired + c.discarded + c.dead + c.delayed + c.pending,
          "4: a transaction does not add up");
  }
}

// Sources and callers

Result<void> World::read(Input& input, core::Intake& intake) {
  const bool checkpointed = input.kind == InputKind::checkpointed;
  const auto checkpoint = intake.checkpoint();
  const std::size_t first =
      !checkpointed        ? input.acknowledged
      : checkpoint.empty() ? 0
                           : std::stoi(checkpoint) + 1 - input.messages.front();
  intake.report_connected();
  for (auto next = first; next < input.messages.size();) {
    std::string headers;
    const int message = input.messages[next];
    intake.add(wire::view_of(messages_[message], headers),
               input.kind == InputKind::with_ids ? core::Origin{} : core::Origin{"partition", next});
    if (crashed_ || fault(10)) return core::unavailable("the connection was lost");
    if (++next < input.messages.size() && chance(50)) continue;
    intake.push(checkpointed ? std::to_string(message) : "");
    interleave();
    if (crashed_ || fault(30)) continue;  // the acknowledgement is lost
    for (; input.acknowledged < first + intake.committed_count(); ++input.acknowledged)
      check(durable_.contains(input.messages[input.acknowledged]), "1: a source is acknowledged before the commit");
  }
  return core::ok();
}

void World::call(Input& input) {
  if (input.kind != InputKind::caller || input.acknowledged == input.messages.size() ||
      std::exchange(input.calling, true))
    return;
  const int message = input.messages[input.acknowledged];
  core::Request request{.id = core::MessageId::parse("key-" + std::to_string(message)).value(),
                        .action = input.action,
                        .payload = wire::payload_of(messages_[message])};
  pipeline_->publish(std::move(request), {}, [this, &input, message](Result<core::Reply> reply) {
    input.calling = false;
    if (!reply && !(reply.error().kind == core::ErrorKind::conflict && is_rejected(message))) return;
    check(durable_.contains(message), "1: a caller is answered before the commit", message);
    ++input.acknowledged;
  });
}

// Destinations

int World::identify(const Content& content, std::string_view id) {
  const int message = number_of(content);
  check(content == messages_[message], "5: the bytes have changed", message);
  check(id == ids_[message], "5: the id has changed", message);
  return message;
}

/// Stores each record once, as the Destination port describes: by its offset, or by its id.
Result<void> World::store(Output& output, const core::Delivery& delivery) {
  interleave();
  auto& next_offset = output.next_offset[std::string(delivery.writer)];
  const bool answer_is_lost = fault(15);
  for (auto& record : delivery.records) {
    if (crashed_ || output.stalled || fault(8)) return core::unavailable("down");
    const int message = identify(wire::copy_of(record.record), record.id);
    if (is_rejected(message)) {
      record.reject(core::invalid_argument("too large"));
      continue;
    }
    if (record.by_id ? output.ids.emplace(record.id).second : record.offset >= next_offset)
      output.received.push_back(message);
    next_offset = std::max(next_offset, record.offset + 1);
    record.stored = !answer_is_lost;
    if (record.stored && fault(10)) return core::ok();
  }
  return answer_is_lost ? Result<void>(unknown_outcome()) : core::ok();
}

void World::answer_a_call() {
  std::swap(calls_[below(calls_.size())], calls_.back());
  const auto call = std::move(calls_.back());
  calls_.pop_back();
  if (call.output->stalled || fault(15)) return call.done(core::unavailable("down"));
  const int message = identify(wire::content_of(call.request.payload.get<core::Json>()).value(), call.request.id.str());
  if (is_rejected(message)) return call.done(core::invalid_argument("400"));
  call.output->received.push_back(message);
  if (fault(15)) return call.done(unknown_outcome());
  call.done(core::Reply{});
}

// The final state

void World::check_output(const Output& output) {
  std::vector<int> expected;
  std::int64_t filtered = 0, dead = 0;
  for (const int message : output.addressed) {
    if (output.filters && messages_[message].key == "skip") ++filtered;
    else if (is_rejected(message)) ++dead;
    else expected.push_back(message);
  }
  const auto& received = output.received;
  check(std::set(received.begin(), received.end()) == std::set(expected.begin(), expected.end()),
        "3, 4: a destination lacks messages, or has others");
  if (output.ordered) check(received.size() == expected.size(), "4: a message is stored twice");
  if (output.ordered && rejecting_) check(received == expected, "2: the order differs from the journal's");
  std::map<std::string, std::ptrdiff_t> latest;
  for (const int message : received) {
    const auto& key = messages_[message].key;
    const auto place = std::find(expected.begin(), expected.end(), message) - expected.begin();
    check(!rejecting_ || key.empty() || std::exchange(latest[key], place) <= place,
          "2: a key has gone back to an older message", message);
  }
  for (const auto stored = journal_.load(); const auto& cursor : stored.value().cursors) {
    if (cursor.identity.name != output.name) continue;
    const auto& c = cursor.counts;
    check(c.accepted == std::ssize(output.addressed) && c.delivered == std::ssize(expected) && c.filtered == filtered &&
              c.dead == dead && c.pending == 0 && c.pending_bytes == 0,
          "4: the counts differ from what happened");
  }
}

void World::check_replay_and_trim() {
  rejecting_ = false;
  while (!pipeline_->sweep({.before = scheduler_.now()}, {})) restart();
  settle();
  for (const auto& output : outputs_) check_output(output);
  if (retention_.age == 0h) {
    settle();
    return check(InterceptedJournal::rows_of("journal_batches") == 0, "delivered batches are kept without retention");
  }
  const auto& table = outputs_.front();
  const int message = table.addressed[below(table.addressed.size())];
  const auto receipts = pipeline_->find_receipts(core::MessageId::parse(ids_[message]).value()).value();
  check(!receipts.empty() && receipts.front().state == core::Receipt::State::stored,
        "a delivered message has no receipt", message);
}

}  // namespace flexi::simulation
