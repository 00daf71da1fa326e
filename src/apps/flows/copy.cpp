// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/copy.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>
#include <filesystem>

#include "apps/flows/copy_folder.hpp"
#include "apps/flows/endpoint_settings.hpp"
#include "apps/flows/flows.hpp"
#include "apps/server/all_transports.hpp"
#include "apps/server/data_directory.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::apps {

namespace asio = boost::asio;
using core::Result;

namespace {

Copied progress_of(const pipeline::Status& status) {
  const auto& source = status.sources.at(0);
  Copied copied{.read = source.committed, .duplicates = source.duplicates, .source_failure = source.reason};
  std::int64_t deliverable = 0;
  for (const auto& destination : status.destinations) {
    copied.waiting += destination.counts.pending;
    copied.failed += destination.counts.dead;
    if (!destination.parked) deliverable += destination.counts.pending;
  }
  copied.ended = source.state == pipeline::SourceStatus::State::ended && deliverable == 0;
  return copied;
}

Result<void> start_copy(Flows& flows, const services::broker::CustomActions& actions) {
  FLEXI_TRY(auto specs, flows.specs_of(actions));
  // The folder has already decided that these are the same endpoints, however they are spelt now.
  specs.front().sources.front().identity.name = "source";
  for (int number = 1; auto& destination : specs.front().destinations) destination.identity.name = std::to_string(number++);
  FLEXI_TRY(flows.pipeline().configure(std::move(specs)));
  flows.pipeline().start_sources();
  return core::ok();
}

core::awaitable<void> watch_copy(Flows& flows, asio::signal_set& signals, const std::function<void(const Copied&)>& report) {
  using namespace std::chrono_literals;
  using Steady = std::chrono::steady_clock;
  const auto interrupted = std::make_shared<bool>(false);
  signals.async_wait([interrupted](boost::system::error_code, int) { *interrupted = true; });
  asio::steady_timer timer(signals.get_executor());
  for (auto began = Steady::now(), reported = began; !*interrupted;) {
    const auto copied = progress_of(flows.pipeline().status());
    if (copied.ended) break;
    const auto now = Steady::now();
    if (now - reported >= 1s) reported = now, report(copied);
    timer.expires_after(std::clamp<Steady::duration>((now - began) / 100, 2ms, 100ms));
    co_await timer.async_wait(asio::use_awaitable);
  }
  signals.cancel();
}

Result<Copied> run_copy(const Settings& settings, const std::string& file, const std::function<void(const Copied&)>& report) {
  Process process(settings, 1);
  asio::signal_set signals(process.shards.executor(0), SIGINT, SIGTERM);
  FLEXI_TRY(const auto database, drivers::sqlite::Database::open({.path = file, .readers = 0}, process.log, process.metrics));
  FLEXI_TRY(const auto journal, stores::journal::open(*database, file));
  FLEXI_TRY(stores::journal::import_queued_deliveries(*database));
  AllTransports transports(settings, process, {});
  FlowSpecs::Ports ports{.reader = "flexiconnect-" + std::filesystem::path(settings.data_dir).filename().string(),
                         .connect = [&transports](const std::string& url, auto& action) { return transports.connect_destination(url, action); }};
  FLEXI_TRY(const auto flows, Flows::open(*journal, settings, std::move(ports), process));

  const auto started = start_copy(*flows, settings.actions);
  if (started) process.shards.run(watch_copy(*flows, signals, report));
  process.shards.run(flows->stop({.grace = settings.stop_grace}));
  FLEXI_TRY(started);
  return progress_of(flows->pipeline().status());
}

/// Large pages take a quarter off the time of a file copy. A server keeps small ones, because most of its commits are small.
Result<void> create_database(const std::string& file) {
  FLEXI_TRY(const auto connection, drivers::sqlite::Connection::open(file, drivers::sqlite::Connection::Mode::read_write_create));
  return connection->execute("PRAGMA page_size = 32768; PRAGMA journal_mode = WAL");  // no effect on an existing one
}

/// Returns the space of delivered batches to the file system.
Result<void> shrink_database(const std::string& file) {
  FLEXI_TRY(const auto connection, drivers::sqlite::Connection::open(file, drivers::sqlite::Connection::Mode::read_write));
  constexpr auto kMostlyFree =
      "SELECT 1 FROM pragma_freelist_count, pragma_page_count, pragma_page_size WHERE freelist_count * page_size > 1e6 AND 2 * freelist_count > page_count";
  FLEXI_TRY(const bool worthwhile, connection->use(kMostlyFree).step());
  return worthwhile ? connection->execute("VACUUM") : core::ok();
}

}  // namespace

Result<Copied> copy(Settings settings, const std::string& from, const std::vector<std::string>& to, const std::function<void(const Copied&)>& report) {
  settings.actions.clear();
  auto& action = settings.actions[kCopyAction];
  action.from.push_back({.url = from});
  for (const auto& url : to) action.to.push_back({.url = url});
  action.retention = {};
  if (auto problems = check_endpoints(settings.actions); !problems.empty()) return core::invalid_argument(problems.front().message);

  FLEXI_TRY(settings.data_dir, claim_copy_folder(settings.data_dir, action));
  FLEXI_TRY(const auto directory, DataDirectory::open(settings.data_dir));
  FLEXI_TRY(create_database(directory.database_file()));
  FLEXI_TRY(auto copied, run_copy(settings, directory.database_file(), report));
  if (copied.waiting == 0) (void)shrink_database(directory.database_file());  // if it fails, the next run reuses the space
  copied.folder = settings.data_dir;
  return copied;
}

}  // namespace flexi::apps
