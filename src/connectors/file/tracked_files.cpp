// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/tracked_files.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <unordered_map>

#include "connectors/file/journal.hpp"
#include "connectors/file/rotated_files.hpp"
#include "core/diagnostics.hpp"
#include "formats/container_formats.hpp"
#include "formats/file_format.hpp"

namespace flexi::connectors::file {

using core::Result;
using formats::without_compression_extension;

namespace {

/// A file that is being rewritten or copied is given time to reach its final content.
constexpr std::chrono::milliseconds kQuietTime{500}, kMaxSettleTime{2000}, kVacancyTime{500};
/// Each search lists a folder, so a run without `follow` that finds thousands of files replaced limits the product.
constexpr std::size_t kMaxSearchedEntries = 1'000'000;

bool is_quiet(const FileStatus& status, std::chrono::milliseconds time) {
  return std::chrono::abs(std::chrono::system_clock::now() - status.changed) > time;
}
std::string folder_of(const std::string& path) { return std::filesystem::path(path).parent_path().string(); }

/// A link stays where it is, and its target is rotated.
bool is_rotated_name(const Mark& mark, const std::string& path) {
  return is_rotation_of(mark.name, path) || (!mark.target.empty() && is_rotation_of(mark.target, path));
}

/// Empty: the path has no symbolic links.
std::string target_of(const std::string& path) {
  auto target = real_path(path);
  return target == path ? std::string() : target;
}

}  // namespace

const Mark& TrackedFile::current_mark() {
  if (reader) mark.position = reader->position();
  return mark;
}

void TrackedFile::close_reader() {
  current_mark();
  reader.reset();
}

bool is_read(const TrackedFile& file) {
  const auto stamp = file.status->stamp();
  return stamp == file.mark.stamp || (stamp == file.examined_stamp && !file.reader);
}

bool displace(TrackedFile& file) {
  file.close_reader();
  file.mark.identity.clear();
  return true;
}

bool TrackedFiles::is_own_output(const std::string& path) { return status_of(journal_path(path)).has_value(); }

bool TrackedFiles::is_export(const std::string& path) const {
  return !follow_ &&
         (formats::format_of_path(path) != formats::Format::lines || formats::container_format("auto", path));
}

void TrackedFiles::survey(const std::vector<ListedFile>& listed) {
  const auto root = root_folder(path_);
  if (rules_ == formats::FolderRules::partitioned) partitions_.enable(root);
  table_formats_.observe(root);
  for (const auto& file : listed) {
    partitions_.observe(file.path);
    table_formats_.observe(file.path);
  }
  table_formats_.report(folder_contains, intake_.diagnostics());
  if (!std::exchange(is_first_scan_, false) || notes_.subfolder.empty()) return;
  const auto skipped = formats::skipped_subfolder(notes_.subfolder);
  if (listed.empty() && !follow_) intake_.diagnostics().report(skipped);
  else intake_.report_notice(core::diagnostic_text(path_, skipped.problem, skipped.remedy));
}

Result<void> TrackedFiles::scan() {
  scan_began_at_ = std::chrono::system_clock::now();
  several_ = file::names_several(path_);
  notes_ = {};
  auto listed = list_readable_files(path_, rules_, notes_);
  if (listed && (several_ || file::names_several(path_))) survey(listed.value());
  auto unknown = listed ? std::move(listed.value()) : std::vector<ListedFile>();
  FLEXI_TRY(check_count(unknown.size()));
  next_begun_.reset();
  auto unread = unpack_changed(unknown);
  unknown = match_by_identity(std::move(unknown));
  if (several_) match_rotated_copies(unknown);
  match_successors(unknown);
  add_new(std::move(unknown), std::move(unread));
  note_unread_logs();
  add_missed_rotations();
  scanned_at_ = scan_began_at_;
  forget_vanished();
  if (!follow_) sort_by_name();
  if (!listed) return listed.error();
  return core::ok();
}

bool TrackedFiles::is_ordered_by_name(const TrackedFile& file) const {
  // The rotated files of a container must not overtake the log of the container before it.
  if (file.mark.rotated) return is_kubelet_log(file.mark.name);
  return file.status || rotated_logs_.contains(file.mark.name);
}

void TrackedFiles::sort_by_name() {
  rotated_logs_.clear();
  for (const auto& file : files_)
    if (file.mark.rotated) rotated_logs_.insert(file.mark.name);
  // The sort is stable, so the marks of one log keep their order, and so do the vanished ones.
  files_.sort([this](auto& a, auto& b) {
    return is_ordered_by_name(b) && (!is_ordered_by_name(a) || is_read_before(a.mark.name, b.mark.name));
  });
}

Result<void> TrackedFiles::check_count(std::size_t count) const {
  const auto limit = follow_ ? kMaxFollowedFiles : kMaxFiles;
  if (count <= limit) return core::ok();
  return core::invalid_argument("names more than " + std::to_string(limit) + " files: use a narrower pattern" +
                                (count <= kMaxFiles ? ", or read them without follow" : ""));
}

void TrackedFiles::match_successors(std::vector<ListedFile>& unknown) {
  if (std::ranges::none_of(files_, [](auto& file) { return file.path.empty(); })) return;
  // A file that has been compressed in place is its own successor.
  const auto key_of = [this](const std::string& path) {
    return several_ ? absolute_path(std::string(without_compression_extension(path))) : "";
  };
  std::map<std::string, const ListedFile*> successors;
  for (const auto& file : unknown) successors.emplace(key_of(file.path), &file);
  std::set<const ListedFile*> not_new;
  for (auto next = files_.begin(); next != files_.end();) {
    const auto file = next++;
    if (!file->path.empty()) continue;
    const auto found = file->mark.rotated ? successors.end() : successors.find(key_of(file->mark.name));
    const auto* successor = found == successors.end() ? nullptr : found->second;
    if (successor) successors.erase(found);
    if (!resolve_displaced(file, successor)) not_new.insert(successor);
  }
  std::erase_if(unknown, [&not_new](const ListedFile& file) { return not_new.contains(&file); });
}

std::vector<ListedFile> TrackedFiles::match_by_identity(std::vector<ListedFile> listed) {
  std::unordered_map<std::string_view, TrackedFile*> by_identity;
  for (auto& file : files_) {
    file.path.clear();
    if (!file.file) file.status.reset();
    by_identity.emplace(file.mark.identity, &file);
  }
  std::erase_if(listed, [&](const ListedFile& each) {
    const auto found = by_identity.find(each.status.identity);
    if (found == by_identity.end()) return false;
    auto& file = *found->second;
    // The kubelet renames a log back if the container does not open a new one.
    const bool has_its_name = !file.mark.rotated || !several_ || absolute_path(each.path) == file.mark.name;
    if (file.path.empty()) bind(file, each, has_its_name);
    return true;
  });
  for (auto& file : files_)
    if (file.file && file.path.empty()) file.status = status_of(file.file);
  return listed;
}

void TrackedFiles::match_rotated_copies(std::vector<ListedFile>& unknown) {
  std::optional<CopyCandidates> candidates;
  for (auto& file : files_) {
    if (unknown.empty()) return;
    const bool is_listed = !file.path.empty();
    if (file.searched || file.mark.identity.empty() || (is_listed && file.status->stamp() == file.mark.stamp)) continue;
    const auto& name = file.mark.name;
    if (!candidates) candidates.emplace(unknown);
    if (!candidates->has_any_for(name)) continue;
    const auto is_candidate = [&name](const ListedFile& each) { return may_be_copy_of(name, each.path); };
    const auto offset = file.current_mark().position.offset;
    if (!is_listed && file.status && file.status->is_deleted && offset < file.status->size) {
      // They wait until the open file has been read, which may have more than its copy.
      const bool has_copies = std::erase_if(unknown, is_candidate) > 0;
      // The new log follows them, but does not wait for a last line that may never end.
      if (has_copies && !is_read(file) && file.examined_stamp != file.status->stamp())
        std::erase_if(unknown, [&name](const ListedFile& each) { return absolute_path(each.path) == name; });
      continue;
    }
    if (offset == 0 || std::ranges::none_of(unknown, is_candidate)) continue;
    if (is_listed ? has_content_of(file, file.path) : file.status && !file.status->is_deleted) continue;
    const auto copy = std::ranges::find_if(unknown, [&](auto& each) {
      return is_candidate(each) && has_content_of(file, each.path);
    });
    if (copy == unknown.end()) continue;
    const auto found = *copy;
    if (is_listed) candidates->add(file.path);
    if (is_listed) *copy = {file.path, *file.status};  // truncated, so it is new
    else unknown.erase(copy);
    bind(file, found, true);
  }
}

bool TrackedFiles::resolve_displaced(Iterator displaced, const ListedFile* successor) {
  auto& file = *displaced;
  auto& mark = file.mark;
  // Editors and rsync replace a file at once. A name that stays vacant will get a new log, even if that starts with the
  // same line.
  if (!successor && follow_ && file.status && file.status->is_deleted && is_quiet(*file.status, kVacancyTime))
    mark.rotated = true;
  if (!successor && ((file.file && !mark.identity.empty()) || file.searched || (!follow_ && !mark.rotated)))
    return true;
  // Whatever appeared while its name was vacant is older than its successor.
  if (file.searched) files_.splice(files_.end(), files_, displaced);
  // A new export that extends the former one continues it, even if that was kept under a dated name.
  if (!follow_ && successor && mark.position.offset > 0 && has_content_of(file, successor->path)) {
    bind(file, *successor, true);
    return false;
  }

  const bool searches = may_search(file);
  if (searches && !follow_ && mark.target.empty()) mark.target = target_of(mark.name);
  auto rotated = searches ? find_by_identity(file) : std::nullopt;
  if (rotated && !follow_ && !is_rotated_name(mark, rotated->path)) rotated.reset();
  const bool is_backup = rotated && folder_of(rotated->path) == folder_of(mark.name) &&
                         !is_rotated_name(mark, rotated->path) && rotated->path != mark.target;
  if (successor && (!rotated || is_backup) && has_content_of(file, successor->path)) {
    bind(file, *successor, true);
    return false;
  }
  if (!rotated && searches) rotated = find_by_content(file);
  if (successor && follow_ && (!rotated || is_backup) && !is_quiet(successor->status, kQuietTime)) {
    if (!file.displaced_at) file.displaced_at = std::chrono::steady_clock::now();
    if (std::chrono::steady_clock::now() - *file.displaced_at < kMaxSettleTime) return false;
  }

  file.displaced_at.reset();
  if (searches) note_change(mark.name, mark.since);
  if (rotated) {
    mark.rotated = true;
    bind(file, *rotated, false);
    open_rotated(file);
  } else if (file.file && !mark.identity.empty()) {
    mark.rotated = true;  // deleted or moved far away, but still open
  } else if (successor) {
    if (searches) note_lost_content(file.current_mark());
    bind(file, *successor, true);
    restart(file);
    return false;
  } else {
    // add_missed_rotations() may find an unread file in its compressed form.
    if (mark.rotated ? mark.position.offset > 0 : follow_ && several_) report_if_unfinished(file);
    file.searched = true;
    file.status.reset();
    file.file = OpenFile();
  }
  return true;
}

void TrackedFiles::report_if_unfinished(TrackedFile& file) {
  if (file.mark.stamp != 0) return;
  file.mark.stamp = 1;  // the mark is kept, and must not warn at each start
  intake_.diagnostics()
      .about(file.mark.name)
      .report("file-unfinished"_code,
              "it was moved or deleted before it was read to its end, so anything after line " +
                  std::to_string(file.current_mark().position.lines) + " is not read",
              "keep rotated files in their folder");
}

bool TrackedFiles::has_rotated_copy(TrackedFile& file) {
  if (!may_search(file)) return false;
  auto& mark = file.mark;
  if (mark.target.empty()) mark.target = target_of(mark.name);
  if (find_by_content(file)) return true;
  if (mark.rotated || is_export(mark.name)) return false;
  RotatedFiles rotated;
  return !rotated.of(mark.name).empty() || (!mark.target.empty() && !rotated.of(mark.target).empty());
}

bool TrackedFiles::may_search(const TrackedFile& file) {
  const auto entries = std::min(std::max(files_.size(), packed_identities_.size()), kMaxFollowedFiles);
  return (several_ || file.mark.name == absolute_path(path_)) &&
         (follow_ || file.mark.rotated || ++searches_ * entries <= kMaxSearchedEntries);
}

std::optional<ListedFile> TrackedFiles::find_by_identity(const TrackedFile& file) const {
  if (file.mark.identity.empty() || (file.status && file.status->is_deleted)) return std::nullopt;
  for (const auto& near : {file.mark.name, file.mark.target})
    for (auto& sibling : near.empty() ? std::vector<ListedFile>() : siblings_of(near))
      if (sibling.status.identity == file.mark.identity) return sibling;
  if (file.file && file.status)
    return ListedFile{real_path("/proc/self/fd/" + std::to_string(file.file.fd())), *file.status};
  return std::nullopt;
}

std::optional<ListedFile> TrackedFiles::find_by_content(TrackedFile& file) const {
  if (file.current_mark().position.offset == 0) return std::nullopt;
  for (const auto& near : {file.mark.name, file.mark.target}) {
    const auto siblings = near.empty() ? std::vector<ListedFile>() : siblings_of(near);
    for (auto each = siblings.rbegin(); each != siblings.rend(); ++each)
      if (is_rotation_of(near, each->path) && !is_tracked(*each) && !is_own_output(each->path) &&
          !is_being_compressed(each->path) && has_content_of(file, each->path))
        return *each;
  }
  return std::nullopt;
}

bool TrackedFiles::has_content_of(TrackedFile& file, const std::string& path) const {
  const auto candidate = open_to_read(path);
  const auto& position = file.current_mark().position;
  // Without a hash, a few equal bytes prove nothing about an unrelated file.
  if (!candidate || (!position.hash && position.offset > 0 && !is_rotation_of(file.mark.name, path))) return false;
  const auto unchanged = TextBuffer(candidate, ByteInput::Kind::file).resume(position, [] { return false; });
  return unchanged && unchanged.value();
}

bool TrackedFiles::may_be_rotation_in_progress(const ListedFile& file) const {
  if (!follow_ || !several_) return false;
  if (is_being_compressed(file.path)) return true;
  const auto is_its_original = [&](auto& each) {
    return each.file && !each.mark.rotated && is_rotation_of(each.mark.name, file.path) &&
           (each.mark.identity.empty() || identity_of(each.mark.name) == each.mark.identity);
  };
  if (is_quiet(file.status, kMaxSettleTime)) return false;
  const auto original = std::ranges::find_if(files_, is_its_original);
  if (original == files_.end()) return false;
  const auto copied = bytes_at(open_to_read(file.path), 0, 1024);
  return original->mark.identity.empty() || !original->status || original->status->size < std::ssize(copied) ||
         bytes_at(original->file, 0, copied.size()) == copied;
}

void TrackedFiles::bind(TrackedFile& file, const ListedFile& to, bool listed) const {
  auto& mark = file.mark;
  const bool is_another = mark.identity != to.status.identity;
  if (is_another) {
    file.close_reader();
    file.file = OpenFile();
    mark.identity = to.status.identity;
  }
  if (listed && (is_another || !file.status || mark.rotated) && (!several_ || mark.stamp != to.status.stamp())) {
    mark.name = absolute_path(to.path);
    mark.target = follow_ ? target_of(mark.name) : "";
  }
  if (listed) mark.rotated = false;
  file.path = to.path;
  file.status = to.status;
  file.searched = false;
  file.displaced_at.reset();
}

void TrackedFiles::restart(TrackedFile& file) {
  file.close_reader();
  if (file.mark.position.offset > 0)
    intake_.report_notice(file.path +
                          ": its content has changed, so it is read from the beginning as a new file; "
                          "unchanged records are read again too" +
                          (follow_ ? "" : " (copy --replace keeps only the new content)"));
  if (file.mark.position.offset > 0 && !is_export(file.path))
    intake_.diagnostics()
        .about(file.path)
        .report("file-unfinished"_code,
                "its former content was not found in a rotated file, so anything added to that after line " +
                    std::to_string(file.mark.position.lines) + " is not read");
  auto mark = new_mark(file.mark.name, *file.status);
  mark.begun = std::max(mark.begun, file.mark.begun + 1);
  mark.target = file.mark.target;
  file.mark = std::move(mark);
  file.examined_stamp = 0;
}

}  // namespace flexi::connectors::file
