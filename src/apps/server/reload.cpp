// SPDX-License-Identifier: Apache-2.0
#include "apps/server/reload.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <map>
#include <set>

#include "core/diagnostics.hpp"
#include "runtime/config/config.hpp"
#include "runtime/config/references.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

namespace asio = boost::asio;
using core::Reply;
using core::Result;

namespace {

constexpr std::string_view kReload = "system.reload", kActions = "actions.";

/// What differs between two settings: actions by their names, all others by their keys.
struct Difference {
  std::set<std::string> added, changed, removed, needs_restart;
};

std::map<std::string, std::string> values_of(Settings settings) {
  std::map<std::string, std::string> values;
  for (auto& setting : runtime::list_settings([&settings](runtime::OptionVisitor& v) { settings.describe(v); }))
    values[setting.key] = setting.value;
  return values;
}

/// NAME in a key `actions.NAME.…`.
std::string action_of(const std::string& key) {
  return key.substr(kActions.size(), key.find('.', kActions.size()) - kActions.size());
}

Difference difference_of(const Settings& before, const Settings& now) {
  Difference found;
  for (auto& [name, action] : now.actions)
    if (!before.actions.contains(name)) found.added.insert(name);
    else if (before.actions.at(name).is_protected_remotely() != action.is_protected_remotely())
      found.changed.insert(name);
  for (auto& [name, action] : before.actions)
    if (!now.actions.contains(name)) found.removed.insert(name);
  if (before.production_is_set != now.production_is_set) found.needs_restart.insert("production");
  const auto old = values_of(before);
  for (auto& [key, value] : values_of(now)) {
    const auto known = old.find(key);
    if (known != old.end() && known->second == value) continue;
    if (!key.starts_with(kActions)) {
      found.needs_restart.insert(key);
      continue;
    }
    const auto name = action_of(key);
    if (!found.added.contains(name)) found.changed.insert(name);
  }
  return found;
}

std::string to_json(const Difference& difference, const std::vector<std::string>& notes) {
  runtime::JsonWriter json;
  json.begin_object();
  for (auto& [name, all] :
       {std::pair("added", &difference.added), std::pair("changed", &difference.changed),
        std::pair("removed", &difference.removed), std::pair("needs_restart", &difference.needs_restart)}) {
    json.key(name).begin_array();
    for (auto& one : *all) json.value(one);
    json.end_array();
  }
  if (!notes.empty()) {
    json.key("notes").begin_array();
    for (auto& note : notes) json.value(note);
    json.end_array();
  }
  return json.end_object().take();
}

core::Error refused(const runtime::Problems& problems) {
  std::string text = "the settings are unchanged: ";
  for (auto& problem : problems)
    text.append(&problem == &problems.front() ? "" : "; ").append(problem.path).append(": ").append(problem.message);
  return core::invalid_argument(std::move(text));
}

}  // namespace

std::map<std::string, std::string> ReloadService::expand(const Settings& settings) {
  std::map<std::string, std::string> texts;
  for (const auto& [key, value] : values_of(settings)) {
    if (!key.starts_with(kActions) || !runtime::has_references(value)) continue;
    if (const auto expanded = runtime::expand_references(value)) texts[action_of(key)] += expanded.value();
  }
  return texts;
}

core::awaitable<Result<Reply>> ReloadService::handle(core::Request request, core::CallContext context) {
  if (request.action != kReload) return system_.handle(std::move(request), std::move(context));
  auto work = [](ReloadService* self, std::shared_ptr<Result<Reply>> out) -> core::awaitable<void> {
    *out = co_await self->take();
  };
  // Whoever asked may leave: half of it would be worse than all.
  return [](ReloadService* self, auto begin) -> core::awaitable<Result<Reply>> {
    auto result = std::make_shared<Result<Reply>>(core::internal("internal error"));
    co_await asio::co_spawn(self->process_.shards.executor(0), begin(self, result),
                            asio::bind_cancellation_slot(asio::cancellation_slot(), asio::use_awaitable));
    co_return std::move(*result);
  }(this, work);
}

core::awaitable<Result<Reply>> ReloadService::take() {
  if (!load_) co_return core::unimplemented("these settings cannot be reloaded");
  if (busy_) co_return core::conflict("a reload is already in progress");
  busy_ = true;
  auto loaded = load_();
  const auto files = loaded.settings.check_files();
  loaded.problems.insert(loaded.problems.end(), files.begin(), files.end());
  Result<std::vector<std::string>> done = std::vector<std::string>();
  if (!loaded.problems.empty()) done = refused(loaded.problems);
  auto difference = difference_of(settings_, loaded.settings);
  auto expanded = expand(loaded.settings);
  for (const auto& [name, text] : expanded)
    if (expanded_.contains(name) && expanded_.at(name) != text) difference.changed.insert(name);
  const bool actions = !difference.added.empty() || !difference.changed.empty() || !difference.removed.empty();
  // Before the new flows start, so that their first warnings are kept.
  if (done)
    for (const auto& name : difference.changed) process_.diagnostics->forget(name);
  if (done && actions) done = co_await replace_(loaded.settings.actions);
  busy_ = false;
  if (!done) co_return done.error();
  for (const auto& name : difference.removed) process_.diagnostics->forget(name);
  loaded.settings.diagnose(core::Diagnostics(process_.diagnostics));
  settings_.actions = std::move(loaded.settings.actions);
  expanded_ = std::move(expanded);
  Reply reply;
  reply.message = !actions ? "the actions are as they were" : "the actions are as the settings say";
  reply.data = to_json(difference, done.value());
  process_.log.info("settings reloaded", {{"changes", reply.data}});
  co_return reply;
}

core::awaitable<void> ReloadService::reload() {
  auto reply = co_await take();
  if (!reply) process_.log.error("settings not reloaded", {{"because", reply.error().message}});
}

}  // namespace flexi::apps
