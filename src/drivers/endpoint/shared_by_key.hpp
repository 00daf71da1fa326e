// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace flexi::drivers {

/// The process's one T for this key. It is constructed from the arguments if nobody holds it. Any thread.
template <class T, class... Arguments>
std::shared_ptr<T> shared_by_key(const std::string& key, const Arguments&... arguments) {
  struct Registry {
    std::mutex mutex;
    std::map<std::string, std::weak_ptr<T>> objects;
  };
  static auto* const registry = new Registry;  // never destroyed, because a probe may outlive main()
  const std::lock_guard lock(registry->mutex);
  if (auto existing = registry->objects[key].lock()) return existing;
  std::erase_if(registry->objects, [](const auto& entry) { return entry.second.expired(); });
  auto created = std::make_shared<T>(arguments...);
  registry->objects[key] = created;
  return created;
}

}  // namespace flexi::drivers
