// SPDX-License-Identifier: Apache-2.0
#pragma once

// Private to this folder's sources. The ABI is stable, so building needs no headers of systemd. Source: sd-journal(3)

#include <cstddef>
#include <cstdint>

#include "runtime/late_library.hpp"

extern "C" {
struct sd_journal;
int sd_journal_open(sd_journal** journal, int flags);
int sd_journal_open_directory(sd_journal** journal, const char* path, int flags);
int sd_journal_open_files(sd_journal** journal, const char** paths, int flags);
void sd_journal_close(sd_journal* journal);
int sd_journal_get_fd(sd_journal* journal);
int sd_journal_process(sd_journal* journal);
int sd_journal_wait(sd_journal* journal, std::uint64_t timeout_micros);
int sd_journal_next(sd_journal* journal);
int sd_journal_previous(sd_journal* journal);
int sd_journal_seek_head(sd_journal* journal);
int sd_journal_seek_tail(sd_journal* journal);
int sd_journal_seek_cursor(sd_journal* journal, const char* cursor);
int sd_journal_get_cursor(sd_journal* journal, char** cursor);
int sd_journal_set_data_threshold(sd_journal* journal, std::size_t bytes);
int sd_journal_get_data(sd_journal* journal, const char* field, const void** data, std::size_t* size);
int sd_journal_enumerate_data(sd_journal* journal, const void** data, std::size_t* size);
void sd_journal_restart_data(sd_journal* journal);
int sd_journal_add_match(sd_journal* journal, const void* data, std::size_t size);
void sd_journal_flush_matches(sd_journal* journal);
int sd_journal_query_unique(sd_journal* journal, const char* field);
int sd_journal_enumerate_unique(sd_journal* journal, const void** data, std::size_t* size);
}

namespace flexi::connectors::journald {

inline constexpr int kFilesChanged = 2;  ///< SD_JOURNAL_INVALIDATE

FLEXI_OPTIONAL_LIBRARY(libsystemd, "libsystemd.so.0", "the systemd journal as a source");
FLEXI_LATE(libsystemd, sd_journal_open);
FLEXI_LATE(libsystemd, sd_journal_open_directory);
FLEXI_LATE(libsystemd, sd_journal_close);
FLEXI_LATE(libsystemd, sd_journal_get_fd);
FLEXI_LATE(libsystemd, sd_journal_process);
FLEXI_LATE(libsystemd, sd_journal_wait);
FLEXI_LATE(libsystemd, sd_journal_next);
FLEXI_LATE(libsystemd, sd_journal_previous);
FLEXI_LATE(libsystemd, sd_journal_seek_head);
FLEXI_LATE(libsystemd, sd_journal_seek_tail);
FLEXI_LATE(libsystemd, sd_journal_seek_cursor);
FLEXI_LATE(libsystemd, sd_journal_get_cursor);
FLEXI_LATE(libsystemd, sd_journal_set_data_threshold);
FLEXI_LATE(libsystemd, sd_journal_get_data);
FLEXI_LATE(libsystemd, sd_journal_enumerate_data);
FLEXI_LATE(libsystemd, sd_journal_restart_data);
FLEXI_LATE(libsystemd, sd_journal_open_files);
FLEXI_LATE(libsystemd, sd_journal_add_match);
FLEXI_LATE(libsystemd, sd_journal_flush_matches);
FLEXI_LATE(libsystemd, sd_journal_query_unique);
FLEXI_LATE(libsystemd, sd_journal_enumerate_unique);

}  // namespace flexi::connectors::journald
