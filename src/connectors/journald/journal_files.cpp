// SPDX-License-Identifier: Apache-2.0
#include "connectors/journald/journal_files.hpp"

#include <array>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "drivers/endpoint/path_pattern.hpp"

namespace flexi::connectors::journald {

using core::Result;

namespace {

/// Of "NAME=value".
std::string_view field_value(const void* data, std::size_t size) {
  const std::string_view pair(static_cast<const char*>(data), size);
  return pair.substr(pair.find('=') + 1);
}

Result<void> check(int result) {
  if (result >= 0) return core::ok();
  return core::unavailable(std::string("the systemd journal cannot be read: ") + std::strerror(-result));
}

}  // namespace

std::vector<std::string> journal_patterns(const std::string& directory, const std::string& name) {
  if (directory.empty()) return {"/var/log/journal/*/" + name, "/run/log/journal/*/" + name};
  return {directory + "/" + name, directory + "/*/" + name};
}

Result<void> JournalFiles::open(const std::string& directory) {
  sd_journal* opened = nullptr;
  FLEXI_TRY(check(directory.empty() ? sd_journal_open(&opened, 0)
                                    : sd_journal_open_directory(&opened, directory.c_str(), 0)));
  journal_.reset(opened);
  directory_ = directory;
  FLEXI_TRY(check(sd_journal_set_data_threshold(opened, 0)));  // otherwise fields are cut at 64 KiB
  return check(sd_journal_get_fd(opened));                     // starts watching for rotations
}

std::vector<JournalFiles> JournalFiles::open_each(const std::string& directory, const std::string& name) {
  std::vector<JournalFiles> files;
  std::string ignored;
  for (const auto& pattern : journal_patterns(directory, name))
    for (const auto& path : drivers::expand_pattern(pattern, ignored)) {
      std::array<const char*, 2> paths{path.c_str(), nullptr};
      sd_journal* opened = nullptr;
      if (sd_journal_open_files(&opened, paths.data(), 0) >= 0) files.emplace_back().journal_.reset(opened);
    }
  return files;
}

std::string JournalFiles::newest_boot() const {
  std::set<std::string> boots;
  for (auto& active : open_each(directory_, "system.journal"))
    if (const auto last = active.last(); last && !last.value().text.empty()) boots.insert(last.value().boot());
  return boots.size() == 1 ? *boots.begin() : std::string();
}

bool JournalFiles::list_boots(std::set<std::string>& boots) {
  int result = sd_journal_query_unique(journal_.get(), "_BOOT_ID");
  const void* data = nullptr;
  std::size_t size = 0;
  while (result >= 0 && (result = sd_journal_enumerate_unique(journal_.get(), &data, &size)) > 0)
    boots.emplace(field_value(data, size));
  return result == 0;
}

Result<std::set<std::string>> JournalFiles::boots() {
  std::set<std::string> boots;
  // A damaged file ends the list, and must not hide the boots of the others.
  if (!list_boots(boots))
    for (auto& file : open_each(directory_, "*.journal*")) file.list_boots(boots);
  if (!boots.empty()) return boots;
  FLEXI_TRY(select(""));
  FLEXI_TRY(const auto first, at_or_after({}));
  if (!first.text.empty()) boots.insert(field("_BOOT_ID"));
  return boots;
}

Result<void> JournalFiles::select(const std::string& boot) {
  sd_journal_flush_matches(journal_.get());
  if (boot.empty()) return core::ok();
  const auto match = "_BOOT_ID=" + boot;
  return check(sd_journal_add_match(journal_.get(), match.data(), match.size()));
}

Result<Cursor> JournalFiles::cursor_after(int moved) const {
  FLEXI_TRY(check(moved));
  if (moved == 0) return Cursor();
  char* text = nullptr;
  FLEXI_TRY(check(sd_journal_get_cursor(journal_.get(), &text)));
  const std::unique_ptr<char, decltype(&std::free)> owned(text, std::free);
  return Cursor{text};
}

Result<Cursor> JournalFiles::next() { return cursor_after(sd_journal_next(journal_.get())); }

Result<Cursor> JournalFiles::last() {
  FLEXI_TRY(check(sd_journal_seek_tail(journal_.get())));
  return cursor_after(sd_journal_previous(journal_.get()));
}

Result<Cursor> JournalFiles::at_or_after(const Cursor& cursor) {
  auto* journal = journal_.get();
  FLEXI_TRY(check(sd_journal_process(journal)));
  FLEXI_TRY(check(cursor.text.empty() ? sd_journal_seek_head(journal)
                                      : sd_journal_seek_cursor(journal, cursor.text.c_str())));
  return next();
}

Result<Cursor> JournalFiles::at_or_before(const Cursor& cursor) {
  FLEXI_TRY(check(sd_journal_seek_cursor(journal_.get(), cursor.text.c_str())));
  return cursor_after(sd_journal_previous(journal_.get()));
}

Result<bool> JournalFiles::wait(std::chrono::microseconds timeout) {
  const int change = sd_journal_wait(journal_.get(), static_cast<std::uint64_t>(timeout.count()));
  FLEXI_TRY(check(change));
  return change == kFilesChanged;
}

std::string JournalFiles::field(const std::string& name) const {
  const void* data = nullptr;
  std::size_t size = 0;
  if (sd_journal_get_data(journal_.get(), name.c_str(), &data, &size) < 0) return {};
  return std::string(field_value(data, size));
}

bool JournalFiles::read_fields(Fields& fields) const {
  fields.clear();
  sd_journal_restart_data(journal_.get());
  for (;;) {
    const void* data = nullptr;
    std::size_t size = 0;
    const int result = sd_journal_enumerate_data(journal_.get(), &data, &size);
    if (result <= 0) return result == 0;
    const std::string_view pair(static_cast<const char*>(data), size);
    fields.emplace_back(pair.substr(0, pair.find('=')), field_value(data, size));
  }
}

}  // namespace flexi::connectors::journald
