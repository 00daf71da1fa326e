// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "connectors/file/rotation_index.hpp"
#include "connectors/file/write_options.hpp"
#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::file {

extern const drivers::TemplateSupport kTemplates;

/// The destination of one of a template's files.
/// @return invalid_argument if the options do not suit its extension
core::Result<std::unique_ptr<core::Destination>> make_target_file(const std::string& path, const WriteOptions& options,
                                                                  RotationIndex& rotations);

}  // namespace flexi::connectors::file
