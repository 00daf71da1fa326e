// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::core {

/// How the endpoints of a transport begin.
struct Scheme {
  std::string_view name;   ///< "grpcs" of "grpcs://host:port"
  std::uint16_t port = 0;  ///< where the endpoint names none
  bool secure = false;     ///< over TLS
  bool has_path = false;   ///< "http://host/path"
  /// Where an endpoint is more than that: a subject of some message server.
  Result<void> (*check)(std::string_view endpoint) = nullptr;
};

/// A way that a message takes, by its name: a transport's, or the queue's. A caller asks for one of them.
class Via {
 public:
  static const Via automatic;                      ///< the configured order of preference
  static const Via inproc, http, rpc, grpc, amqp;  ///< the numbers of the schemas' enums

  static constexpr std::size_t kMost = 32;

  constexpr Via() = default;
  /// The way of a transport that has no constant here, made once, by its own folder: `const core::Via kVia =
  /// core::Via::add("ws", {{"ws", 80}})`.
  /// @param name and those of the schemes live as long as the program
  static Via add(std::string_view name, std::initializer_list<Scheme> schemes);

  /// Its place among all; the schemas' enums have the first six.
  constexpr std::uint8_t number() const { return number_; }
  friend constexpr auto operator<=>(Via, Via) = default;
  friend std::optional<Via> via_from(std::string_view name);
  friend std::vector<Via> all_vias();

 private:
  constexpr explicit Via(std::uint8_t number) : number_(number) {}
  std::uint8_t number_ = 0;
};
inline constexpr Via Via::automatic{0}, Via::inproc{1}, Via::http{2}, Via::rpc{3}, Via::grpc{4}, Via::amqp{5};

std::string_view to_string(Via via);  ///< "auto", "inproc", "http", "rpc", "grpc", "amqp", …
std::optional<Via> via_from(std::string_view name);
struct ViaScheme : Scheme {
  Via via;
};
/// That of an endpoint or URL; none: no transport has it.
std::optional<ViaScheme> scheme_of(std::string_view endpoint);
/// Where a transport listens whose address names no port.
std::uint16_t default_port(Via via);
/// "http://, grpc://, …": how an endpoint may begin, for messages.
std::string list_schemes();

/// @param where the name stands, for the message: "X-Flexi-Via"
/// @return invalid_argument with the names that there are
Result<Via> read_via(std::string_view name, std::string_view where);
/// All that a message may take.
std::vector<Via> all_vias();
/// "inproc, http, …": the same for messages.
std::string list_vias();

}  // namespace flexi::core
