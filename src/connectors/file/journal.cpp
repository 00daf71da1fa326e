// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/journal.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <map>
#include <sstream>
#include <thread>

namespace flexi::connectors::file {

using core::Result;
using Clock = std::chrono::steady_clock;

namespace {

/// Some ten thousand messages: far more than can be under way at once.
constexpr std::chrono::milliseconds kPause{5}, kLongestTurn{4'000};
constexpr std::int64_t kMostJournalBytes = 1 << 20, kKeptBytes = kMostJournalBytes / 2;

std::string journal_of(const std::string& path) {
  const std::filesystem::path file(path);
  return (file.parent_path() / ("." + file.filename().string() + ".flexiconnect")).string();
}

std::string line_of(const Journal::Batch& batch) {
  std::ostringstream line;
  line << batch.file << ' ' << batch.begin << ' ' << batch.bytes << ' ' << batch.checksum;
  for (auto& id : batch.ids) line << ' ' << id;
  line << '\n';
  return line.str();
}

bool write_whole(int fd, std::string_view text) {
  const auto count = ::write(fd, text.data(), text.size());
  if (count >= 0 && count < static_cast<ssize_t>(text.size())) errno = ENOSPC;
  return count == static_cast<ssize_t>(text.size());
}

}  // namespace

Journal::Journal(std::string path) : path_(std::move(path)), journal_path_(journal_of(path_)) {}

core::Error Journal::failed() const {
  return core::unavailable(journal_path_ + ", which keeps each message from being written twice, can't be written: " + std::strerror(errno) +
                           "; ?once=no does without");
}

Result<void> Journal::open() {
  journal_ = OpenFile(::open(journal_path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  lines_.clear(), known_.clear();
  end_ = 0;
  if (!journal_) return failed();
  return core::ok();
}

Result<void> Journal::begin() {
  for (;;) {
    if (!journal_) {
      FLEXI_TRY(open());
    }
    for (auto until = Clock::now() + kLongestTurn; ::flock(journal_.fd(), LOCK_EX | LOCK_NB) != 0; std::this_thread::sleep_for(kPause)) {
      if (errno != EWOULDBLOCK && errno != EINTR) return failed();
      if (Clock::now() > until) return core::unavailable(path_ + " is being written by another process, which does not end");
    }
    if (identity_of(journal_) == identity_of(journal_path_)) break;
    journal_ = OpenFile();  // another process has shortened it, or somebody deleted it
  }
  const bool first = end_ == 0;
  if (size_of(journal_) == end_) return core::ok();
  read();
  mend_last();
  Result<void> forgotten = core::ok();
  if (first) forgotten = forget_what_has_gone();
  if (!forgotten) journal_ = OpenFile();  // is read once more
  return forgotten;
}

void Journal::done() { ::flock(journal_.fd(), LOCK_UN); }

void Journal::read() {
  const auto text = bytes_at(journal_, end_, static_cast<std::size_t>(std::max<std::int64_t>(size_of(journal_) - end_, 0)));
  std::size_t begin = 0;
  for (auto end = text.find('\n'); end != text.npos; begin = end + 1, end = text.find('\n', begin)) {
    std::istringstream in(text.substr(begin, end - begin));
    Line line{.at = end_ + static_cast<std::int64_t>(begin)};
    auto& batch = line.batch;
    if (!(in >> batch.file >> batch.begin >> batch.bytes >> batch.checksum)) continue;
    for (std::string id; in >> id;) known_.insert(id), batch.ids.push_back(id);
    lines_.push_back(std::move(line));
  }
  end_ += static_cast<std::int64_t>(begin);
  if (begin < text.size()) cut_from(end_);  // its writer was killed
}

void Journal::cut_from(std::int64_t at) {
  while (!lines_.empty() && lines_.back().at >= at) {
    for (auto& id : lines_.back().batch.ids) known_.erase(known_.find(id));
    lines_.pop_back();
  }
  if (::ftruncate(journal_.fd(), at) == 0) end_ = at;
}

void Journal::take_back() {
  if (!lines_.empty()) cut_from(lines_.back().at);
}

/// Whoever wrote the last batch may have been killed meanwhile: then there is less of it, and nobody was told that it is there.
void Journal::mend_last() {
  if (lines_.empty()) return;
  const auto& last = lines_.back().batch;
  std::string path = path_;
  if (identity_of(path) != last.file)
    for (auto& rotated : rotated_from(path_))
      if (identity_of(rotated) == last.file) path = rotated;
  const OpenFile file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file || identity_of(file) != last.file) return;
  const auto size = size_of(file), end = last.begin + last.bytes;
  if (size >= end && checksum_of(bytes_at(file, last.begin, static_cast<std::size_t>(last.bytes))) == last.checksum) return;
  if (size > last.begin && size < end && ::ftruncate(file.fd(), last.begin) != 0) return;
  take_back();
}

/// Who deletes or empties the file wants its messages anew.
Result<void> Journal::forget_what_has_gone() {
  std::map<std::string, std::int64_t> sizes;
  auto paths = rotated_from(path_);
  paths.push_back(path_);
  for (auto& path : paths)
    if (const OpenFile file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)); file) sizes[identity_of(file)] = size_of(file);
  const auto before = lines_.size();
  std::erase_if(lines_, [&](const Line& line) {
    const auto found = sizes.find(line.batch.file);
    return found == sizes.end() || found->second < line.batch.begin + line.batch.bytes;
  });
  if (lines_.size() < before) return shorten(2 * kMostJournalBytes);
  return core::ok();
}

/// Writes it anew with its last batches.
Result<void> Journal::shorten(std::int64_t kept_bytes) {
  std::string text;
  std::deque<std::string> kept;
  for (auto line = lines_.rbegin(); line != lines_.rend() && kept_bytes > 0; ++line) {
    kept.push_front(line_of(line->batch));
    kept_bytes -= static_cast<std::int64_t>(kept.front().size());
  }
  for (auto& line : kept) text += line;
  const auto next = journal_path_ + ".new";
  OpenFile file(::open(next.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0644));
  // Locked before anybody else can find it.
  if (!file || ::flock(file.fd(), LOCK_EX) != 0 || !write_whole(file.fd(), text) || ::rename(next.c_str(), journal_path_.c_str()) != 0) return failed();
  journal_ = std::move(file);
  lines_.clear(), known_.clear();
  end_ = 0;
  read();
  return core::ok();
}

Result<void> Journal::note(Batch batch) {
  if (end_ > kMostJournalBytes) {
    FLEXI_TRY(shorten(kKeptBytes));
  }
  const auto text = line_of(batch);
  if (!write_whole(journal_.fd(), text)) {
    auto error = failed();
    cut_from(end_);
    return error;
  }
  for (auto& id : batch.ids) known_.insert(id);
  lines_.push_back({std::move(batch), end_});
  end_ += static_cast<std::int64_t>(text.size());
  return core::ok();
}

}  // namespace flexi::connectors::file
