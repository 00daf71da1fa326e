// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/packed_files.hpp"

#include <algorithm>
#include <chrono>
#include <numeric>
#include <utility>

#include "connectors/file/short_mark.hpp"
#include "core/bytes.hpp"

namespace flexi::connectors::file {

void PackedMarks::push(Mark mark) {
  if (size_ == 0) front_ = mark;
  else Checkpoint::append(rest_, mark, base(back_));
  back_ = std::move(mark);
  ++size_;
}

Mark PackedMarks::pop() {
  auto mark = std::exchange(front_, {});
  --size_;
  core::ByteReader in(std::string_view(rest_).substr(popped_bytes_));
  if (size_ > 0) front_ = Checkpoint::read_mark(in, base(mark));
  popped_bytes_ = rest_.size() - in.remaining();
  return mark;
}

void PackedMarks::visit(const std::function<void(const Mark&)>& visitor) const {
  core::ByteReader in(std::string_view(rest_).substr(popped_bytes_));
  auto mark = front_;
  for (std::size_t i = 0; i < size_; ++i) {
    if (i > 0) mark = Checkpoint::read_mark(in, base(mark));
    visitor(mark);
  }
}

const Mark* PackedMarks::append_to(std::string& checkpoint, const Mark* previous) const {
  if (size_ == 0) return previous;
  Checkpoint::append(checkpoint, front_, previous);
  checkpoint.append(rest_, popped_bytes_);
  return base(back_);
}

UnreadFiles::UnreadFiles(formats::FolderRules rules, std::vector<ListedFile> files) : marks_(rules) {
  const auto precedes = [](auto& a, auto& b) { return is_read_before(a.path, b.path); };
  if (!std::ranges::is_sorted(files, precedes)) std::ranges::sort(files, precedes);
  core::Timestamp since = std::chrono::system_clock::now();
  std::string_view previous;
  for (const auto& [path, status] : files) {
    since += core::Timestamp::duration(1);  // the position that users are shown is that of the newest mark
    marks_.push({.file = status.identity, .identity = status.identity, .name = absolute_path(path), .since = since});
    append_similar_path(paths_, path, previous);
    previous = path;
    listed_bytes_ += status.size;
  }
  read_next_path();
}

UnreadFiles::File UnreadFiles::pop() {
  File file{.mark = marks_.pop(), .path = next_path_};
  read_next_path();
  return file;
}

void UnreadFiles::read_next_path() {
  core::ByteReader in(std::string_view(paths_).substr(popped_bytes_));
  next_path_ = read_similar_path(in, next_path_);
  popped_bytes_ = paths_.size() - in.remaining();
}

ListingClaims::ListingClaims(std::vector<ListedFile>& listed)
    : listed_(listed), by_identity_(listed.size()), is_claimed_(listed.size()) {
  std::iota(by_identity_.begin(), by_identity_.end(), 0U);
  std::ranges::stable_sort(by_identity_, {}, [this](auto i) { return std::string_view(listed_[i].status.identity); });
}

std::span<const std::uint32_t> ListingClaims::links_of(std::string_view identity) const {
  const auto identity_at = [this](auto i) { return std::string_view(listed_[i].status.identity); };
  const auto first = std::ranges::lower_bound(by_identity_, identity, {}, identity_at);
  return {first, std::find_if(first, by_identity_.end(), [&](auto i) { return identity_at(i) != identity; })};
}

const ListedFile* ListingClaims::find(std::string_view identity) const {
  const auto links = links_of(identity);
  return links.empty() || is_claimed_[links.front()] ? nullptr : &listed_[links.front()];
}

void ListingClaims::claim(std::string_view identity) {
  for (const auto i : links_of(identity)) is_claimed_[i] = true;
}

void ListingClaims::claim_further_links() {
  for (std::size_t i = 1; i < by_identity_.size(); ++i)
    if (listed_[by_identity_[i]].status.identity == listed_[by_identity_[i - 1]].status.identity)
      is_claimed_[by_identity_[i]] = true;
}

void ListingClaims::remove_claimed() {
  std::erase_if(listed_, [this](const ListedFile& file) -> bool {
    return is_claimed_[static_cast<std::size_t>(&file - listed_.data())];
  });
}

}  // namespace flexi::connectors::file
