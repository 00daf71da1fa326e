// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "core/destination.hpp"
#include "drivers/changes/event_format.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"

namespace flexi::connectors::opensearch {

struct Options {
  std::string apply = "documents", mapping = "auto", key{}, payload{}, pipeline{}, prefix{}, api_key{};
  bool truncate = true;
  std::chrono::milliseconds timeout = core::Destination::kTimeout;
  drivers::changes::AppliedFormat events{};
  drivers::EndpointTls tls{};

  bool applies_changes() const { return apply == "changes"; }
  /// An ingest pipeline may change any field.
  bool maps_fields() const { return mapping == "auto" && pipeline.empty() && payload.empty(); }
  void describe(runtime::OptionVisitor& v) {
    v.field("apply", apply, "documents, or changes: messages are change events, which replace and delete documents",
            {.one_of = "documents, changes"});
    v.field(
        "truncate", truncate,
        "With apply=changes, whether a truncate deletes all documents of the index, including those of other sources");
    v.field("key", key,
            "The fields, separated by commas, that make up _id; a later document replaces an earlier one with the same "
            "key");
    v.field("payload", payload, "Store each message as a string in this field, so that it need not be a JSON object");
    v.field("mapping", mapping,
            "auto: new fields get types that suit their source and later values; server: the server guesses them",
            {.one_of = "auto, server"});
    v.field("pipeline", pipeline, "The server's ingest pipeline");
    v.field("prefix", prefix, "The path under which a proxy serves the API");
    v.field("api_key", api_key, "An encoded API key, instead of a login");
    v.field("timeout", timeout, "How long the server may be silent; stopping can take as long",
            {.least = 100, .most = std::chrono::minutes(2)});
    events.describe(v);
    tls.describe(v);
  }
};

}  // namespace flexi::connectors::opensearch
