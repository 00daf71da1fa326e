// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/consumer.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;

void count_attempts(Taken& taken) {
  taken.attempt = std::max<std::int64_t>(taken.message.number(headers::kAttempt).value_or(1), 1);
  taken.untaken = std::clamp<std::int64_t>(taken.message.number(headers::kUntaken).value_or(0), 0, taken.attempt - 1);
}

Workers::Workers(asio::any_io_executor executor, Consumer& consumer, core::Handler& handler, ReadJob read, std::size_t slots)
    : consumer_(consumer), handler_(handler), read_(std::move(read)), slots_(slots),
      scope_(std::move(executor), "RabbitMQ consumer", runtime::LogSink::none()) {}

void Workers::add(std::vector<Taken> all) {
  asio::post(executor(), [this, all = std::move(all)]() mutable {
    for (auto& taken : all) {
      auto& line = lines_[taken.work];
      auto* queue = taken.work;
      line.waiting.push_back(std::move(taken));
      if (line.running >= slots_) continue;
      if (free_.empty()) free_.push_back(all_.emplace_back(std::make_shared<runtime::Attempt>(executor())));
      auto slot = std::move(free_.back());
      free_.pop_back();
      ++line.running;
      scope_.spawn(work(std::move(slot), queue));
    }
  });
}

core::awaitable<void> Workers::work(std::shared_ptr<runtime::Attempt> slot, const WorkQueue* queue) {
  auto& line = lines_[queue];
  while (!line.waiting.empty()) {
    auto taken = std::move(line.waiting.front());
    line.waiting.pop_front();
    co_await handle(slot, std::move(taken));
  }
  --line.running;
  free_.push_back(std::move(slot));
}

void Workers::drop_queued(const WorkQueue* of) {
  for (auto& [queue, line] : lines_) {
    if (of && queue != of) continue;
    for (auto& taken : std::exchange(line.waiting, {})) consumer_.released(std::move(taken));
  }
}

void Workers::cancel_running() {
  for (auto& slot : all_) slot->cancel();
}

core::awaitable<void> Workers::join() { co_await scope_.join(); }

core::awaitable<void> Workers::handle(std::shared_ptr<runtime::Attempt> slot, Taken taken) {
  auto job = read_(*taken.work, taken.message);
  count_attempts(taken);
  if (!job) {
    taken.told = !taken.message.reply_to.empty();
    consumer_.finished(std::move(taken), job.error());
    co_return;
  }
  taken.told = job.value().told;
  taken.secret |= holds_secret(job.value().request.action);
  auto result = co_await slot->run(handler_, std::move(job.value().request), std::move(job.value().context));
  consumer_.finished(std::move(taken), std::move(result));
}

}  // namespace flexi::queues::rabbitmq
