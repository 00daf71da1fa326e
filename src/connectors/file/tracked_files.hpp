// SPDX-License-Identifier: Apache-2.0
#pragma once

// Matches the files that a source's path names with the marks of its checkpoint.
//
// A mark belongs to content, not to a name or an inode. It is looked for in this order:
//   1. in the file with its identity, under any name;
//   2. in the file that now has its name, if that starts with the same bytes: an editor or rsync has replaced it;
//   3. in a file that rotation has made of it, which is then read to its end before its successors.
// Any other file is new, and so is one that was rotated after that content (tracked_rotations.cpp). Whoever reads a
// file checks its content first, and clears Mark::identity if that has changed.
//
// Of a folder or pattern that is not followed, all() has only the files that are being read, or have changed, vanished
// or failed. The others are packed (packed_files.hpp). Each mark is in exactly one of these places.

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "connectors/file/file_names.hpp"
#include "connectors/file/packed_files.hpp"
#include "connectors/file/record_reader.hpp"
#include "formats/folder_survey.hpp"

namespace flexi::connectors::file {

class RotatedFiles;

struct TrackedFile {
  Mark mark{};
  std::string path{};                  ///< where the last scan found it
  std::optional<FileStatus> status{};  ///< as of the last scan; none: it is neither listed nor open
  OpenFile file{};
  std::optional<LogOwner> owner{};
  std::unique_ptr<RecordReader> reader{};
  std::uint64_t examined_stamp = 0;  ///< of the file when it was last read to its end, or refused
  bool searched = false;             ///< it has vanished, and no rotated file has its content
  std::uint64_t searched_stamp = 0;  ///< of the unread file when its rotated files were last examined
  std::optional<std::chrono::steady_clock::time_point> displaced_at{};
  std::string failure{};  ///< why a followed file cannot be read on

  /// The position is up to date afterwards.
  const Mark& current_mark();
  void close_reader();
};

/// Whether the file, which has a status, is unchanged since it was read to its end or refused.
bool is_read(const TrackedFile& file);
/// Makes the next scan look for the content elsewhere.
/// @return true, because there may then be more to read
bool displace(TrackedFile& file);

/// Lifetime/threads: the source's thread; the intake outlives it
class TrackedFiles {
 public:
  using Iterator = std::list<TrackedFile>::iterator;
  /// Followed files stay open, and are examined several times a second.
  static constexpr std::size_t kMaxFiles = 100'000, kMaxFollowedFiles = 10'000;

  TrackedFiles(std::string path, bool follow, core::Intake& intake);

  /// @return not_found if the path names nothing; the files that are open remain
  core::Result<void> scan();
  /// In the order in which they are to be read.
  std::list<TrackedFile>& all() { return files_; }
  /// The file to read next: `next` of all(), or an unread one that precedes it and is now inserted there.
  Iterator unpack_before(Iterator next);
  /// Call it when a file has been read and closed. It may leave all().
  void pack(Iterator file);
  /// The size of the unread files that the last scan has packed.
  std::int64_t packed_unread_bytes() const { return unread_.listed_bytes(); }
  bool names_several() const { return several_; }
  /// Why the last scan may have missed files. Empty: it has not.
  const std::string& listing_problem() const { return notes_.problem; }
  formats::PartitionFolders& partitions() { return partitions_; }
  /// Whether the content that the file had before it was overwritten, or any since, may be in a rotated file.
  bool has_rotated_copy(TrackedFile& file);
  /// The rotated files that must not be forgotten, because nothing newer of their log has been read.
  std::set<const TrackedFile*> anchors();
  /// Treats the file's content as new.
  void restart(TrackedFile& file);
  void forget(TrackedFile& file);
  std::string checkpoint();

 private:
  // In tracked_marks.cpp, with the constructor, checkpoint(), unpack_before(), pack() and forget().
  bool packs() const { return several_ && !follow_; }
  /// Moves the packed marks that need attention to all(), and removes the files of the others from the listing.
  /// @return those of the others that are unread
  std::vector<ListedFile> unpack_changed(std::vector<ListedFile>& listed);
  /// Gives each file a mark.
  /// @param unread the result of unpack_changed()
  void add_new(std::vector<ListedFile> files, std::vector<ListedFile> unread);
  bool is_tracked(const ListedFile& file) const;
  /// Mark::begun of new content in this file.
  std::uint64_t next_begun(const std::string& identity);
  Mark new_mark(const std::string& name, const FileStatus& status);
  void forget_vanished();

  // In tracked_rotations.cpp, with anchors().
  struct LogChange {
    core::Timestamp since = core::Timestamp::max();  ///< what has not been seen was written after this
    std::optional<Mark> lost{};                      ///< its former content, if that was begun and is nowhere now
    bool is_new = false;                             ///< a new file has its name
  };
  struct Log;
  struct Successors;
  /// Makes this scan look for rotated files of the log.
  void note_change(const std::string& name, core::Timestamp since);
  void note_new_file(const std::string& path);
  void note_lost_content(const Mark& mark);
  void note_unread_logs();
  void add_missed_rotations();
  static void list_rotated(Log& log, RotatedFiles& rotated);
  static void choose_anchor(Log& log);
  /// @return the index in Log::marks of the file's content
  std::optional<std::size_t> mark_of(const Log& log, const ListedFile& file) const;
  Successors find_successors(const Log& log) const;
  bool is_missed(const Log& log, const ListedFile& file, const ListedFile* anchor) const;
  void add_successors(const Log& log, const Successors& successors);
  static void skip_short_copy(const Log& log, TrackedFile& oldest, std::size_t added);
  static void open_rotated(TrackedFile& file);

  /// The output of `copy app.log app.log.gz` has the name and the content of a rotated file.
  static bool is_own_output(const std::string& path);
  /// A new export takes the place of the former one, whereas a log may have grown before it was rotated.
  bool is_export(const std::string& path) const;
  /// The other marks, of rotated and vanished files, come first.
  bool is_ordered_by_name(const TrackedFile& file) const;
  /// Into the order of reading, for a source that is not followed.
  void sort_by_name();
  core::Result<void> check_count(std::size_t count) const;
  /// Leaves the files that are new and can be read now.
  void match_successors(std::vector<ListedFile>& unknown);
  /// Notes the partitions of a folder or pattern, and reports what its listing does not show.
  void survey(const std::vector<ListedFile>& listed);
  /// @return the listed files that no mark has by its identity
  std::vector<ListedFile> match_by_identity(std::vector<ListedFile> listed);
  /// A pattern or folder also lists what rotation has copied or compressed. Such a file takes over the mark of its
  /// original.
  void match_rotated_copies(std::vector<ListedFile>& unknown);
  /// @param successor the file that has taken its name; null: none
  /// @return whether the successor is a new file that can be read now
  bool resolve_displaced(Iterator displaced, const ListedFile* successor);
  void report_if_unfinished(TrackedFile& file);
  bool may_search(const TrackedFile& file);
  std::optional<ListedFile> find_by_identity(const TrackedFile& file) const;
  std::optional<ListedFile> find_by_content(TrackedFile& file) const;
  bool has_content_of(TrackedFile& file, const std::string& path) const;
  bool may_be_rotation_in_progress(const ListedFile& file) const;
  void bind(TrackedFile& file, const ListedFile& to, bool listed) const;

  const std::string path_;
  const bool follow_;
  core::Intake& intake_;
  bool several_ = false;
  std::size_t searches_ = 0;
  formats::FolderRules rules_ = formats::FolderRules::partitioned;
  ListingNotes notes_;
  bool is_first_scan_ = false;  ///< of a source that has read nothing
  formats::PartitionFolders partitions_;
  formats::TableFormatCheck table_formats_;
  std::list<TrackedFile> files_;
  PackedMarks finished_{rules_};  ///< until the first scan, all saved marks
  UnreadFiles unread_{rules_, {}};
  std::vector<std::uint64_t>
      packed_identities_;  ///< their fingerprints, sorted; also of files that may be packed later
  /// By Mark::file, without the packed marks that are still in that file. Each scan builds it when it needs it.
  std::optional<std::unordered_map<std::string, std::uint64_t>> next_begun_;
  core::Timestamp forgotten_until_{};
  std::map<std::string, LogChange> changed_logs_;  ///< by Mark::name
  std::set<std::string> rotated_logs_;             ///< the names of rotated marks; no mark with such a name is packed
  /// When the previous scan began, or an earlier time. None: this is the source's first.
  std::optional<core::Timestamp> scanned_at_;
  core::Timestamp scan_began_at_{};
};

}  // namespace flexi::connectors::file
