// SPDX-License-Identifier: Apache-2.0
#include "core/via.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <stdexcept>

namespace flexi::core {

namespace {

/// Grows while the program starts, and is read by all threads afterwards.
struct Known {
  std::vector<std::string_view> names{"auto", "inproc", "http", "rpc", "grpc", "amqp"};
  std::vector<ViaScheme> schemes{
      {{.name = "http", .port = 80, .has_path = true}, Via::http},
      {{.name = "https", .port = 443, .secure = true, .has_path = true}, Via::http},
      {{.name = "grpc", .port = 50001}, Via::grpc},
      {{.name = "grpcs", .port = 50001, .secure = true}, Via::grpc},
      {{.name = "rpc", .port = 5001}, Via::rpc},
      {{.name = "rpcs", .port = 5001, .secure = true}, Via::rpc},
      {{.name = "gorpc", .port = 5001}, Via::rpc},
      {{.name = "gorpcs", .port = 5001, .secure = true}, Via::rpc}};
};

Known& known() {
  static Known instance;
  return instance;
}

}  // namespace

Via Via::add(std::string_view name, std::initializer_list<Scheme> schemes) {
  auto& names = known().names;
  if (names.size() == kMost) throw std::length_error("too many transports to register " + std::string(name));
  const Via via(static_cast<std::uint8_t>(names.size()));
  names.push_back(name);
  for (auto& scheme : schemes) known().schemes.push_back({scheme, via});
  return via;
}

std::string_view to_string(Via via) { return known().names[via.number()]; }

std::optional<Via> via_from(std::string_view name) {
  const auto& names = known().names;
  const auto found = std::find(names.begin(), names.end(), name);
  if (found == names.end()) return std::nullopt;
  return Via(static_cast<std::uint8_t>(found - names.begin()));
}

std::optional<ViaScheme> scheme_of(std::string_view endpoint) {
  const auto name = endpoint.substr(0, endpoint.find("://"));
  for (auto& scheme : known().schemes)
    if (scheme.name == name && name.size() < endpoint.size()) return scheme;
  return std::nullopt;
}

std::uint16_t default_port(Via via) {
  for (auto& scheme : known().schemes)
    if (scheme.via == via) return scheme.port;
  return 0;
}

std::string list_schemes() {
  return fmt::format("{}://",
                     fmt::join(known().schemes | std::views::transform([](auto& scheme) { return scheme.name; }),
                               "://, "));
}

Result<Via> read_via(std::string_view name, std::string_view where) {
  if (auto via = via_from(name)) return *via;
  return invalid_argument(std::string(where) + " must be one of auto, " + list_vias());
}

std::vector<Via> all_vias() {
  std::vector<Via> all;
  for (std::size_t number = 1; number < known().names.size(); ++number)
    all.push_back(Via(static_cast<std::uint8_t>(number)));
  return all;
}

std::string list_vias() {
  return fmt::to_string(fmt::join(all_vias() | std::views::transform([](Via via) { return to_string(via); }), ", "));
}

}  // namespace flexi::core
