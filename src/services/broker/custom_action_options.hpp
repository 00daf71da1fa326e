// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "services/broker/broker_options.hpp"
#include "services/broker/destination_options.hpp"
#include "services/broker/job_options.hpp"

namespace flexi::services::broker {

/// Where an action of the user's own goes: a service of theirs, or a key of the queue.
struct ActionTarget {
  core::Via via = core::Via::http;  ///< http, grpc, rpc; amqp: a consumer of theirs takes it from the queue
  std::string endpoint{};           ///< "http://host:port/path", "grpc://host:port", "rpc://host:port"; the routing key for amqp
};

/// @return invalid_argument that says what a target looks like
core::Result<ActionTarget> parse_action_target(std::string_view url);

/// How a sender with `hook = "hmac"` signs the body.
struct HookHmacOptions {
  std::string header{}, prefix{}, id_header{};
  std::string algorithm = "sha256", encoding = "hex";
  void describe(runtime::OptionVisitor& v);
};

/// `[actions.<name>]`: one action of the user's own.
struct CustomActionOptions {
  std::vector<std::string> url{};         ///< alternatives for one service
  std::vector<runtime::NamedAddress> to{}, from{};  ///< every destination of its messages, and the sources that they come from beside callers
  std::string when{}, shape{};            ///< SQL expressions over a message: whether it is wanted, and what is made of it
  bool is_protected = false;
  ActionRetryOptions retry{};
  RouteOptions route{};
  std::string secret_file{};  ///< signs what goes to a web address of `to`
  bool public_only = false;   ///< of these addresses: only those that the whole internet could reach
  std::string hook{}, hook_secret_file{};  ///< who may send to /hooks/<action>; empty: nobody
  HookHmacOptions hook_hmac{};
  std::int64_t hook_max_body_bytes = 0;
  std::string renamed_from{};              ///< its former name, whose stored state it takes over
  std::chrono::milliseconds retention = std::chrono::days(7);  ///< of delivered messages; 0: they are not kept
  std::int64_t retention_max_bytes = 1 << 30;
  bool protected_is_set = false;  ///< `protected` was given, whether true or false
  std::vector<std::string> callers{};
  bool carries_changes = false;  ///< not a setting: it has a change source, or a source and apply=changes
  std::vector<std::string> steps{};
  std::vector<std::string> masks{}, where{};  ///< loading the settings puts them before `steps`
  bool hook_get = false;
  JobOptions job{};
  bool hook_forward = false;
  std::chrono::milliseconds hook_refused_retention = std::chrono::days(3);
  std::int64_t hook_refused_max_bytes = 64 << 20;
  std::vector<std::string> hook_keep{};     ///< further names of origin() to store
  std::vector<std::string> origin_names{};  ///< not a setting: what its expressions, and those of the actions that it feeds, pass to origin()
  std::int64_t parallelism = 0;
  std::int64_t max_delayed_per_user = 0;

  void describe(runtime::OptionVisitor& v);
  void describe_webhooks(runtime::OptionVisitor& v);  ///< the last of these
  void describe_journal(runtime::OptionVisitor& v);
  /// Whether callers on other machines need a token, because they could otherwise bypass the signature check of `hook`, or forge changes.
  bool is_protected_remotely() const { return (carries_changes || (!hook.empty() && hook != "open")) && !protected_is_set; }
  /// The targets of a validated action.
  std::vector<ActionTarget> targets() const;
  /// Whether a consumer of the user's own takes its messages from the queue.
  bool has_own_consumer() const;
};

using CustomActions = std::map<std::string, CustomActionOptions>;

/// @return every problem of every action, with its path below the table: "resize.url"
runtime::Problems validate(const CustomActions& actions);

}  // namespace flexi::services::broker
