// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flows that the configuration asks for, as the pipeline receives them.

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/call_context.hpp"
#include "core/destination.hpp"
#include "core/endpoint_identity.hpp"
#include "core/reply.hpp"
#include "core/source.hpp"
#include "core/steps.hpp"
#include "expressions/template.hpp"
#include "runtime/policies/backoff.hpp"

namespace flexi::pipeline {

class Flow;
class Shape;

// EndpointIdentity::kind of the cursors that append to the journal instead of delivering.
inline constexpr std::string_view kStepsKind = "steps", kActionKind = "action";

/// A destination that takes one request per record, several at a time: a webhook or a service.
class RequestTarget {
 public:
  using Done = std::function<void(core::Result<core::Reply>)>;
  virtual ~RequestTarget() = default;
  /// Does not block. `done` is called once, on any thread, at the latest shortly after the deadline.
  virtual void send(core::Request request, core::CallContext context, Done done) = 0;
};

struct RetryPolicy {
  runtime::policies::Backoff backoff{};
  /// Failures that may be the record's fault, after which it is a dead letter; 0: no limit.
  std::int64_t max_attempts = 0;
};

/// How requests are sent to a RequestTarget.
struct RequestPolicy {
  std::chrono::milliseconds timeout{0};  ///< 0: Limits::attempt_timeout
  std::int64_t concurrency = 0;          ///< 0: Limits::concurrency
  double rate = 0;                       ///< requests per second; 0: no limit
  bool ordered = false;                  ///< as if all records had one key
  std::size_t batch = 0;                 ///< the most records in one request, in order; 0: each record is a request
  bool pauses_when_gone = true;          ///< false: a record that is answered with 410 is a dead letter
  bool waits_when_refused = true;        ///< false: so is one that is answered with 401 or 403
  /// The body before and after the elements of a batch that is a JSON array. Empty: it is JSON Lines.
  std::string array_prefix{}, array_suffix{};
};

struct DestinationSpec {
  core::EndpointIdentity identity;
  std::string renamed_from{};  ///< a former name, address or display name
  /// Exactly one of these, `steps` and `action` is set. Passing the same object again in a reload keeps its connection.
  std::shared_ptr<core::Destination> ordered{};
  std::shared_ptr<RequestTarget> requests{};
  std::shared_ptr<const Shape> shape{};  ///< null: all records, unchanged
  RetryPolicy retry{};
  RequestPolicy sending{};
  /// Makes another object like `ordered`, which has not written anything. In a cluster, each lease gets its own. Null:
  /// `ordered` keeps no state.
  std::function<core::Result<std::unique_ptr<core::Destination>>()> reopen{};
  std::shared_ptr<const expressions::Template> target{};  ///< gives Outgoing::target, before `shape`
  /// It alone gets the action's input, and the other destinations get its outputs.
  std::shared_ptr<core::Steps> steps{};
  std::string action{};  ///< its records become the input of that action
  Flow* into = nullptr;  ///< set by the pipeline: where these two append
  std::string owner{};   ///< Delivery::action, by which a mirror owns its tables; empty: the action's name
  /// Receives each new reason why `ordered` is down; null: the log does.
  std::function<void(const core::Error&)> on_failure{};
  /// Sees the inputs of `steps` first, including control events. The checkpoint is committed with the cursor.
  /// @return how many may pass now, at least one. After an Error, all wait
  using InputCheck = std::function<core::Result<std::size_t>(std::span<const core::Entry>, std::string& checkpoint)>;
  InputCheck check_inputs{};
  std::vector<std::string> origin_names{};  ///< what its expressions pass to origin()
  bool warns_of_known_ids = true;           ///< when `ordered` skips a new record
  /// Gives Outgoing::cell_format; null: the stored one applies.
  std::function<std::string_view(const core::Entry&)> cell_format{};
  /// Makes another object like `steps`, for another part of the flow. Null: the parts share it.
  std::function<core::Result<std::shared_ptr<core::Steps>>()> recompile{};
};

/// What is stored of a record's origin, because an expression reads it.
struct KeptOrigin {
  bool file = false, topic = false, sender = false;
  std::string host{};
  std::vector<std::string> names{};  ///< of all parts that are read
  friend bool operator==(const KeptOrigin&, const KeptOrigin&) = default;
};

struct SourceSpec {
  core::EndpointIdentity identity;
  std::string renamed_from{};
  std::string settings{};  ///< the address as written; a reload restarts the source if it differs
  std::string id_field{};  ///< the header or JSON field that `id=` names
  /// The name by which the server knows a new source of this action (a consumer group). A source that has state keeps
  /// the name that it started with.
  std::function<std::string(const std::string& action)> reader{};
  std::function<core::Result<std::unique_ptr<core::Source>>(const std::string& reader)> open{};
  std::string first_checkpoint{};                  ///< where it starts if it has no state
  bool drain = false;                              ///< it ends once it has caught up
  std::uint64_t limit = 0;                         ///< it ends after this many records; 0: no limit
  std::function<void(std::string_view)> notice{};  ///< receives Intake::report_notice(); null: the log does
  /// What makes it read from the beginning: an empty checkpoint, or a new reader name as well.
  enum class Reset { impossible, checkpoint, reader } reset = Reset::impossible;
  std::function<std::string(const std::string& checkpoint, const std::string& reader)> describe_position{};
  /// Its server divides the records among several readers, so every process of a cluster runs one.
  bool has_group = false;
  KeptOrigin origin{};
  bool needs_control_events = false;
  bool may_keep_cells = false;  ///< no step or destination needs its rows as events
  /// What a reset leaves of its checkpoint. Null: nothing.
  std::function<std::string(const std::string& checkpoint)> reset_checkpoint{};
  /// The checkpoint from which it takes a new snapshot of one table. Null: it reads no tables.
  std::function<core::Result<std::string>(const std::string& checkpoint, const std::string& table)> reset_table{};
  std::function<void(const core::Error&)> on_failure{};  ///< null: the log receives them
  bool may_retain = false;                               ///< Source::retained_bytes() is worth asking
  bool resumes = true;                                   ///< false: a preview, which may ignore its checkpoint
  std::function<void(core::Intake&)> before_run{};       ///< on the source's thread
  std::shared_ptr<core::InputObserver> input_observer{};
  /// An earlier checkpoint gives the same records again, so they need not be written (unwritten_batches.hpp). Only for
  /// a flow in a local journal that has no steps, retains nothing, and is neither searched nor configured again;
  /// or, with `is_divisible`, for parts without steps or retention in a shared journal.
  bool is_rereadable = false;
  std::size_t parallelism = 0;  ///< the parts that the settings ask for (parts.hpp); 0: none. Requires `is_divisible`
  bool is_divisible = false;    ///< it obeys a core::PartCheckpoint, and nothing else in its flow prevents parts
};

/// How much delivered history an action keeps. An age of 0 keeps none.
struct Retention {
  std::chrono::milliseconds age{0};
  std::int64_t max_bytes = 0;
};

struct FlowSpec {
  std::string action;
  std::string renamed_from{};
  std::vector<SourceSpec> sources{};
  std::vector<DestinationSpec> destinations{};
  Retention retention{};
  /// The destinations are queues that replace the journal as the buffer. Records from sources are published to them
  /// before the checkpoint is committed, and are not kept locally. Such destinations must allow calls from two threads.
  bool write_through = false;
  std::string origin_host{};                ///< KeptOrigin::host, for callers' messages
  std::vector<std::string> origin_names{};  ///< KeptOrigin::names, likewise
};

/// Limits that apply to each action separately.
struct Limits {
  std::int64_t max_messages = 1'000'000, max_bytes = 1 << 30;  ///< undelivered, including dead letters
  /// callers' messages that wait for a commit.
  std::int64_t max_waiting_writes = 20'000, max_waiting_bytes = 256 << 20;
  std::int64_t max_waiters = 10'000;  ///< callers that wait for `stored`
  std::int64_t concurrency = 64;      ///< requests in flight to one RequestTarget
  std::chrono::milliseconds attempt_timeout{30'000}, max_wait{300'000};
  std::int64_t delivery_limit = 10;  ///< crashes during a record's delivery after which it is a dead letter
  std::chrono::milliseconds keep_ids{86'400'000};
  std::int64_t max_kept_ids = 1'000'000;
  std::chrono::milliseconds snapshot_wait{60'000};  ///< see Intake::push_in_snapshot()
};

}  // namespace flexi::pipeline
