// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/flow_specs.hpp"

#include <algorithm>

#include "apps/flows/endpoints.hpp"
#include "pipeline/shape.hpp"

namespace flexi::apps {

using core::Result;
using queues::embedded::QueueOptions;
using services::broker::CustomActionOptions;

namespace {

/// An ordered destination is probed with a single batch, so frequent retries cost little and its backlog resumes soon.
constexpr std::chrono::milliseconds kFirstOrderedRetry{200}, kLongestOrderedRetry{2000};

pipeline::RetryPolicy retry_policy(const services::broker::ActionRetryOptions& own, const QueueOptions& queue, const pipeline::DestinationSpec& destination) {
  pipeline::RetryPolicy policy{{queue.retry_delay, queue.max_retry_delay, queue.retry_factor, queue.retry_jitter}, queue.max_attempts};
  auto& backoff = policy.backoff;
  if (destination.ordered) {
    backoff = {kFirstOrderedRetry, kLongestOrderedRetry, 2, queue.retry_jitter};
    // Time-outs make a dead letter, and thereby a gap in the order, only on request.
    if (queue.max_attempts == QueueOptions().max_attempts) policy.max_attempts = 0;
  }
  if (own.attempts > 0) policy.max_attempts = own.attempts;
  if (own.first.count() > 0) backoff.first = own.first, backoff.longest = std::max(queue.max_retry_delay, own.first);
  if (own.longest.count() > 0) backoff.longest = own.longest, backoff.first = std::min(backoff.first, own.longest);
  return policy;
}

Result<pipeline::SourceSpec> source_spec(const runtime::NamedAddress& entry, core::EndpointIdentity identity, const std::string& reader) {
  FLEXI_TRY(auto checked, open_source(entry.url));
  // A changed schedule has nothing to read again, so it need not wait for a decision on the old one.
  if (identity.kind == "cron") identity.kind = identity.address;
  const auto open = [url = entry.url](const std::string& name) -> Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(auto opened, open_source(url, name));
    return std::move(opened.source);
  };
  return pipeline::SourceSpec{std::move(identity),
                              canonical_address(entry.renamed_from),
                              entry.url,
                              std::move(checked.id_field),
                              [reader](const std::string& action) { return reader + "-" + action; },
                              open};
}

}  // namespace

pipeline::Limits flow_limits(const QueueOptions& queue) {
  return {.max_messages = queue.max_messages,
          .max_bytes = queue.max_bytes,
          .max_waiting_writes = queue.max_waiting_writes,
          .max_waiting_bytes = queue.max_waiting_bytes,
          .max_waiters = queue.max_waiters,
          .concurrency = queue.concurrency,
          .attempt_timeout = queue.attempt_timeout,
          .max_wait = queue.max_wait,
          .delivery_limit = queue.delivery_limit,
          .keep_ids = queue.keep_ids,
          .max_kept_ids = queue.max_kept_ids};
}

Result<void> FlowSpecs::open(pipeline::DestinationSpec& spec, const std::string& url, const CustomActionOptions& options) {
  const auto& label = spec.identity.label;
  std::erase_if(opened_, [](auto& entry) { return entry.second.ordered.expired() && entry.second.requests.expired(); });
  auto& opened = opened_[label + "\n" + url + "\n" + options.secret_file + (options.public_only ? "\npublic" : "")];
  spec.ordered = opened.ordered.lock();
  spec.requests = opened.requests.lock();
  if (spec.ordered || spec.requests) return core::ok();

  if (ports_.queue) {
    spec.ordered = ports_.queue(label);
  } else if (url.empty()) {
    spec.requests = targets_.for_handler([find = ports_.service_of, label] { return find(label); });
  } else {
    FLEXI_TRY(spec.ordered, check_destination(url));
    if (!spec.ordered) {
      FLEXI_TRY(auto client, ports_.connect(url, options));
      spec.requests = targets_.for_client(std::move(client));
    }
  }
  opened = {spec.ordered, spec.requests};
  return core::ok();
}

Result<pipeline::FlowSpec> FlowSpecs::make(const std::string& action, const CustomActionOptions& options) {
  pipeline::FlowSpec flow{.action = action,
                          .renamed_from = options.renamed_from,
                          .retention = {options.retention, options.retention_max_bytes},
                          .write_through = bool(ports_.queue)};
  for (std::size_t i = 0; auto& identity : identities_of(action, options.from)) {
    FLEXI_TRY(auto source, source_spec(options.from[i++], std::move(identity), ports_.reader));
    flow.sources.push_back(std::move(source));
  }

  // A listener, and the client of a `url`, apply `when` and `shape` themselves.
  std::shared_ptr<const pipeline::Shape> shape;
  if (!flow.write_through && !(options.when.empty() && options.shape.empty())) {
    FLEXI_TRY(shape, pipeline::Shape::make(options.when, options.shape, std::bind_front(ports_.warn, action)));
  }
  for (std::size_t i = 0; auto& identity : identities_of(action, options.to)) {
    const auto& entry = options.to[i++];
    flow.destinations.push_back({.identity = std::move(identity), .renamed_from = canonical_address(entry.renamed_from), .shape = shape});
    if (const auto opened = open(flow.destinations.back(), entry.url, options); !opened)
      return core::invalid_argument("actions." + action + ".to: " + opened.error().message, opened.error().detail);
  }
  if (options.to.empty()) {
    flow.destinations.push_back({.identity = {.kind = "url", .address = "url", .base = "url", .display = "url", .label = action}});
    FLEXI_TRY(open(flow.destinations.back(), "", options));
  }
  for (auto& destination : flow.destinations) destination.retry = retry_policy(options.retry, defaults_, destination);
  return flow;
}

}  // namespace flexi::apps
