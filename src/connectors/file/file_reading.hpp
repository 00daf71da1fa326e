// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/source.hpp"
#include "formats/read_options.hpp"

namespace flexi::connectors::file {

// Source::run() for the two kinds of input. Errors begin with the file's name.

/// A file, a folder or a pattern. A file that cannot be read does not hold up the others.
core::Result<void> read_files(const std::string& path, const formats::ReadOptions& options, core::Intake& intake);
/// Standard input ("-"), a pipe or a device.
core::Result<void> read_stream(const std::string& path, const formats::ReadOptions& options, core::Intake& intake);

}  // namespace flexi::connectors::file
