// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "pipeline/scheduler.hpp"

namespace flexi::pipeline {

/// Limits the deliveries to each server, and with them its connections and the threads that it can block. A sender that
/// waits holds no thread.
/// Lifetime/threads: any thread; outlives its claims
class ServerSlots {
  struct Server;

 public:
  /// Destinations whose last delivery failed get only some of the slots, so that locked tables do not delay the others.
  static constexpr std::size_t kSlots = 12, kSlotsForFailing = 6;
  /// How many destinations may keep a connection of their own while they have nothing to deliver.
  static constexpr std::size_t kMaxIdle = 32;

  /// One sender's slot, or its place in the queue.
  class Claim {
   public:
    Claim(ServerSlots& slots, Scheduler::Task& task) : slots_(slots), task_(task) {}
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;
    ~Claim() { cancel(); }

    /// @param address EndpointIdentity::address; without a host, there is no limit
    /// @return false: the task is woken when it has the slot
    bool acquire(std::string_view address, bool is_failing);
    /// Frees the slot, but keeps a place in the queue.
    void release();
    void cancel();
    /// @return whether the destination may keep its connection, until end_idle() or cancel()
    bool keep_idle(std::string_view address);
    void end_idle();

   private:
    void free_slot();
    static void grant_slots(Server& server, const Claim* caller);

    ServerSlots& slots_;
    Scheduler::Task& task_;
    Server* server_ = nullptr;  ///< null: it neither waits nor has a slot
    Server* idle_at_ = nullptr;
    bool has_slot_ = false, is_failing_ = false;
  };

 private:
  struct Server {
    std::size_t used = 0, used_by_failing = 0, idle = 0;
    std::list<Claim*> waiting;
  };

  std::mutex mutex_;
  std::map<std::string, Server> servers_;
};

}  // namespace flexi::pipeline
