// SPDX-License-Identifier: Apache-2.0
// The part of TrackedFiles that loads, creates, packs, saves and forgets marks.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "connectors/file/content_hash.hpp"
#include "connectors/file/tracked_files.hpp"

namespace flexi::connectors::file {

namespace {

/// The marks of files that have been removed, in case they return.
constexpr std::size_t kMaxVanished = 1000;

/// Whether a new mark for its file would give the same records and ids.
bool is_like_new(const Mark& mark) {
  return mark.position.offset == 0 && mark.begun == 0 && mark.file == mark.identity;
}

/// Whether both are files of one log, and the first was written before the other.
bool is_older_part(const std::string& path, const std::string& other) {
  const auto log = log_of_dated(path);
  return !log.empty() && (other == log || log_of_dated(other) == log) && is_read_before(path, other);
}

}  // namespace

TrackedFiles::TrackedFiles(std::string path, bool follow, core::Intake& intake)
    : path_(std::move(path)), follow_(follow), intake_(intake) {
  const auto bytes = intake.checkpoint();
  const auto intact = Checkpoint::visit_marks(bytes, [this](Mark mark) {
    if (mark.name.empty()) mark.name = absolute_path(path_);
    scanned_at_ = std::max(scanned_at_.value_or(mark.since), mark.since);
    finished_.push(std::move(mark));
  });
  if (!intact) finished_ = PackedMarks(rules_);
  const auto saved = intact.value_or(Checkpoint());
  // A pattern that has never matched was saved without marks.
  if (finished_.size() == 0)
    scanned_at_ = saved.rules == formats::FolderRules::plain ? std::nullopt : std::optional(core::Timestamp());
  forgotten_until_ = saved.forgotten_until;
  is_first_scan_ = finished_.size() == 0;
  if (!bytes.empty()) rules_ = saved.rules;
}

std::string TrackedFiles::checkpoint() {
  auto bytes = Checkpoint::begin_encoding(forgotten_until_, rules_);
  constexpr std::size_t kUsualMarkBytes = 80, kFirstMarksBytes = 1024;
  bytes.reserve(kFirstMarksBytes + files_.size() * kUsualMarkBytes + finished_.bytes() + unread_.marks().bytes());
  const Mark* previous = nullptr;
  // These come first, so that the files that vanished first are forgotten first.
  for (auto& file : files_) {
    Checkpoint::append(bytes, file.current_mark(), previous);
    if (rules_ == formats::FolderRules::partitioned) previous = &file.mark;
  }
  previous = finished_.append_to(bytes, previous);
  unread_.marks().append_to(bytes, previous);
  return bytes;
}

std::vector<ListedFile> TrackedFiles::unpack_changed(std::vector<ListedFile>& listed) {
  const auto were_finished = std::exchange(finished_, PackedMarks(rules_));
  const auto were_unread = std::exchange(unread_, UnreadFiles(rules_, {}));
  packed_identities_.clear();
  std::vector<ListedFile> unread;
  if (were_finished.size() == 0 && were_unread.empty()) return unread;
  ListingClaims claims(listed);
  const auto place = [&](const Mark& mark) {
    if (mark.rotated) rotated_logs_.insert(mark.name);
    const auto* file = packs() && !rotated_logs_.contains(mark.name) ? claims.find(mark.identity) : nullptr;
    const bool is_finished = file && file->status.stamp() == mark.stamp;
    if (!file || !(is_finished || is_like_new(mark))) {
      files_.push_back({mark});
      return;
    }
    if (is_finished) finished_.push(mark);
    else unread.push_back(*file);
    if (!is_finished && !is_export(mark.name)) note_change(mark.name, mark.since);
    claims.claim(mark.identity);
    packed_identities_.push_back(fingerprint(mark.identity));
  };
  were_finished.visit(place);
  were_unread.marks().visit(place);
  claims.remove_claimed();
  std::ranges::sort(packed_identities_);
  return unread;
}

void TrackedFiles::add_new(std::vector<ListedFile> files, std::vector<ListedFile> unread) {
  next_begun_.reset();
  ListingClaims claims(files);
  std::vector<std::pair<std::string, Iterator>> not_begun;  // with their absolute paths
  for (auto file = files_.begin(); file != files_.end(); ++file) {
    claims.claim(file->mark.identity);
    if (follow_ && !files.empty() && !file->mark.rotated && file->current_mark().position.offset == 0)
      not_begun.emplace_back(file->path.empty() ? file->mark.name : absolute_path(file->path), file);
  }
  for (const auto& file : files) {
    const auto& identity = file.status.identity;
    if (!claims.find(identity) || may_be_rotation_in_progress(file)) continue;
    note_new_file(file.path);
    if (packs() && next_begun(identity) == 0) continue;
    claims.claim(identity);
    const auto name = absolute_path(file.path);
    const auto next = std::ranges::find_if(not_begun, [&name](auto& each) { return is_older_part(name, each.first); });
    const auto added =
        files_.insert(next == not_begun.end() ? files_.end() : next->second, {new_mark(name, file.status)});
    bind(*added, file, true);
  }
  if (!packs()) return;
  claims.claim_further_links();
  claims.remove_claimed();
  packed_identities_.reserve(packed_identities_.size() + files.size() + files_.size());
  for (const auto& file : files) packed_identities_.push_back(fingerprint(file.status.identity));
  for (const auto& file : files_)
    if (!file.path.empty() && !file.mark.rotated) packed_identities_.push_back(fingerprint(file.mark.identity));
  std::ranges::sort(packed_identities_);
  files.insert(files.end(), std::move_iterator(unread.begin()), std::move_iterator(unread.end()));
  unread_ = UnreadFiles(rules_, std::move(files));
}

TrackedFiles::Iterator TrackedFiles::unpack_before(Iterator next) {
  if (unread_.empty()) return next;
  if (next != files_.end() &&
      (!is_ordered_by_name(*next) || !is_read_before(absolute_path(unread_.next_path()), next->mark.name)))
    return next;
  auto [mark, path] = unread_.pop();
  auto status = status_of(path);
  // Opening it then fails, and says why.
  if (!status || status->identity != mark.identity) status = FileStatus{.identity = mark.identity};
  return files_.insert(next, {.mark = std::move(mark), .path = std::move(path), .status = std::move(status)});
}

void TrackedFiles::pack(Iterator file) {
  if (!packs() || rotated_logs_.contains(file->mark.name) || file->mark.identity.empty()) return;
  finished_.push(file->current_mark());
  files_.erase(file);
}

bool TrackedFiles::is_tracked(const ListedFile& file) const {
  return std::ranges::binary_search(packed_identities_, fingerprint(file.status.identity)) ||
         std::ranges::any_of(files_, [&](auto& each) { return each.mark.identity == file.status.identity; });
}

std::uint64_t TrackedFiles::next_begun(const std::string& identity) {
  if (!several_) {
    std::uint64_t begun = 0;
    for (const auto& file : files_) begun = std::max(begun, file.mark.begun + 1);
    return begun;
  }
  if (!next_begun_) {
    next_begun_.emplace();
    const auto note = [this](const Mark& mark) {
      auto& begun = (*next_begun_)[mark.file];
      begun = std::max(begun, mark.begun + 1);
    };
    for (const auto& file : files_) note(file.mark);
    finished_.visit([&note](const Mark& mark) {
      if (mark.file != mark.identity) note(mark);
    });
  }
  const auto found = next_begun_->find(identity);
  return found == next_begun_->end() ? 0 : found->second;
}

Mark TrackedFiles::new_mark(const std::string& name, const FileStatus& status) {
  return {.file = status.identity,
          .begun = next_begun(status.identity),
          .identity = status.identity,
          .name = name,
          .since = std::chrono::system_clock::now()};
}

void TrackedFiles::forget(TrackedFile& file) {
  if (file.status) forgotten_until_ = std::max(forgotten_until_, file.status->modified);
  files_.remove_if([&file](auto& each) { return &each == &file; });
}

void TrackedFiles::forget_vanished() {
  files_.remove_if([](auto& file) { return file.mark.rotated && file.searched; });
  auto vanished = static_cast<std::size_t>(std::ranges::count_if(files_, [](auto& file) { return !file.status; }));
  files_.remove_if([&vanished](auto& file) { return !file.status && vanished > kMaxVanished && vanished--; });
}

}  // namespace flexi::connectors::file
