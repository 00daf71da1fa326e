// SPDX-License-Identifier: Apache-2.0
#include "apps/server/sources.hpp"

#include <algorithm>
#include <iterator>

#include "apps/server/endpoints.hpp"
#include "stores/sqlite/positions.hpp"

namespace flexi::apps {

using core::Result;

Result<void> Sources::open(std::string reader, const services::broker::CustomActions& actions, Ways ways, Storage& storage, const drivers::wire::Process& process) {
  environment_.emplace(Environment{std::move(reader), std::move(ways), storage, process});
  FLEXI_TRY(runners_, make(actions, {}, keys_));
  return core::ok();
}

Result<Sources::Runners> Sources::make(const services::broker::CustomActions& actions, const std::vector<std::string>& known, std::vector<std::string>& wanted) {
  auto& [reader, ways, storage, process] = *environment_;
  Runners runners;
  for (auto& [name, action] : actions) {
    for (auto& url : action.from) {
      wanted.push_back(name + " " + url);
      if (std::find(known.begin(), known.end(), wanted.back()) != known.end()) continue;
      auto* queue = ways.queue_of(name);
      if (!queue || !storage.database) return core::invalid_argument("actions." + name + ".from: only a broker reads sources");
      if (!positions_) {
        FLEXI_TRY(positions_, stores::sqlite::open_positions(*storage.database));
      }
      FLEXI_TRY(auto opened, open_source(url, reader + "-" + name));
      connectors::SourceRunner::Parts parts{
          .name = std::move(opened.name),
          .action = name,
          .id_field = std::move(opened.id_field),
          .source = std::move(opened.source),
          .queue = *queue,
          .positions = *positions_,
          .direct = [&ways = environment_->ways, name = name] { return ways.direct_of(name); }};
      const auto shard = static_cast<unsigned>((runners_.size() + runners.size()) % process.shards.size());
      runners.push_back(std::make_unique<connectors::SourceRunner>(std::move(parts), process, shard));
    }
  }
  return runners;
}

void Sources::start() {
  for (auto& runner : runners_) runner->start();
}

core::awaitable<Result<void>> Sources::change(services::broker::CustomActions actions, core::StopOptions options) {
  std::vector<std::string> wanted;
  FLEXI_CO_TRY(auto added, make(actions, keys_, wanted));
  std::vector<std::string> keys;
  Runners kept, gone;
  {
    std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < runners_.size(); ++i) {
      const bool stays = std::find(wanted.begin(), wanted.end(), keys_[i]) != wanted.end();
      if (stays) keys.push_back(keys_[i]);
      (stays ? kept : gone).push_back(std::move(runners_[i]));
    }
    runners_ = std::move(kept);
  }
  std::erase_if(wanted, [this](auto& key) { return std::find(keys_.begin(), keys_.end(), key) != keys_.end(); });
  // First: one that was changed goes on from where it stopped.
  for (auto& runner : gone) co_await runner->stop(options);
  for (auto& runner : added) runner->start();
  std::lock_guard lock(mutex_);
  std::move(added.begin(), added.end(), std::back_inserter(runners_));
  keys.insert(keys.end(), wanted.begin(), wanted.end());
  keys_ = std::move(keys);
  co_return core::ok();
}

std::vector<Sources::Status> Sources::status() const {
  std::lock_guard lock(mutex_);
  std::vector<Status> all;
  for (auto& runner : runners_) all.push_back({runner->status(), runner->action(), runner->name()});
  return all;
}

core::awaitable<void> Sources::stop(core::StopOptions options) {
  for (auto& runner : runners_) co_await runner->stop(options);
}

}  // namespace flexi::apps
