// SPDX-License-Identifier: Apache-2.0
#pragma once
// For tests: what a client of Go's net/rpc sends, as it was captured.

#include <string>
#include <string_view>

#include "runtime/text/hex.hpp"

namespace flexi::transports::rpc::go {

using runtime::to_hex;

inline std::string from_hex(std::string_view hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2)
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  return bytes;
}

/// The first call of a client, RPCServer.LogInfo {log, event}.
inline const std::string kRequestType =
    from_hex("2e7f0301010752657175657374"
             "01ff80000102010d536572766963654d6574686f64010c00010353657101060000"
             "00");
inline const std::string kRequest = from_hex("16ff8001115250435365727665722e4c6f67496e666f00");
inline const std::string kPayloadType =
    from_hex("2aff810301010a5250435061796c6f616401ff8200010201044e616d65010c00010444617461010c000000");
inline const std::string kPayload = from_hex("0fff8201036c6f6701056576656e7400");
inline const std::string kFirstCall = kRequestType + kRequest + kPayloadType + kPayload;
/// The next one, number 1: {log2, event}.
inline const std::string kNextCall = from_hex("18ff8001115250435365727665722e4c6f67496e666f010100"
                                              "10ff8201046c6f673201056576656e7400");

}  // namespace flexi::transports::rpc::go
