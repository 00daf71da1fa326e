// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/copy_run.hpp"

#include <poll.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>
#include <functional>
#include <set>
#include <thread>
#include <utility>

#include "apps/copy/changed_options.hpp"
#include "apps/copy/copy_flow.hpp"
#include "apps/copy/copy_folder.hpp"
#include "apps/copy/copy_status.hpp"
#include "apps/copy/destination_contents.hpp"
#include "apps/copy/earlier_rows.hpp"
#include "apps/copy/failed_messages.hpp"
#include "apps/copy/first_run_check.hpp"
#include "apps/copy/following_notice.hpp"
#include "apps/copy/lasting_failures.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/server/all_transports.hpp"
#include "apps/server/called_services.hpp"
#include "apps/server/flows.hpp"
#include "core/object_destination.hpp"
#include "drivers/endpoint/first_run.hpp"
#include "pipeline/intake/batch_recovery.hpp"
#include "runtime/async/wait_observer.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::apps {

using core::Result;
using namespace std::chrono_literals;

namespace {

/// After Ctrl-C, messages that have been read get this long to arrive.
constexpr std::chrono::seconds kDeliveryGrace{2};
constexpr std::chrono::seconds kProbeInterval{1};
constexpr std::int64_t kMaxPreviewBytes = std::int64_t{64} << 30;
constexpr std::string_view kQuotaOfFailures = "the failed messages have reached queue.max_messages or queue.max_bytes";

bool is_stdout_closed() {
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return ::poll(&output, 1, 0) > 0 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

Result<void> recover_from_crash(core::Journal& journal, const CopyRequest& request, const CopyAddresses& addresses) {
  const auto open = [](const std::string& url) -> Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(auto opened, open_source(url));
    return std::move(opened.source);
  };
  auto restored = pipeline::restore_unwritten_batches(journal, {.open = open,
                                                                .current_settings = addresses.from(),
                                                                .abandons_missing = request.discard_failed});
  if (!restored && restored.error().kind == core::ErrorKind::not_found)
    return core::unavailable(restored.error().message + ": put the file back, or give them up with --discard-failed");
  return restored;
}

/// Steps, webhooks and destinations that collect objects keep records waiting for too long.
bool delivers_batches(const pipeline::DestinationSpec& destination) {
  return destination.ordered && !dynamic_cast<const core::ObjectDestination*>(destination.ordered.get());
}

class CopyRun {
 public:
  CopyRun(Flows& flows, const CopyRequest& request, const CopyAddresses& addresses, const CopyState& state,
          const SingleFiles& files, const CopyObserver& observer)
      : flows_(flows), request_(request), addresses_(addresses), state_(state), files_(files), observer_(observer) {}

  /// @return the outcome, if the copy ends before it has read anything
  Result<std::optional<CopyOutcome>> run(const Settings& settings, const CopyRecord& record, Process& process,
                                         boost::asio::signal_set& signals) {
    limits_ = flow_limits(settings.queue);
    earlier_ = totals(flows_.pipeline().status());
    FLEXI_TRY(check_earlier_steps(flows_.pipeline().status(), request_));
    announce_changes(record, earlier_, request_, addresses_, observer_);
    FLEXI_TRY(auto specs, flows_.specs_of(settings.actions));
    if (must_stop_for_warning()) return stop_before_reading(record);
    auto& source = specs.front().sources.front();
    adapt_source(source, record, request_, addresses_, observer_);
    signals.async_wait([interrupted = interrupted_](boost::system::error_code, int) { *interrupted = true; });
    // Probes and the trial of a mirror's steps query the databases on this thread, before the flow starts.
    runtime::WaitObserver waits([this] { return is_interrupted(); }, observer_.notice);
    const runtime::WaitObserver::Scope scope(&waits);
    if ((earlier_.delivered == 0 && record.checkpoint.empty()) || !request_.take_over.empty()) {
      auto opened = open_for_probe(source);
      if (!opened) return CopyOutcome{.copied = {}, .has_started = false, .mistake = opened.error()};
      if (must_stop_for_warning()) return stop_before_reading(record);
      FirstRunCheck check(request_, addresses_, std::move(opened).value());
      exits_on_first_mistake_ = check.exits_on_mistake();
      const auto ready = await_destinations(check, process.log);
      if (!ready) return CopyOutcome{.copied = {}, .has_started = false, .mistake = ready.error()};
      if (!ready.value())
        return CopyOutcome{.copied = {.waiting = earlier_.pending, .end = Copied::End::interrupted, .has_unread = true},
                           .has_started = false};
    }
    check_destination_contents(request_, addresses_, state_, flows_.pipeline().status(),
                               core::Diagnostics(observer_.diagnostics, kCopyAction));
    if (must_stop_for_warning()) return stop_before_reading(record);
    FLEXI_TRY(require_first_subscribers(specs.front()));
    lasting_failures_ = std::make_shared<LastingFailures>(process.log);
    FLEXI_TRY(start(std::move(specs), record));
    process.shards.run(watch(signals.get_executor()));
    if (!outage_.empty()) return core::unavailable(outage_);
    return std::nullopt;
  }

  /// After the flows have stopped.
  Result<Copied> finish() {
    // Ctrl-C also ends the writer of a pipe, so the end of the input proves nothing.
    if (request_.job.replace && *interrupted_) end_ = Copied::End::interrupted;
    const auto status = flows_.pipeline().status();
    auto copied = progress_of(status);
    if (end_ == Copied::End::complete && copied.waiting == 0 && !request_.once) {
      FLEXI_TRY(restore_suspended(destinations_, state_.record()));
    }
    destinations_.clear();
    copied.has_unread =
        end_ == Copied::End::interrupted &&
        (request_.drain || is_partly_read(status, addresses_) || (addresses_.source_path && !addresses_.follows));
    copied.has_unread |= end_ == Copied::End::warned;
    copied.may_be_behind = end_ == Copied::End::interrupted && *interrupted_ && !following_.is_shown();
    if (end_ == Copied::End::interrupted && copied.waiting == 0 && !copied.has_unread) copied.failure.clear();
    copied.failed_earlier = request_.retry_failed ? 0 : earlier_.dead;
    copied.can_reread = addresses_.source_path.has_value();
    FLEXI_TRY(copied.reasons, last_reasons(flows_.pipeline()));
    if (!request_.rejects.empty()) {
      FLEXI_TRY(write_rejects(flows_.pipeline(), request_.rejects, request_.appends_rejects));
    }
    if (request_.discard_failed) {
      FLEXI_TRY(sweep_failed(flows_.pipeline(), core::DeadLetterSweep::Fate::discard));
      copied.failed -= std::exchange(copied.failed_earlier, 0);  // only this run's are news
      copied.reasons.erase(copied.reasons.begin(),
                           copied.reasons.end() - std::min(copied.failed, std::ssize(copied.reasons)));
    }
    return copied;
  }

 private:
  bool is_interrupted() const { return *interrupted_ || observer_.is_cancelled(); }

  /// If the checks of its steps cannot reach the source, the probe decides whether to wait. The flow repeats them.
  Result<std::unique_ptr<core::Source>> open_for_probe(const pipeline::SourceSpec& source) const {
    const auto reader = source.reader(kCopyAction);
    auto opened = source.open(reader);
    if (opened || opened.error().kind == core::ErrorKind::invalid_argument) return opened;
    FLEXI_TRY(auto unchecked, open_source(addresses_.from(), reader, request_.peek));
    return std::move(unchecked.source);
  }

  /// A pipe is read to its end, because no later run could read the rest.
  bool must_stop_for_warning() const {
    return request_.strict && !addresses_.reads_pipe && observer_.diagnostics->has_warned();
  }

  /// Keeps the earlier run's options on record, so that repeating the command warns again.
  Result<std::optional<CopyOutcome>> stop_before_reading(CopyRecord record) const {
    record.steps_digest = record.earlier_steps_digest;
    record.format_digest = record.earlier_format_digest;
    FLEXI_TRY(record.save(record.folder));
    return CopyOutcome{.copied = {.waiting = earlier_.pending, .end = Copied::End::warned, .has_unread = true},
                       .has_started = false};
  }

  /// @return false: it was interrupted
  Result<bool> await_destinations(FirstRunCheck& check, runtime::LogSink& log) const {
    // Earlier messages need no source.
    FLEXI_TRY(earlier_.pending + earlier_.dead == 0 ? check.check_source() : core::ok());
    for (std::set<std::string> reported;;) {
      FLEXI_TRY(const auto failures, check.check_destinations(observer_.diagnostics->silenced()));
      if (failures.empty()) return true;
      if (reported.empty()) observer_.notice("nothing is taken from the source until each destination answers");
      std::set<std::string> current;
      for (const auto& error : failures) {
        current.insert(error.message);
        if (observer_.failure) observer_.failure(error);
        else if (!reported.contains(error.message))
          log.warning("a destination is down", {{"because", error.message}, {"detail", error.detail}});
      }
      reported = std::move(current);
      for (auto waited = 0ms; waited < kProbeInterval && !is_interrupted(); waited += 50ms)
        std::this_thread::sleep_for(50ms);
      if (is_interrupted()) return false;
    }
  }

  /// Keeps a queue from being emptied into a mistyped subject.
  Result<void> require_first_subscribers(const pipeline::FlowSpec& flow) const {
    const auto rows = flows_.pipeline().status().destinations;
    const auto is_unused = [](const auto& row) { return !row.is_steps && row.counts.delivered == 0; };
    if (!rows.empty() && std::ranges::none_of(rows, is_unused)) return core::ok();
    for (const auto& destination : flow.destinations) {
      auto* subject = dynamic_cast<drivers::SubscriberCheck*>(destination.ordered.get());
      if (!subject) continue;
      FLEXI_TRY(auto source, open_for_probe(flow.sources.front()));
      if (FirstRunCheck(request_, addresses_, std::move(source)).must_hold_source())
        subject->require_first_subscriber();
    }
    return core::ok();
  }

  /// A copy that follows its source waits for a fix, once it has delivered something.
  bool may_give_up(const pipeline::Status& status) const {
    return request_.drain || request_.peek || request_.limit > 0 || (addresses_.is_finite && !addresses_.follows) ||
           is_partly_read(status, addresses_) || end_ != Copied::End::running ||
           totals(status).delivered <= control_events_;
  }

  /// Empty: there is none.
  std::string reason_to_give_up(const pipeline::Status& status) const {
    if (!request_.steps.empty() && blocks_steps(status, limits_)) return std::string(kQuotaOfFailures);
    const bool is_reading = end_ == Copied::End::running;
    if ((is_reading || totals(status).pending > 0) && status.quotas.at(0).dead_letters_fill_disk)
      return "the failed messages have filled the data folder's disk: free some space, or add --discard-failed";
    const bool gives_up = request_.no_wait && may_give_up(status);
    // A pipe is read to its end, because no later run could read the rest.
    return lasting_failures_->refusal(status, {.unused_endpoints = exits_on_first_mistake_,
                                               .source = gives_up && is_reading,
                                               .destinations = gives_up && !(addresses_.reads_pipe && is_reading)});
  }

  void report_progress(const pipeline::Status& status) {
    auto progress = progress_of(status);
    if (lasting_failures_->have_steps_refused(status)) progress.failure.clear();  // it is reported at the end
    // A schedule tries again, and shows the reason meanwhile. A command waits for as long as its statement does.
    const bool is_scheduled = !request_.configured.from.empty();
    auto counted = progress;
    if (status.sources.at(0).only_waits_for_lock && !is_scheduled) counted.failure.clear();
    // A peek might start over after a failure.
    if (request_.job.replace && (request_.peek || lasting_failures_->is_stalled(counted))) outage_ = counted.failure;
    observer_.progress(progress);
  }

  core::PreviewPolicy preview_policy() const {
    using Input = core::PreviewPolicy::Input;
    const pipeline::Limits usual;
    const bool has_own_quota = limits_.max_messages != usual.max_messages || limits_.max_bytes != usual.max_bytes;
    core::PreviewPolicy policy{.max_bytes = has_own_quota ? 0 : kMaxPreviewBytes};
    if (request_.limit > 0) policy.input = Input::piped;
    if (request_.drain || request_.peek || (addresses_.is_finite && !addresses_.follows)) policy.input = Input::finite;
    if (addresses_.reads_pipe) policy.input = Input::piped;
    return policy;
  }

  Result<void> announce_backlog() const {
    if (earlier_.pending <= 0) return core::ok();
    observer_.notice("messages waiting from an earlier run, which are delivered first: " +
                     std::to_string(earlier_.pending));
    if (!request_.is_mirror) return core::ok();
    FLEXI_TRY(const auto source, drivers::Endpoint::parse(addresses_.from()));
    if (!source.option("exclude").empty() || source.option("changes") != "*")
      observer_.notice("they may belong to tables that are no longer selected. If such a table refuses them, add "
                       "--restart, which discards them and copies the selected tables again");
    return core::ok();
  }

  Result<void> start(std::vector<pipeline::FlowSpec> specs, const CopyRecord& record) {
    use_collectors(specs.front(), request_);
    files_.replace_destinations(specs.front());
    const bool reads_files_once = addresses_.source_path && !addresses_.reads_pipe && !addresses_.follows;
    specs.front().sources.front().is_rereadable =
        reads_files_once && !request_.store_input && std::ranges::all_of(specs.front().destinations, delivers_batches);
    for (int number = 1; auto& destination : specs.front().destinations) {
      if (destination.check_inputs) {
        destination.on_failure = observer_.failure;
        lasting_failures_->watch_input_check(destination);
      }
      if (destination.steps) continue;
      destination.identity.name = std::to_string(number++);
      if (destination.ordered && destination.ordered->takes_control_events()) set_owner(destination, record);
      // A file recognises ids within one label. Unlike a server, it cannot tell that its user wants them again.
      if (destination.identity.kind == "file" && !record.restart.empty())
        destination.identity.label += "~" + record.restart;
      destination.on_failure = observer_.failure;
      if (auto* objects = dynamic_cast<core::ObjectDestination*>(destination.ordered.get()))
        objects->set_preview_policy(preview_policy());
      destination.warns_of_known_ids = false;  // the summary counts them
      if (destination.ordered) destinations_.push_back(destination.ordered);
    }
    FLEXI_TRY(announce_backlog());
    if (earlier_.pending + earlier_.dead > 0 && addresses_.is_finite) {
      FLEXI_TRY(const auto source, drivers::Endpoint::parse(addresses_.from()));
      apply_current_cell_options(specs.front(), source);
    }
    if (exits_on_first_mistake_ || request_.no_wait) lasting_failures_->watch_endpoints(specs.front());
    const auto label = specs.front().sources.front().identity.label;
    FLEXI_TRY(flows_.pipeline().configure(std::move(specs)));
    FLEXI_TRY(request_.snapshot.empty() ? core::ok() : flows_.pipeline().reset_tables(label, request_.snapshot));
    if (request_.retry_failed) {
      FLEXI_TRY(sweep_failed(flows_.pipeline(), core::DeadLetterSweep::Fate::replay));
    }
    flows_.pipeline().start_sources();
    return core::ok();
  }

  core::awaitable<void> watch(boost::asio::any_io_executor executor) {
    using Steady = std::chrono::steady_clock;
    boost::asio::steady_timer timer(executor);
    std::optional<Steady::time_point> give_up_at;
    for (auto began = Steady::now(), reported = began; outage_.empty();) {
      const auto status = flows_.pipeline().status();
      const auto now = Steady::now();
      control_events_ = 0;
      for (const auto& destination : status.destinations)
        control_events_ += static_cast<std::int64_t>(destination.control_events);
      if (observer_.is_cancelled()) *interrupted_ = true;
      const bool is_strict_and_stuck = must_stop_for_warning() && !destination_failure(status).empty();
      if ((*interrupted_ || is_strict_and_stuck) && !give_up_at) give_up_at = now + kDeliveryGrace;
      if (auto refusal = reason_to_give_up(status); !refusal.empty()) {
        source_failure_ = std::move(refusal);
        end_ = Copied::End::source_failed;
        break;
      }
      if (end_ == Copied::End::running) {
        end_ = find_end(status, *interrupted_);
        if (end_ != Copied::End::running) {
          co_await flows_.stop_sources();
          if (end_ == Copied::End::complete && totals(status).pending > 0) prepare_exit();

          continue;
        }
      } else if (totals(status).pending == 0 ||
                 (give_up_at && (now > *give_up_at || !destination_failure(status).empty()))) {
        break;
      }
      if (addresses_.writes_stdout && is_stdout_closed() && (totals(status).pending > 0 || now - began > 100ms)) {
        end_ = Copied::End::broken_pipe;
        break;
      }
      if (now - reported >= 250ms) {
        reported = now;
        report_progress(status);
        announce_following(status, now);
      }
      const int checks_per_run = end_ == Copied::End::running ? 100 : 1000;
      timer.expires_after(std::clamp<Steady::duration>((now - began) / checks_per_run, 2ms, 100ms));
      co_await timer.async_wait(boost::asio::use_awaitable);
    }
  }

  /// Uses the time in which a mirror delivers its backlog and builds its indexes.
  void prepare_exit() const {
    if (observer_.after_input) observer_.after_input();
    if (request_.is_mirror) state_.truncate_wal();
  }

  void announce_following(const pipeline::Status& status, std::chrono::steady_clock::time_point now) {
    const bool will_end = request_.drain || request_.peek || (addresses_.is_finite && !addresses_.follows);
    if (will_end || end_ != Copied::End::running) return;
    if (const auto text = following_.check(status, now)) observer_.notice(*text);
  }

  Copied::End find_end(const pipeline::Status& status, bool interrupted) {
    const auto& source = status.sources.at(0);
    if (source.state == pipeline::SourceStatus::State::ended) return Copied::End::complete;
    const bool must_end = request_.drain || request_.peek || addresses_.is_finite ||
                          is_partly_read(status, addresses_) || (request_.is_mirror && source.committed == 0);
    if (source.state == pipeline::SourceStatus::State::failing && source.is_input_wrong && must_end)
      source_failure_ = source.reason;
    const auto& quota = status.quotas.at(0);
    const bool is_stuck =
        quota.full && !quota.disk_full && totals(status).pending == 0 && totals(status).dead >= quota.messages;
    if (is_stuck) source_failure_ = kQuotaOfFailures;
    if (!source_failure_.empty()) return Copied::End::source_failed;
    if (interrupted) return Copied::End::interrupted;
    return must_stop_for_warning() ? Copied::End::warned : Copied::End::running;
  }

  std::string failure_of(const pipeline::Status& status) const {
    if (!source_failure_.empty()) return source_failure_;
    const auto& source = status.sources.at(0);
    // A source that waits for disk space resumes by itself while a backlog is being delivered.
    const bool waits_for_delivery =
        source.state == pipeline::SourceStatus::State::waiting && totals(status).pending > 0;
    return source.reason.empty() || waits_for_delivery ? destination_failure(status) : source.reason;
  }

  Copied progress_of(const pipeline::Status& status) const {
    const auto& source = status.sources.at(0);
    const auto counts = totals(status);
    Copied copied{.read = source.committed - source.control_events,
                  .duplicates = source.duplicates,
                  .written = std::max<std::int64_t>(counts.delivered - earlier_.delivered - control_events_, 0),
                  .filtered = counts.filtered - earlier_.filtered,
                  .end = end_,
                  .failure = failure_of(status),
                  .tables = source.tables};
    for (const auto& destination : status.destinations) {
      copied.waiting += destination.counts.pending;
      copied.failed += destination.counts.dead;
    }
    for (const auto& destination : destinations_) {
      copied.escaped_cells += destination->escaped_cells();
      copied.skipped += destination->skipped_records();
    }
    if (request_.limit > 0)
      copied.fraction_read = static_cast<double>(source.committed) / static_cast<double>(request_.limit);
    if (source.total > 0 && !addresses_.follows)
      copied.fraction_read =
          std::max(copied.fraction_read, static_cast<double>(source.done) / static_cast<double>(source.total));
    if (end_ == Copied::End::complete) copied.fraction_read = 1;
    return copied;
  }

  Flows& flows_;
  const CopyRequest& request_;
  const CopyAddresses& addresses_;
  const CopyState& state_;
  const SingleFiles& files_;
  const CopyObserver& observer_;
  std::vector<std::shared_ptr<core::Destination>> destinations_;
  /// The signal handler outlives this object.
  const std::shared_ptr<std::atomic<bool>> interrupted_ = std::make_shared<std::atomic<bool>>(false);
  bool exits_on_first_mistake_ = false;
  core::CursorCounts earlier_;
  FollowingNotice following_;
  std::int64_t control_events_ = 0;  ///< delivered in this run; a stopped sender no longer reports them
  pipeline::Limits limits_;
  Copied::End end_ = Copied::End::running;
  std::string source_failure_;
  std::string outage_;  ///< which has ended a replacement
  std::shared_ptr<LastingFailures> lasting_failures_;
};

}  // namespace

Result<CopyOutcome> run_copy(const Settings& settings, const CopyRequest& request, const CopyAddresses& addresses,
                             const CopyState& state, const SingleFiles& files, const CopyObserver& observer) {
  const auto file = state.database_file();
  FLEXI_TRY(auto reader, reader_of_copy(addresses, state));
  FailureNotices failures(observer.notice, request.to.size());
  Process process(settings, 1);
  process.diagnostics = observer.diagnostics;
  boost::asio::signal_set signals(process.shards.executor(0), SIGINT, SIGTERM);
  FLEXI_TRY(const auto database,
            drivers::sqlite::Database::open({.path = file, .readers = 0}, process.log, process.metrics));
  FLEXI_TRY(const auto journal, stores::journal::open(*database, file));
  FLEXI_TRY(stores::journal::import_queued_deliveries(*database));
  FLEXI_TRY(recover_from_crash(*journal, request, addresses));
  AllTransports transports(settings, process, {});
  CalledServices services(settings, process);
  FLEXI_TRY(services.open(transports));
  FlowSpecs::Ports ports{.reader = std::move(reader),
                         .connect = [&transports](const std::string& url,
                                                  auto& action) { return transports.connect_destination(url, action); },
                         .service_of = [&services](const std::string& action) { return services.find(action); },
                         .pauses_when_gone = false};
  if (observer.notices_failed_messages) ports.on_dead_letter = std::bind_front(&FailureNotices::report, &failures);
  FLEXI_TRY(const auto flows, Flows::open(*journal, settings, std::move(ports), process));

  if (observer.before_start) observer.before_start();
  CopyRun run(*flows, request, addresses, state, files, observer);
  auto ran = run.run(settings, state.record(), process, signals);
  process.shards.run(flows->stop({.grace = settings.stop_grace}));
  FLEXI_TRY(auto early_end, std::move(ran));
  if (early_end) return std::move(*early_end);
  FLEXI_TRY(auto copied, run.finish());
  failures.remove_reported(copied.reasons);
  if (observer.after_stop) observer.after_stop(copied);
  FLEXI_TRY(const auto stored, journal->load());
  return CopyOutcome{std::move(copied), stored.sources.empty() ? "" : stored.sources.back().checkpoint};
}

}  // namespace flexi::apps
