// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/membership.hpp"

#include "pipeline/cluster/assignment.hpp"
#include "pipeline/cluster/generation.hpp"
#include "pipeline/cluster/parts.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;
using std::chrono::milliseconds;

namespace {

// Polling works through any connection pooler, which LISTEN does not.
constexpr milliseconds kActivePoll{5}, kIdlePoll{100}, kPollDuringOutage{250};

std::string new_node_id(const Environment& environment) {
  std::string id(core::PositionId::kDigits, '0');
  core::PositionId{environment.cluster.place, environment.scheduler.random()}.write(id.data());
  return id;
}

}  // namespace

Membership::Membership(const Environment& environment, Hooks hooks)
    : environment_(environment), hooks_(std::move(hooks)), id_(new_node_id(environment)),
      self_{id_, environment.cluster.name, {kUnderstandsParts}},
      task_(environment.scheduler.create_dedicated_task("membership", [this] { return step(); })) {}

milliseconds Membership::heartbeat_interval() const {
  return std::min(environment_.cluster.lease / 6, milliseconds(1000));
}

std::uint64_t Membership::generation() const { return generation_of(std::max<std::int64_t>(configuration_, 0)); }

Timestamp Membership::step() {
  auto done = poll();
  if (done && environment_.scheduler.now() >= next_heartbeat_.load()) done = heartbeat();
  forfeit_lost_leases();
  if (!done) return environment_.scheduler.now() + kPollDuringOutage;
  const bool has_peers = std::ranges::count(members()->nodes, false, &core::NodeRow::expired) > 1;
  poll_interval_ = is_active_.exchange(false) && has_peers ? kActivePoll
                                                           : std::clamp(poll_interval_ * 3 / 2, kActivePoll, kIdlePoll);
  return environment_.scheduler.now() + poll_interval_;
}

Result<void> Membership::poll() {
  std::lock_guard lock(calls_);
  if (has_left_) return core::unavailable("the service is stopping");
  auto polled = environment_.shared->poll();
  if (!polled) {
    set_outage(polled.error());
    return polled.error();
  }
  const auto& changes = polled.value();
  if (!changes.state.flows.empty() || !changes.state.cursors.empty()) {
    const bool expects_more = hooks_.adopt(changes.state);
    if (expects_more) is_active_ = true;
  }
  // Restored members look as if they had expired long ago.
  if (generation_of(changes.configuration) != generation()) connected_since_ = environment_.scheduler.now();
  if (configuration_.exchange(changes.configuration) != changes.configuration) hooks_.changed();
  if (changes.membership == membership_ && !outage()) return core::ok();
  FLEXI_TRY(send_heartbeat());
  membership_ = changes.membership;
  return core::ok();
}

Result<void> Membership::heartbeat() {
  std::lock_guard lock(calls_);
  return send_heartbeat();
}

Result<void> Membership::announce(std::vector<core::RowId> configured, std::vector<core::RowId> offered) {
  std::lock_guard lock(calls_);
  configured.push_back(kUnderstandsParts);
  if (is_announced_ && configured == self_.configured && offered == self_.offered) return core::ok();
  self_.configured = std::move(configured);
  self_.offered = std::move(offered);
  is_announced_ = false;
  return send_heartbeat();
}

Result<void> Membership::send_heartbeat() {
  if (has_left_) return core::unavailable("the service is stopping");
  const auto lease = environment_.cluster.lease;
  const auto sent_at = environment_.scheduler.now();
  if (sent_at >= valid_until_.load()) connected_since_ = sent_at;
  self_.report = hooks_.report();
  // After an outage of the database everybody has expired, and the first to return must not forget the others.
  auto members =
      environment_.shared->heartbeat(self_, lease,
                                     sent_at >= connected_since_ + kGrace ? std::optional<milliseconds>(kGrace)
                                                                          : std::nullopt);
  if (!members) {
    set_outage(members.error());
    return members.error();
  }
  {
    std::lock_guard lock(mutex_);
    members_ = std::make_shared<const core::Members>(std::move(members).value());
  }
  forfeit_lost_leases();  // before the renewal makes them valid again
  valid_until_ = sent_at + lease - heartbeat_interval();
  next_heartbeat_ = sent_at + heartbeat_interval();
  is_announced_ = true;
  set_outage({});
  hooks_.changed();
  return core::ok();
}

void Membership::leave() {
  task_->stop();
  std::lock_guard lock(calls_);
  if (std::exchange(has_left_, true) || outage() || valid_until_.exchange({}) == Timestamp{}) return;
  self_.offered.clear();
  self_.report.clear();
  (void)environment_.shared->heartbeat(self_, {}, {});  // after a failure, it expires by itself
}

std::shared_ptr<Lease> Membership::track(core::LeaseRow row, bool ends_with_process) {
  auto lease = std::make_shared<Lease>(std::move(row), valid_until_);
  std::lock_guard lock(mutex_);
  tracked_.push_back({lease, ends_with_process});
  return lease;
}

void Membership::forfeit_lost_leases() {
  const auto now = environment_.scheduler.now();
  std::unique_lock lock(mutex_);
  const auto forfeited = std::erase_if(tracked_, [&](const Tracked& tracked) {
    const auto lease = tracked.lease.lock();
    if (!lease) return true;
    // An earlier token is from a heartbeat that overlapped the acquisition.
    const auto stored = find_lease(*members_, lease->row().endpoint, lease->row().slot);
    const bool is_lost = stored.token > lease->row().token || (stored.token == lease->row().token && stored.is_void);
    if (is_lost || (tracked.ends_with_process && !lease->is_valid(now))) lease->forfeit();
    return lease->is_forfeited();
  });
  lock.unlock();
  if (forfeited > 0) hooks_.changed();
}

std::shared_ptr<const core::Members> Membership::members() const {
  std::lock_guard lock(mutex_);
  return members_;
}

std::optional<core::Error> Membership::outage() const {
  std::lock_guard lock(mutex_);
  return outage_;
}

void Membership::set_outage(std::optional<core::Error> error) {
  std::lock_guard lock(mutex_);
  if (error && (!outage_ || outage_->message != error->message))
    environment_.log.warning("the journal is unavailable", {{"because", error->message}, {"detail", error->detail}});
  if (!error && outage_) environment_.log.info("the journal is available again");
  outage_ = std::move(error);
}

}  // namespace flexi::pipeline
