// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/stream_writer.hpp"

#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include <cerrno>
#include <cstring>
#include <vector>

namespace flexi::connectors::file {

using formats::LineEncoder;

StreamWriter::StreamWriter(OpenFile stream, std::string name, LineEncoder encoder)
    : stream_(std::move(stream)), name_(std::move(name)), encoder_(std::move(encoder)) {
  // O_NONBLOCK would also affect the other processes that share standard output.
  struct stat status{};
  if (::fstat(stream_.fd(), &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode)))
    write_flags_ = RWF_NOWAIT;
}

StreamWriter::~StreamWriter() {
  if (auto trailer = encoder_.trailer(); started_ && interrupted_rest_.empty()) (void)write(trailer);
}

core::Result<void> StreamWriter::deliver(std::span<core::Outgoing> records) {
  text_ = interrupted_rest_;
  std::vector<std::size_t> ends;
  ends.reserve(records.size());
  for (auto& outgoing : records) {
    if (!ends.empty() || text_.empty() || outgoing.id != interrupted_id_) {
      const bool first = !started_ && text_.empty();
      if (auto encoded = encoder_.append(text_, outgoing.record.value_bytes(), first); !encoded)
        outgoing.reject(std::move(encoded).error());
      else if (first) text_.insert(0, encoder_.header());
    }
    ends.push_back(text_.size());
  }

  std::string_view rest = text_;
  auto result = write(rest);
  const auto written = text_.size() - rest.size();
  started_ |= written > 0;
  auto line_begin = interrupted_rest_.size();
  interrupted_rest_.erase(0, written);
  for (std::size_t i = 0; i < records.size(); line_begin = ends[i++]) {
    if (ends[i] <= written) {
      records[i].stored = !records[i].rejection;
    } else if (line_begin < written) {
      interrupted_id_ = records[i].id;
      interrupted_rest_ = rest.substr(0, ends[i] - written);
    }
  }
  if (!records.empty() && records.front().finished()) return core::ok();
  return result;
}

core::Result<void> StreamWriter::write(std::string_view& text) {
  constexpr int kPollMilliseconds = 250;
  const auto deadline = std::chrono::steady_clock::now() + core::Destination::kTimeout / 2;
  while (!text.empty()) {
    const iovec data{const_cast<char*>(text.data()), text.size()};
    if (const auto count = ::pwritev2(stream_.fd(), &data, 1, -1, write_flags_); count >= 0) {
      text.remove_prefix(static_cast<std::size_t>(count));
    } else if (errno == EOPNOTSUPP && write_flags_ != 0) {
      write_flags_ = 0;  // older kernels can only block
    } else if (errno == EAGAIN) {
      if (std::chrono::steady_clock::now() > deadline)
        return core::unavailable(name_ + " can't be written: its reader is not reading");
      pollfd writable{.fd = stream_.fd(), .events = POLLOUT, .revents = 0};
      ::poll(&writable, 1, kPollMilliseconds);
    } else if (errno != EINTR) {
      return core::unavailable(name_ + " can't be written: " + std::strerror(errno));
    }
  }
  return core::ok();
}

}  // namespace flexi::connectors::file
