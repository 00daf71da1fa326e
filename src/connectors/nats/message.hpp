// SPDX-License-Identifier: Apache-2.0
#pragma once

// A record as a NATS message. The content type is the header Content-Type. The key is X-Flexi-Key, or
// X-Flexi-Key-Base64 if a header cannot carry it unchanged. Headers that begin with "Nats-" are commands to the server:
// they are read, but never passed on.

#include <string>
#include <string_view>
#include <vector>

#include "connectors/nats/protocol.hpp"
#include "core/record.hpp"
#include "core/result.hpp"

namespace flexi::connectors::nats {

struct ServerHeaders {
  std::string_view id, id_suffix{};  ///< together they are Nats-Msg-Id
  std::string_view expected_stream{};
};

/// Replaces `block` with the record's header block.
/// @return invalid_argument if NATS cannot carry a header
core::Result<void> encode_headers(std::string& block, const core::Record& record, const ServerHeaders& server_headers);

/// The Nats-Msg-Id in a header block, or empty.
std::string_view message_id_of(std::string_view block);

class MessageDecoder {
 public:
  /// @param filter if it has wildcards, the subject is the key of a message that has none
  explicit MessageDecoder(std::string_view filter) : subject_is_key_(filter.find_first_of("*>") != filter.npos) {}

  /// Headers are sorted by name, because stored ids were computed from that order.
  /// @return a view of the frame and of this object, valid until the next call
  core::Record decode(const Frame& frame);

 private:
  const bool subject_is_key_;
  std::vector<core::Header> parsed_;
  std::string unfolded_, headers_, key_;
};

}  // namespace flexi::connectors::nats
