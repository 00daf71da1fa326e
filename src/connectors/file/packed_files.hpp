// SPDX-License-Identifier: Apache-2.0
#pragma once

// The files of a folder that need no attention: those that have been read, and those that wait for their turn. Their
// marks are kept as the checkpoint encodes them, so each takes a few dozen bytes, and a checkpoint only copies them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/file/checkpoint.hpp"
#include "connectors/file/file_names.hpp"

namespace flexi::connectors::file {

/// A queue of encoded marks.
class PackedMarks {
 public:
  explicit PackedMarks(formats::FolderRules rules) : is_relative_(rules == formats::FolderRules::partitioned) {}

  void push(Mark mark);
  Mark pop();
  std::size_t size() const { return size_; }
  std::size_t bytes() const { return rest_.size() - popped_bytes_; }
  void visit(const std::function<void(const Mark&)>& visitor) const;
  /// @param previous as for Checkpoint::append()
  /// @return the same for the next mark
  const Mark* append_to(std::string& checkpoint, const Mark* previous) const;

 private:
  const Mark* base(const Mark& mark) const { return is_relative_ ? &mark : nullptr; }

  bool is_relative_;
  std::size_t size_ = 0, popped_bytes_ = 0;
  Mark front_, back_;
  std::string rest_;  ///< the marks after the front
};

/// The files of which nothing has been read, in natural order.
class UnreadFiles {
 public:
  struct File {
    Mark mark;
    std::string path;
  };
  UnreadFiles(formats::FolderRules rules, std::vector<ListedFile> files);

  bool empty() const { return marks_.size() == 0; }
  const std::string& next_path() const { return next_path_; }
  File pop();
  const PackedMarks& marks() const { return marks_; }
  /// Of the contents, including those that have been popped.
  std::int64_t listed_bytes() const { return listed_bytes_; }

 private:
  void read_next_path();

  PackedMarks marks_;
  std::string next_path_, paths_;
  std::size_t popped_bytes_ = 0;
  std::int64_t listed_bytes_ = 0;
};

/// Takes files out of a listing by their identities.
class ListingClaims {
 public:
  /// @param listed is not changed by others until remove_claimed()
  explicit ListingClaims(std::vector<ListedFile>& listed);

  /// The first of its links.
  /// @return null: there is none, or it has been claimed
  const ListedFile* find(std::string_view identity) const;
  void claim(std::string_view identity);
  /// Leaves only the first link of each file.
  void claim_further_links();
  void remove_claimed();

 private:
  std::span<const std::uint32_t> links_of(std::string_view identity) const;

  std::vector<ListedFile>& listed_;
  std::vector<std::uint32_t> by_identity_;
  std::vector<bool> is_claimed_;
};

}  // namespace flexi::connectors::file
