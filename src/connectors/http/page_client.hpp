// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "connectors/http/page.hpp"
#include "connectors/http/source.hpp"

namespace flexi::connectors::http {

/// Fetches pages. It outlives a run of the source, so that Retry-After also delays the next run.
class PageClient {
 public:
  PageClient(Api& api, const Options& options) : api_(api), options_(options) {}

  /// @param page Position::page @return none if it still has this ETag; cancelled if the intake is stopping
  core::Result<std::optional<Page>> fetch(core::Intake& intake, const std::string& page, const std::string& etag = {});
  /// The cursor, number or target of the page that the address itself names.
  core::Result<std::string> first_page() const;

  enum class Numbering { from_first_page, from_zero, unclear };
  /// Whether there is a page 0 before first_page(). It asks the API only if the address has no page number.
  core::Result<Numbering> detect_numbering(core::Intake& intake);

 private:
  /// @return an empty page if it is refused; none if the answer is unusable
  core::Result<std::optional<Page>> probe(core::Intake& intake, const std::string& number);
  std::string url_of(const std::string& page) const;
  core::Result<drivers::http::Response> get(core::Intake& intake, const std::string& url, const std::string& etag);
  core::Error failure_of(const drivers::http::Response& response, bool is_first_page) const;

  Api& api_;
  const Options& options_;
  std::chrono::steady_clock::time_point not_before_{};
  bool has_succeeded_ = false;
};

}  // namespace flexi::connectors::http
