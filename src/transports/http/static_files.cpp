// SPDX-License-Identifier: Apache-2.0
#include "transports/http/static_files.hpp"

#include <boost/beast/core/string.hpp>
#include <functional>

namespace flexi::transports::http {

namespace {

/// Whether gzip stands in the list with a weight above zero. Source: RFC 9110 section 12.5.3
bool accepts_gzip(std::string_view list) {
  while (!list.empty()) {
    const auto comma = std::min(list.find(','), list.size());
    auto item = list.substr(0, comma);
    list.remove_prefix(std::min(comma + 1, list.size()));
    while (!item.empty() && item.front() == ' ') item.remove_prefix(1);
    const auto semicolon = std::min(item.find(';'), item.size());
    if (!boost::beast::iequals(item.substr(0, semicolon), "gzip")) continue;
    const auto weight = item.find("q=", semicolon);
    return weight == item.npos || item.substr(weight + 2).find_first_of("123456789") != item.npos;
  }
  return false;
}

bool etag_matches(std::string_view header, std::string_view etag) {
  return header == "*" || (!header.empty() && header.contains(etag));
}

}  // namespace

StaticFiles::StaticFiles(std::vector<StaticResource> files) {
  for (auto& file : files) {
    if (file.etag.empty())
      file.etag =
          '"' + std::to_string(std::hash<std::string>{}(file.body)) + '-' + std::to_string(file.body.size()) + '"';
    std::string headers = "ETag: " + file.etag + "\r\n";
    if (!file.gzip_body.empty()) headers += "Vary: Accept-Encoding\r\n";
    for (auto& [name, value] : file.headers) headers.append(name).append(": ").append(value).append("\r\n");
    auto path = file.path;
    files_.emplace(std::move(path), File{std::move(file), std::move(headers)});
  }
}

std::optional<Answer> StaticFiles::answer(const Head& head) const {
  const auto found = files_.find(head.path);
  if (found == files_.end()) return std::nullopt;
  const auto& [resource, headers] = found->second;
  Answer answer{.content_type = resource.content_type, .headers = headers};
  if (etag_matches(head.if_none_match, resource.etag)) {
    answer.status = 304;
    answer.no_content = true;
  } else if (!resource.gzip_body.empty() && accepts_gzip(head.accept_encoding)) {
    answer.header("Content-Encoding", "gzip");
    answer.body = resource.gzip_body;
  } else {
    answer.body = resource.body;
  }
  return answer;
}

}  // namespace flexi::transports::http
