// SPDX-License-Identifier: Apache-2.0
#include "apps/server/copy.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>
#include <filesystem>
#include <thread>

#include "apps/server/all_transports.hpp"
#include "apps/server/deliveries.hpp"
#include "apps/server/queueing.hpp"
#include "apps/server/sources.hpp"
#include "services/listener/listener.hpp"

namespace flexi::apps {

namespace asio = boost::asio;
using core::Result;

namespace {

constexpr const char* kAction = "copy";
constexpr std::chrono::milliseconds kTell{1000};
const RoleTraits kCopier{.command = kAction, .broker = true, .listener = true};

/// The broker's queue, its consumer, and what they lead to. Nobody calls it.
class Copy {
 public:
  Copy(const Settings& settings, Storage& storage, Process& process)
      : settings_(settings), storage_(storage), process_(process), transports_(settings, process, {}) {}

  Result<void> start() {
    FLEXI_TRY(queueing_.open(settings_, kCopier, storage_, process_, {}, {}));
    auto connect = [this](const std::string& endpoint, auto& action) { return transports_.connect_destination(endpoint, action); };
    auto each = [this](core::Request request, std::vector<std::string> actions, core::CallContext context) {
      return queueing_.publish_each(std::move(request), std::move(actions), std::move(context));
    };
    const drivers::wire::Process process{process_.metrics, process_.readiness, process_.log, process_.shards};
    auto& queue = queueing_.way()->handler.get();
    FLEXI_TRY(deliveries_, Deliveries::open(settings_.actions, connect, process, &queue, each));
    FLEXI_TRY(sources_.open("flexiconnect-" + std::filesystem::path(settings_.data_dir).filename().string(), settings_.actions,
                            {.queue_of = [this](const std::string& action) { return deliveries_->queue_of(action); },
                             .direct_of = [this](const std::string& action) { return queueing_.direct(deliveries_->only_destination_of(action)); }},
                            storage_, process));
    listener_.emplace([this](std::string_view action) { return deliveries_->destination_of(action); }, process_.log);
    FLEXI_TRY(queueing_.consume(*listener_));
    sources_.start();
    return core::ok();
  }

  core::awaitable<Copied> look() {
    Copied now;
    bool ended = true;
    for (auto& status : sources_.status()) {
      now.taken += status.taken;
      now.source_failure = status.failure;
      ended = ended && status.ended;
    }
    auto queue = co_await storage_.queue->status(core::CallContext::with_timeout(std::chrono::seconds(5)));
    if (queue) now.waiting = queue.value().depth, now.failed = queue.value().dead_letters;
    now.ended = ended && queue && now.waiting == 0;
    co_return now;
  }

  core::awaitable<void> stop() {
    StopTime time(settings_.stop_grace);
    co_await sources_.stop(time.left());
    co_await queueing_.stop(time);
    if (deliveries_) co_await deliveries_->stop(time);
  }

 private:
  const Settings& settings_;
  Storage& storage_;
  Process& process_;
  AllTransports transports_;
  Queueing queueing_;
  std::unique_ptr<Deliveries> deliveries_;
  std::optional<services::listener::ListenerService> listener_;
  Sources sources_;
};

core::awaitable<void> run(Copy& copy, Process& process, const std::function<void(const Copied&)>& tell, Copied& last) {
  const auto executor = process.shards.executor(0);
  asio::signal_set signals(executor, SIGINT, SIGTERM);
  bool asked = false;
  asio::steady_timer timer(executor);
  signals.async_wait([&asked, &timer](boost::system::error_code ec, int) {
    if (ec) return;
    asked = true;
    timer.cancel();
  });
  auto told = std::chrono::steady_clock::now();
  for (auto pause = std::chrono::milliseconds(20); !asked; pause = std::min(pause * 2, kTell / 4)) {
    last = co_await copy.look();
    if (last.ended) break;
    if (const auto now = std::chrono::steady_clock::now(); now - told >= kTell) told = now, tell(last);
    timer.expires_after(pause);
    boost::system::error_code ignored;
    co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
  signals.cancel();
  co_await copy.stop();
  const bool ended = last.ended;
  last = co_await copy.look();
  last.ended = ended;
}

}  // namespace

std::string copy_folder(const Settings& settings, const std::string& from, const std::vector<std::string>& to) {
  auto name = delivery_name(kAction, from);
  for (auto& url : to) name += delivery_name(" ", url);
  char digits[17];
  std::snprintf(digits, sizeof digits, "%016zx", std::hash<std::string>()(name));
  return settings.data_dir + "/copies/" + digits;
}

Result<Copied> copy(Settings settings, const std::string& from, const std::vector<std::string>& to, const std::function<void(const Copied&)>& tell) {
  FLEXI_TRY(DataDirectory::open_shared(settings.data_dir, true));  // made for its owner alone
  settings.data_dir = copy_folder(settings, from, to);
  settings.amqp.url.clear();  // its queue is its own
  settings.actions = {{kAction, {.to = to, .from = {from}}}};
  if (auto problems = check_endpoints(settings.actions); !problems.empty()) return core::invalid_argument(problems.front().message);
  FLEXI_TRY(auto directory, DataDirectory::open(settings.data_dir));
  Process process(settings, std::clamp(std::thread::hardware_concurrency(), 1u, 64u));
  FLEXI_TRY(auto storage, Storage::open(settings, kCopier, &directory, process));
  Copied last;
  Result<void> started = core::ok();
  {
    Copy copy(settings, storage, process);
    started = copy.start();
    if (started) process.shards.run(run(copy, process, tell, last));
    else process.shards.run(copy.stop());
    process.shards.run(storage.stop());
  }
  storage.close();
  FLEXI_TRY(started);
  return last;
}

}  // namespace flexi::apps
