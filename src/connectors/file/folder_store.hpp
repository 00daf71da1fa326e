// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/destination.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::file {

/// Whether a destination's format is binary, so that its files are written whole.
bool writes_containers(const drivers::Endpoint& to);
/// Whether it also names a file, and has no option that asks for several.
bool names_one_container(const drivers::Endpoint& to);
/// What follows the path in the name of a typical file: "/0.parquet" for a folder, and otherwise nothing.
std::string part_suffix(const drivers::Endpoint& to);

/// Writes files as objects are written to a bucket.
/// @param fixed_folder of a template: the start of each target
core::Result<std::unique_ptr<core::Destination>>
make_container_destination(const drivers::Endpoint& to, const std::optional<std::string>& fixed_folder = {});

}  // namespace flexi::connectors::file
