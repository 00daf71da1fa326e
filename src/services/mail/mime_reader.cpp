// SPDX-License-Identifier: Apache-2.0
#include "services/mail/mime_reader.hpp"

#include <algorithm>

#include "services/mail/mime_composer.hpp"
#include "services/mail/mime_encoding.hpp"

namespace flexi::services::mail {

namespace {

constexpr std::string_view kLineEnd = "\r\n", kHeadEnd = "\r\n\r\n";

/// What stands behind `field` up to the next field, folded lines joined.
std::string value_of(std::string_view head, std::string_view field) {
  const auto name = std::string(field) + ": ";
  auto begin = head.starts_with(name) ? 0 : head.find(std::string(kLineEnd) + name);
  if (begin == head.npos) return {};
  if (begin > 0) begin += kLineEnd.size();
  std::string value;
  for (auto rest = head.substr(begin + name.size());;) {
    const auto end = std::min(rest.find(kLineEnd), rest.size());
    value += rest.substr(0, end);
    rest.remove_prefix(std::min(end + kLineEnd.size(), rest.size()));
    if (!rest.starts_with(' ')) return value;
  }
}

AttachedFile read_part(std::string_view part) {
  const auto head = part.substr(0, part.find(kHeadEnd));
  AttachedFile file;
  file.content_type = value_of(head, "Content-Type");
  file.name = decode_parameter("filename", value_of(head, "Content-Disposition"));
  if (const auto id = value_of(head, "Content-ID"); id.size() > 2) file.content_id = id.substr(1, id.size() - 2);
  const auto body = part.substr(std::min(head.size() + kHeadEnd.size(), part.size()));
  file.base64.reserve(body.size());
  std::copy_if(body.begin(), body.end(), std::back_inserter(file.base64),
               [](char c) { return c != '\r' && c != '\n'; });
  const auto padding =
      std::count(file.base64.end() - std::min<std::ptrdiff_t>(2, std::ssize(file.base64)), file.base64.end(), '=');
  file.bytes = file.base64.size() / 4 * 3 - static_cast<std::size_t>(padding);
  return file;
}

/// The parts between a boundary's lines but for the first, which is the text.
void read_parts(std::string_view mime, const std::string& boundary, std::vector<AttachedFile>& files) {
  const std::string line = "--" + boundary;
  auto next = mime.find(line + "\r\n");
  if (next == mime.npos) return;
  next = mime.find(line, next + line.size());
  while (next != mime.npos && mime.substr(next + line.size()).starts_with(kLineEnd)) {
    const auto begin = next + line.size() + kLineEnd.size();
    next = mime.find(line, begin);
    files.push_back(read_part(mime.substr(begin, next == mime.npos ? next : next - begin)));
  }
}

}  // namespace

std::vector<AttachedFile> read_attachments(std::string_view mime, const core::MessageId& id) {
  std::vector<AttachedFile> files;
  for (const auto* kind : {kRelated, kMixed}) read_parts(mime, boundary_of(id, kind), files);
  return files;
}

}  // namespace flexi::services::mail
