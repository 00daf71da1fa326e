// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/cli/commands.hpp"
#include "apps/mirror/mirror_addresses.hpp"

namespace flexi::apps::cli {

void add_mirror(Commands& commands);
void add_verify(Commands& commands);
/// Those that both commands take.
void add_mirror_arguments(CLI::App& command, MirrorArguments& arguments);

}  // namespace flexi::apps::cli
