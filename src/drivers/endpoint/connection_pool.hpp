// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace flexi::drivers {

/// One destination's access to the connections that this process keeps to a server. It never waits: the pipeline limits
/// the deliveries to a server, and the pool closes idle connections to stay within the same number.
/// @tparam Connection has `bool is_alive()`, which does not block
/// Lifetime/threads: one thread at a time; at most one connection is borrowed
template <class Connection>
class ConnectionPool {
 public:
  static constexpr std::size_t kMaxPerServer = 12;

  /// @param login all else in which connections differ: user, password, database, TLS
  ConnectionPool(std::string server, std::string login) : server_name_(std::move(server)), login_(std::move(login)) {
    const std::lock_guard lock(registry().mutex);
    ++this->server().logins[login_].users;
  }
  ConnectionPool(const ConnectionPool&) = delete;
  ConnectionPool& operator=(const ConnectionPool&) = delete;

  ~ConnectionPool() {
    IdleList closed;
    const std::lock_guard lock(registry().mutex);
    end_loan();
    if (--server().logins[login_].users > 0) return;
    closed = take_idle();
    server().logins.erase(login_);
    if (server().logins.empty()) registry().servers.erase(server_name_);
  }

  struct Loan {
    std::unique_ptr<Connection> connection{};  ///< null: the borrower opens one
    /// No connection was opened since the last loan. Otherwise the server may have been replaced, so what was read from
    /// it is stale.
    bool is_continuous = false;
  };

  /// The loan ends with give_back() or discard().
  Loan borrow() {
    IdleList closed;
    const std::lock_guard lock(registry().mutex);
    auto& [logins, idle, loans] = server();
    if (!std::exchange(has_loan_, true)) ++loans;
    auto& generation = logins[login_].generation;
    Loan loan;
    if (const auto found = std::ranges::find(idle, login_, &Idle::login);
        found != idle.end() && found->connection->is_alive()) {
      loan = {.connection = std::move(found->connection), .is_continuous = generation == generation_};
      idle.erase(found);
    } else {
      closed = take_idle();
      ++generation;
    }
    generation_ = generation;
    while (!idle.empty() && idle.size() + loans > kMaxPerServer)
      closed.splice(closed.end(), idle, std::prev(idle.end()));
    return loan;
  }

  /// @param connection outside a transaction, and without settings of this borrower
  void give_back(std::unique_ptr<Connection> connection) {
    const std::lock_guard lock(registry().mutex);
    end_loan();
    server().idle.push_front({.login = login_, .connection = std::move(connection)});
  }

  /// After an error. The login's idle connections are closed too, because they may lead to the same former primary.
  void discard() {
    IdleList closed;
    const std::lock_guard lock(registry().mutex);
    if (has_loan_) closed = take_idle();
    end_loan();
    generation_ = 0;
  }

 private:
  struct Idle {
    std::string login;
    std::unique_ptr<Connection> connection;
  };
  using IdleList = std::list<Idle>;  ///< most recently used first; closed outside the lock
  struct Login {
    std::size_t users = 0;
    std::uint64_t generation = 0;
  };
  struct Server {
    std::map<std::string, Login> logins;
    IdleList idle;
    std::size_t loans = 0;
  };
  struct Registry {
    std::mutex mutex;
    std::map<std::string, Server> servers;
  };

  static Registry& registry() {
    static auto* const instance = new Registry;  // never destroyed, because a probe may outlive main()
    return *instance;
  }
  Server& server() const { return registry().servers[server_name_]; }

  void end_loan() {
    if (std::exchange(has_loan_, false)) --server().loans;
  }

  IdleList take_idle() const {
    IdleList taken;
    auto& idle = server().idle;
    for (auto next = idle.begin(); next != idle.end();)
      if (const auto each = next++; each->login == login_) taken.splice(taken.end(), idle, each);
    return taken;
  }

  const std::string server_name_, login_;
  bool has_loan_ = false;
  std::uint64_t generation_ = 0;
};

}  // namespace flexi::drivers
