// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace flexi::runtime {

/// Connects a task with the database calls that it makes, however deep in a connector: they learn of its stop, and it
/// learns of the locks that they wait for. A thread names its observer with a Scope.
/// Lifetime/threads: any thread; outlives its scopes
class WaitObserver {
 public:
  /// Both functions are called on any thread.
  /// @param is_stopping true ends the calls that have lasted a second
  /// @param on_lock     gets each lock that differs from the previous one
  explicit WaitObserver(std::function<bool()> is_stopping, std::function<void(const std::string&)> on_lock = {})
      : is_stopping_(std::move(is_stopping)), on_lock_(std::move(on_lock)) {}

  class Scope {
   public:
    /// @param observer may be null
    explicit Scope(WaitObserver* observer);
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
    ~Scope();

   private:
    WaitObserver* const outer_;
  };
  /// Of this thread. Null: it has none.
  static WaitObserver* current();

  bool is_stopping() const { return is_stopping_(); }
  /// @param lock empty: the call waits for none
  void set_lock(const void* call, const std::string& lock);
  /// What one of the calls waits for. Empty: none waits for a lock.
  std::string lock() const;

 private:
  const std::function<bool()> is_stopping_;
  const std::function<void(const std::string&)> on_lock_;
  mutable std::mutex mutex_;
  std::map<const void*, std::string> locks_;  ///< by call
  std::string announced_;
};

}  // namespace flexi::runtime
