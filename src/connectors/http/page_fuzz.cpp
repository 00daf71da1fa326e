// SPDX-License-Identifier: Apache-2.0
// The first line is a Link header and a checkpoint, and the rest is a body.
#include <cstdlib>

#include "connectors/http/page.hpp"
#include "connectors/http/position.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::http;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto line = text.substr(0, text.find('\n'));
  (void)Position::parse(line);
  for (auto options : {Options{}, Options{.format = "csv"}, Options{.items = "$.items", .cursor = "$.next"},
                       Options{.page_param = "page"}}) {
    if (!options.compile()) std::abort();
    const auto page = Page::parse({.status = 200, .headers = {{"link", line}}, .body = text.substr(line.size())},
                                  "http://api.test/a/b?c=d", options);
    if (!page || page.value().next.empty()) continue;
    // Anything else could change the host or the request.
    if (const auto& next = page.value().next; !next.starts_with('/') || next.find_first_of(" \r\n") != next.npos)
      std::abort();
  }
  return 0;
}
