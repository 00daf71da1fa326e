// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of a source. It names the objects that have been read, because neither keys nor times arrive in order:
// a multipart upload appears with the time at which it began. To bound its size, the oldest are replaced by a time, the
// horizon, and a sketch, which identifies the objects that still appear before the horizon.
//
// Format, in the primitives of core/bytes.hpp: "s1", the horizon, the number of objects before it, and for each mark
// its fingerprint, its time, and its position plus one, or 0 if it is complete. With "s2", the sketch precedes the
// marks. A "p" precedes all this if the source follows FolderRules::partitioned.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/s3/set_sketch.hpp"
#include "connectors/s3/xml.hpp"
#include "formats/partition_folders.hpp"

namespace flexi::connectors::s3 {

class ReadState {
 public:
  static constexpr std::size_t kKeptMarks = 10'000;

  static ReadState decode(std::string_view bytes);
  std::string encode() const;
  std::string describe() const;
  formats::FolderRules rules() const { return rules_; }
  void adopt(formats::FolderRules rules) { rules_ = rules; }

  /// Of its key and content.
  static std::uint64_t fingerprint(const ListedObject& object);

  /// Call it for each object of a listing.
  /// @return whether it must be read
  bool observe(const ListedObject& object);
  /// @return the objects that have appeared before the horizon. In the next listing, observe() accepts those that are
  /// identified
  SetSketch::Additions end_listing();

  std::uint64_t position_of(const ListedObject& object) const;
  /// @param position none: it is complete
  void mark(const ListedObject& object, std::optional<std::uint64_t> position);
  /// Advances the horizon if there are too many marks.
  /// @param limit every object before this time has a mark or has been read
  void forget_before(std::int64_t limit);

 private:
  struct Mark {
    std::int64_t modified = 0;
    std::optional<std::uint64_t> position{};
    bool is_listed = false;
  };
  formats::FolderRules rules_ = formats::FolderRules::plain;
  std::int64_t horizon_ = 0;
  std::uint64_t forgotten_ = 0, listed_forgotten_ = 0;
  SetSketch sketch_, listed_sketch_;  ///< of the objects that these count
  std::map<std::uint64_t, Mark> marks_;
};

}  // namespace flexi::connectors::s3
