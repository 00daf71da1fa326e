// SPDX-License-Identifier: Apache-2.0
#pragma once

// Who may read the files that this process creates.
//
// Invariant: the process's umask is 077, so whatever is not created as an output is private, also if a library creates
// it. Only the outputs of a command such as `copy` get the permissions that the user's own umask allows.

#include <string>

#include "core/result.hpp"

namespace flexi::runtime {

enum class FileRole { state, output };

/// Called at start-up, before any thread.
void make_new_files_private();
/// From now on, outputs follow the user's umask, and their missing folders are created. A server does not call it: a
/// folder that it misses may be a volume that is not mounted.
void write_outputs_for_user();

/// As open() with O_CREAT. An existing file keeps its permissions.
int open_or_create(const std::string& path, int flags, FileRole role);
/// As mkdir().
/// @return false, with errno set
bool make_folder(const std::string& path, FileRole role);
/// Creates the folders above a file, durably.
core::Result<void> create_folders(const std::string& path, FileRole role);

/// Whether the folder of an output can be written, or prepare_output_folder() can create it.
/// @return false, with errno set
bool can_create_output(const std::string& path);
core::Result<void> prepare_output_folder(const std::string& path);
/// For a file that a library has just created.
void set_output_permissions(const std::string& path);

}  // namespace flexi::runtime
