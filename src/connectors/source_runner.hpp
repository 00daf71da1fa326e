// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "connectors/direct_path.hpp"
#include "connectors/driver_names.hpp"
#include "connectors/source.hpp"
#include "core/positions.hpp"
#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "runtime/async/task_scope.hpp"

namespace flexi::connectors {

/// Runs one source, again after each failure, and puts what it gives into the queue: all that came while the queue committed goes next, in
/// one commit. While the queue refuses, the source waits. Where there are many, they go directly to their destination.
/// Lifetime/threads: start() and stop() once, from any thread; status() from any
class SourceRunner final : private Intake {
 public:
  struct Parts {
    std::string name;         ///< Endpoint::name
    std::string action;       ///< whose messages they become
    std::string id_field{};   ///< a header or a field that tells messages apart; empty: Incoming::place does
    std::unique_ptr<Source> source;
    core::Handler& queue;      ///< answers `accepted` once they are on disk; outlives this
    core::Positions& positions;  ///< outlives this
    /// The short way of the action's messages, as it stands at the moment; null: they all go into the queue. It lasts as long as a request may take.
    std::function<std::unique_ptr<DirectDelivery>()> direct = [] { return std::unique_ptr<DirectDelivery>(); };
  };
  /// @param shard whose thread hands the messages over
  SourceRunner(Parts parts, const Process& process, unsigned shard);
  ~SourceRunner() override;

  void start();
  /// What was given is put into the queue within `grace`; what was not is given again at the next start.
  core::awaitable<void> stop(core::StopOptions options);

  struct Status {
    std::uint64_t taken = 0;  ///< since the start
    bool ended = false;       ///< the source has no more
    std::string failure{};    ///< why it can't be read at the moment; empty: it can
  };
  Status status() const;
  const std::string& name() const { return parts_.name; }
  const std::string& action() const { return parts_.action; }

 private:
  // On the source's thread.
  bool give(Incoming incoming) override;
  std::uint64_t taken() const override;
  bool settle(std::chrono::milliseconds patience) override;
  bool wait(std::chrono::milliseconds time) override;
  bool stopping() const override;
  std::string position() const override;
  void connected() override;
  void read();
  /// @return empty: nothing tells it from others
  std::string id_of(const Incoming& incoming, const core::Json& payload) const;

  // On the shard's.
  core::awaitable<void> pump();
  core::awaitable<void> load_position();
  core::awaitable<void> save_position();
  core::awaitable<void> take(SourceBatch batch);
  core::awaitable<void> put_all(std::vector<SourceMessage>& messages);
  core::awaitable<void> put(SourceMessage& message);
  core::awaitable<void> pause(std::chrono::milliseconds time);
  core::awaitable<void> end(core::StopOptions options);

  Parts parts_;
  const Process process_;
  runtime::TaskScope scope_, puts_, takes_;
  boost::asio::steady_timer wake_;
  const std::string hop_, position_key_;
  DirectPath direct_;
  runtime::Metrics::Counter counter_;
  std::string saved_;  ///< on the shard's thread
  std::chrono::steady_clock::time_point saved_at_{};
  bool hurried_ = false;      ///< likewise: nothing is tried again
  bool out_of_time_ = false;  ///< likewise: something was refused for good
  std::optional<core::Error> refusal_{};  ///< likewise: the last that the queue said

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<SourceMessage> waiting_;
  std::string position_, failure_;
  std::uint64_t given_ = 0, taken_ = 0, taken_before_ = 0;  ///< by this run of the source, and by those before
  bool stopping_ = false, ended_ = false, reading_ = false;
  bool over_ = false;  ///< nothing is taken any more
  std::thread thread_;
};

}  // namespace flexi::connectors
