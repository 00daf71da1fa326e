// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "transports/http/head.hpp"
#include "transports/http/http.hpp"
#include "transports/http/response.hpp"

namespace flexi::transports::http {

/// The files of a site, served from memory.
/// Lifetime/threads: immutable, any thread
class StaticFiles {
 public:
  explicit StaticFiles(std::vector<StaticResource> files);

  bool contains(std::string_view path) const { return files_.contains(path); }
  /// Answers GET and HEAD.
  /// @return none where no file has this path
  std::optional<Answer> answer(const Head& head) const;

 private:
  struct File {
    StaticResource resource;
    std::string headers;
  };
  std::map<std::string, File, std::less<>> files_;
};

}  // namespace flexi::transports::http
