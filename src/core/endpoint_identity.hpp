// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace flexi::core {

/// What the stored state of a source or destination belongs to. No field contains a login or a query's text.
struct EndpointIdentity {
  std::string name{};     ///< from the configuration; empty: it is unnamed
  std::string kind{};     ///< the connector: "file", "redis", "http"
  std::string address{};  ///< canonical: an absolute path, the options that select data, a digest of a webhook's query
  std::string base{};     ///< `address` without that digest
  std::string display{};  ///< the name, or else the address as written, with a suffix if two of an action collide
  std::string label{};    ///< "action@display", as queues, receipts and the ledger show it
  /// The same without name or suffix; state from before the journal is stored under these.
  std::string plain_display{}, plain_label{};
  std::string host{};  ///< in a cluster, the machine that a file or a listening address belongs to
  friend bool operator==(const EndpointIdentity&, const EndpointIdentity&) = default;
};

}  // namespace flexi::core
