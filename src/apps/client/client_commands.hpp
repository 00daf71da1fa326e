// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "apps/client/http_call.hpp"

namespace flexi::apps::cli {

/// What scripts can rely on.
enum ExitCode { exit_ok = 0, exit_refused = 1, exit_usage = 2, exit_unreachable = 3 };

/// How to reach a running FlexiConnect.
struct Target {
  std::string url{};
  std::string token_file{};  ///< administrator's token; empty: none
  HttpTls tls{};
  bool json = false;         ///< print data as JSON instead of for people
};

struct SendOptions {
  std::string action;                ///< "log", "mail", "auth", or an action of the configuration
  std::vector<std::string> fields;   ///< "name=value" pairs of the payload
  std::string payload{};             ///< the payload as JSON instead; "-": from standard input
  std::string via{}, ack{}, key{};
  std::string at{};                  ///< when it is to be delivered, RFC 3339; empty: at once
  long timeout_ms = 0;               ///< 0: the server's default
  unsigned repeat = 1;               ///< how many times; progress is shown on a terminal
};

inline constexpr unsigned kMaxTailLines = 50'000;

struct TailOptions {
  std::string name{}, words{};
  std::map<std::string, std::string, std::less<>> texts{};  ///< the extra texts of an entry, by name: "error, fatal"; empty: all
  std::string since{};  ///< as typed, in this machine's time zone; empty: whenever
  std::string until{};  ///< likewise; with it, nothing is followed
  bool follow = true;
  unsigned lines = 10;                       ///< of those that are there already
  bool has_chosen_lines = false;
  std::chrono::seconds reconnect_for{300};  ///< how long a server that went away is waited for
};

struct DlqOptions {
  enum class What { list, groups, show, replay, discard } what = What::list;
  std::string id{};
  std::string action{};  ///< of the letter, where those of several have its id
  std::string payload{};  ///< of a replay: a file with JSON that takes the place of the letter's; "-": standard input; empty: it stays
  std::string reason{};   ///< selects the letters of a group
  bool payload_only = false;
  bool all = false;
  unsigned limit = 50;
  std::string cursor{};  ///< where an earlier page ended
  bool yes = false;      ///< don't ask before all are discarded
};

/// A race of the transports (POST /lab/runs).
struct BenchOptions {
  std::vector<std::string> ways{};  ///< none: all of the network
  std::string ack = "stored";
  long rate = 200;       ///< requests a second of each way; 0: as fast as answers come
  long seconds = 5;
  long in_flight = 32;   ///< requests at a time of each way
  std::size_t bytes = 100;  ///< of each message's text
};

// Each prints its result on standard output, its errors on standard error, and returns an ExitCode.
int send(const Target& target, SendOptions options);
int tail(const Target& target, const TailOptions& options);
int dlq(const Target& target, const DlqOptions& options);
int status(const Target& target);
/// @return exit_refused also where a request failed, was never sent, or is not stored
int bench(const Target& target, const BenchOptions& options);
/// Where one message is. @return exit_refused also where nobody has heard of it
int receipt(const Target& target, const std::string& id, const std::string& action);
/// What became of all messages. @return exit_refused also where it does not add up
int ledger(const Target& target);
/// The last alerts, or who takes one now.
int alerts(const Target& target, bool attempt);
/// Lets the server read its settings again.
int reload(const Target& target);

struct HealthcheckOptions {
  bool ready = false;
  std::string ready_once{};  ///< a file that exists once the process has been ready
};
int healthcheck(const Target& target, const HealthcheckOptions& options);

}  // namespace flexi::apps::cli
