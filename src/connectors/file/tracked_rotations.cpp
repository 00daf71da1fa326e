// SPDX-License-Identifier: Apache-2.0
// The part of TrackedFiles that finds the files which were rotated away before any scan had seen them.
//
// Invariants
//   - The marks of one log, which share Mark::name, are in the order in which their contents were written.
//   - The newest of them that has been begun is the log's anchor. It is not forgotten while the log is empty.
//   - Every file after the anchor's is unread. So an unread file needs no mark to be found again once it is compressed.
// If the anchor's file is gone, the files that were modified after Mark::since are unread.
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include "connectors/file/byte_input.hpp"
#include "connectors/file/rotated_files.hpp"
#include "connectors/file/tracked_files.hpp"

namespace flexi::connectors::file {

namespace {

/// The times of files may be this much behind the system's clock.
constexpr std::chrono::milliseconds kFileTimeLag{10};

bool is_begun(TrackedFile& file) { return file.current_mark().position.offset > 0; }
bool is_current(const TrackedFile& file) { return !file.mark.rotated && !file.path.empty(); }

/// Compares their beginnings, because the original may not have been read yet.
bool is_copy_of(const OpenFile& original, const std::string& path) {
  const auto own = head_of(original), copied = head_of(open_to_read(path));
  return own && copied && !copied.value().empty() && own.value().starts_with(copied.value());
}

/// @return none unless the file's content has fewer bytes than this
std::optional<Position> end_before(const OpenFile& file, std::int64_t offset) {
  TextBuffer buffer(file, ByteInput::Kind::file);
  while (buffer.offset() < offset) {
    const auto more = buffer.fill();
    if (!more) return std::nullopt;
    if (!more.value()) return buffer.position();
    buffer.consume(buffer.text().size(), static_cast<std::uint64_t>(std::ranges::count(buffer.text(), '\n')));
  }
  return std::nullopt;
}

}  // namespace

/// What one scan knows of a log.
struct TrackedFiles::Log {
  std::string name{};
  LogChange change{};
  std::string written_at{};           ///< its name, or where that leads
  std::vector<ListedFile> rotated{};  ///< oldest first
  std::vector<Iterator> marks{};      ///< likewise
  std::size_t passed = 0;             ///< this many marks are not newer than the anchor
  bool is_new_container = false;      ///< so all of its rotated files are unread
};

/// The rotated files of a log that follow its anchor.
struct TrackedFiles::Successors {
  struct File {
    const ListedFile* listed;
    std::optional<Iterator> tracked;
  };
  std::vector<File> newest_first{};
  const ListedFile* anchor = nullptr;  ///< null: it is gone
};

void TrackedFiles::note_change(const std::string& name, core::Timestamp since) {
  if (!scanned_at_) return;
  auto& change = changed_logs_[name];
  change.since = std::min(change.since, since);
}

void TrackedFiles::note_new_file(const std::string& path) {
  if (!scanned_at_ || is_export(path)) return;
  const auto name = absolute_path(path);
  note_change(name, *scanned_at_);
  changed_logs_[name].is_new = true;
}

void TrackedFiles::note_lost_content(const Mark& mark) {
  note_change(mark.name, mark.since);
  if (mark.position.offset > 0) changed_logs_[mark.name].lost = mark;
}

/// Lines may have been written to an empty log, copied and truncated between two scans.
void TrackedFiles::note_unread_logs() {
  for (auto& file : files_) {
    if (!is_current(file) || file.mark.position.offset > 0 || file.mark.since == core::Timestamp{}) continue;
    const auto stamp = file.status->stamp();
    if (stamp == file.searched_stamp) continue;
    file.searched_stamp = stamp;
    note_change(file.mark.name, file.mark.since);
  }
}

void TrackedFiles::add_missed_rotations() {
  const auto changes = std::exchange(changed_logs_, {});
  if (changes.empty()) return;
  std::unordered_map<std::string_view, std::vector<Iterator>> marks;
  for (auto file = files_.begin(); file != files_.end(); ++file)
    if (const auto change = changes.find(file->mark.name); change != changes.end())
      marks[change->first].push_back(file);
  RotatedFiles rotated;
  for (const auto& [name, change] : changes) {
    if (!several_ && name != absolute_path(path_)) continue;
    Log log{.name = name, .change = change};
    if (auto found = marks.extract(name)) log.marks = std::move(found.mapped());
    // The rotation is examined when the current content has been found again.
    const auto is_unsettled = [](Iterator file) {
      return file->displaced_at || (is_current(*file) && is_begun(*file));
    };
    if (std::ranges::any_of(log.marks, is_unsettled)) continue;
    // A mark that has waited for its name may have been overtaken by rotated files.
    std::ranges::stable_partition(log.marks, [](Iterator file) { return !is_current(*file); });
    list_rotated(log, rotated);
    choose_anchor(log);
    add_successors(log, find_successors(log));
  }
}

void TrackedFiles::list_rotated(Log& log, RotatedFiles& rotated) {
  log.written_at = log.name;
  log.rotated = rotated.of(log.name);
  if (!log.rotated.empty()) return;
  std::error_code ignored;
  const bool exists = status_of(log.name).has_value();
  if (exists && std::filesystem::is_symlink(log.name, ignored)) log.written_at = real_path(log.name);
  else if (!exists && !log.marks.empty()) log.written_at = log.marks.back()->mark.target;
  if (log.written_at.empty() || log.written_at == log.name) return;
  log.rotated = rotated.of(log.written_at);
  // The link of a container that has ended may be removed before its logs.
  if (auto last = exists ? std::nullopt : status_of(log.written_at)) log.rotated.push_back({log.written_at, *last});
}

void TrackedFiles::choose_anchor(Log& log) {
  auto& [since, lost, is_new] = log.change;
  for (std::size_t i = 0; i < log.marks.size(); ++i)
    if (is_begun(*log.marks[i])) log.passed = i + 1;
  // The previous scan may have fallen between the renaming of a container's log and the creation of the next.
  log.is_new_container = is_new && is_kubelet_log(log.written_at) && !lost && log.marks.size() <= 1 &&
                         std::ranges::all_of(log.marks, [](Iterator file) { return is_current(*file); });
  if (lost) {
    since = lost->since;
  } else if (log.passed > 0) {
    since = log.marks[log.passed - 1]->mark.since;
  } else if (!log.marks.empty()) {
    log.passed = log.marks.front()->mark.rotated ? 1 : 0;
    since = std::min(since, log.marks.front()->mark.since);
  }
}

std::optional<std::size_t> TrackedFiles::mark_of(const Log& log, const ListedFile& file) const {
  for (std::size_t i = 0; i < log.marks.size(); ++i)
    if (log.marks[i]->mark.identity == file.status.identity) return i;
  if (is_tracked(file)) return std::nullopt;
  // A file that was compressed while it was open is read through its descriptor.
  for (auto i = log.marks.size(); i-- > 0;) {
    const auto& open = *log.marks[i];
    if (!is_current(open) && open.file && open.status && open.status->is_deleted && is_copy_of(open.file, file.path))
      return i;
  }
  return std::nullopt;
}

TrackedFiles::Successors TrackedFiles::find_successors(const Log& log) const {
  Successors found;
  for (auto file = log.rotated.rbegin(); file != log.rotated.rend(); ++file) {
    const auto mark = mark_of(log, *file);
    if (mark && *mark < log.passed) {
      if (*mark + 1 == log.passed && !log.change.lost) found.anchor = &*file;
      break;
    }
    if (!mark) found.newest_first.push_back({&*file, std::nullopt});
    else if (!is_current(*log.marks[*mark])) found.newest_first.push_back({&*file, log.marks[*mark]});
  }
  std::erase_if(found.newest_first,
                [&](const auto& file) { return !file.tracked && !is_missed(log, *file.listed, found.anchor); });
  return found;
}

bool TrackedFiles::is_missed(const Log& log, const ListedFile& file, const ListedFile* anchor) const {
  const auto& [path, status] = file;
  const auto earliest = log.change.since - kFileTimeLag;
  if (anchor) {
    const bool has_clock_gone_back = earliest > std::chrono::system_clock::now();
    if (status.changed < earliest && !has_clock_gone_back) return false;
    if (path != log.written_at && !has_same_pattern(anchor->path, path)) return false;
  } else if (!log.is_new_container || !is_dated_rotation_of(log.written_at, path)) {
    if (status.modified < earliest || status.modified <= forgotten_until_) return false;
    if (log.change.lost && is_export(log.name)) return false;
    // "app-2.log" may be another log, and "app.log.gz" anybody's copy.
    const bool has_suffix = has_same_pattern(log.written_at, path) && !is_compressed_name_of(log.written_at, path);
    if (!has_suffix && (several_ || !is_dated_rotation_of(log.written_at, path))) return false;
  }
  if (status.size == 0 || is_tracked(file) || is_own_output(path) || (several_ && would_read(path_, path)))
    return false;
  if (status.identity == identity_of(log.name)) return false;  // the link's current target
  // The log has been copied, and is about to be truncated.
  const bool was_unread = !log.marks.empty() && is_current(*log.marks.back()) && scanned_at_ &&
                          log.marks.back()->mark.since < scan_began_at_;
  return !was_unread || !is_copy_of(open_to_read(log.name), path);
}

void TrackedFiles::add_successors(const Log& log, const Successors& successors) {
  const bool has_current = !log.marks.empty() && is_current(*log.marks.back());
  // The rest of a log precedes the logs that are new, such as that of the container which replaces its writer.
  if (has_current && log.marks.size() > 1)
    files_.splice(std::next(log.marks[log.marks.size() - 2]), files_, log.marks.back());
  auto next = has_current ? log.marks.back() : files_.end();
  std::size_t added = 0;
  for (const auto& [listed, tracked] : successors.newest_first) {
    if (tracked) {
      next = *tracked;
      continue;
    }
    next = files_.insert(next, {new_mark(log.name, listed->status)});
    next->mark.rotated = true;
    next->mark.since = log.change.since;
    if (log.written_at != log.name) next->mark.target = log.written_at;
    bind(*next, *listed, false);
    open_rotated(*next);
    ++added;
  }
  if (added > 0 && log.change.lost && log.change.lost->identity.empty()) skip_short_copy(log, *next, added);

  const auto is_gone_unread = [](Iterator file) { return file->mark.rotated && file->searched && !is_begun(*file); };
  if (successors.anchor && std::cmp_less_equal(std::ranges::count_if(log.marks, is_gone_unread), added)) return;
  for (const auto file : log.marks)
    if (is_gone_unread(file)) report_if_unfinished(*file);
}

/// If lines were read between the copying and the truncation of a log, the copy lacks them, and is not recognised.
void TrackedFiles::skip_short_copy(const Log& log, TrackedFile& oldest, std::size_t added) {
  const bool may_have_expired = added > 1 && added == log.rotated.size();
  if (may_have_expired || !oldest.file) return;
  if (const auto end = end_before(oldest.file, log.change.lost->position.offset)) oldest.mark.position = *end;
}

void TrackedFiles::open_rotated(TrackedFile& file) {
  if (file.file) return;
  auto opened = open_to_read(file.path);
  if (identity_of(opened) == file.mark.identity) file.file = std::move(opened);
}

std::set<const TrackedFile*> TrackedFiles::anchors() {
  std::unordered_map<std::string_view, const TrackedFile*> begun;
  std::set<const TrackedFile*> anchors;
  for (auto& file : files_) {
    if (file.mark.rotated && is_begun(file)) begun[file.mark.name] = &file;
    if (!is_current(file) || begun.empty()) continue;
    if (const auto found = begun.find(file.mark.name); found != begun.end() && !is_begun(file))
      anchors.insert(found->second);
  }
  return anchors;
}

}  // namespace flexi::connectors::file
