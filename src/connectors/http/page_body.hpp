// SPDX-License-Identifier: Apache-2.0
#pragma once

// Responses in the formats of files.

#include <string>
#include <string_view>

#include "connectors/http/page.hpp"
#include "formats/container_formats.hpp"

namespace flexi::connectors::http {

struct PageBody {
  std::string format;      ///< a value of the option, except auto
  std::string_view bytes;  ///< decompressed, unless the format is `whole`

  /// @param buffer may hold the bytes
  /// @return core::kResponseTooLarge beyond max_page_bytes
  static core::Result<PageBody> of(const drivers::http::Response& response, std::string_view url,
                                   const Options& options, std::string& buffer);
};

/// The format that a file's name or a URL's path states. Empty: none.
std::string format_of_name(std::string_view name);

/// @param name of the format
core::Result<void> read_text(Page& page, std::string_view text, const std::string& name, formats::ReadOptions options);
core::Result<void> read_blank_body(Page& page, const drivers::http::Response& response, std::string_view url,
                                   const Options& options);
core::Result<void> read_container(Page& page, std::string_view bytes, const formats::ContainerFormat& format,
                                  const Options& options);

}  // namespace flexi::connectors::http
