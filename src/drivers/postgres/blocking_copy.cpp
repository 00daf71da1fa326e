// SPDX-License-Identifier: Apache-2.0
// COPY and replication streams on a BlockingConnection.
#include "drivers/postgres/blocking_state.hpp"
#include "drivers/postgres/bulk_reads.hpp"
#include "drivers/postgres/errors.hpp"

namespace flexi::drivers::postgres {

using core::Result;
using std::chrono::milliseconds;

Result<std::size_t> BlockingConnection::end_copy(milliseconds timeout) {
  auto* connection = impl_->connection.get();
  if (PQputCopyEnd(connection, nullptr) != 1) return lost(words_of(connection));
  FLEXI_TRY(const auto answer, read_answer(std::chrono::steady_clock::now() + timeout));
  return static_cast<std::size_t>(answer.touched());
}

Result<void> BlockingConnection::copy_out(const std::string& sql, const std::function<void(std::string_view)>& on_row,
                                          milliseconds idle_timeout) {
  constexpr std::size_t kLongCopyBytes = 256 << 10;

  limit_read_ahead(PQsocket(impl_->connection.get()));
  FLEXI_TRY(send_text(sql));
  FLEXI_TRY(read_answer(std::chrono::steady_clock::now() + idle_timeout));
  for (std::size_t bytes = 0;;) {
    FLEXI_TRY(const auto row, read_copy_row(idle_timeout, bytes > kLongCopyBytes));
    if (row.empty()) return core::ok();
    on_row(row);
    bytes += row.size();
  }
}

Result<std::string_view> BlockingConnection::read_copy_row(milliseconds timeout, bool is_long) {
  constexpr milliseconds kGatherTime{2};
  auto* connection = impl_->connection.get();
  impl_->message.reset();
  for (;;) {
    char* data = nullptr;
    const int size = PQgetCopyData(connection, &data, /*async=*/1);
    impl_->message.reset(data);
    if (size > 0) return std::string_view(data, static_cast<std::size_t>(size));
    if (size == -1) break;
    if (size < 0) return lost(words_of(connection));
    if (is_long) let_input_accumulate(PQsocket(connection), kGatherTime);
    FLEXI_TRY(receive(std::chrono::steady_clock::now() + timeout, POLLIN));
  }
  FLEXI_TRY(read_answer(std::chrono::steady_clock::now() + timeout));
  return std::string_view();
}

Result<std::string_view> BlockingConnection::read_stream(milliseconds timeout) {
  constexpr milliseconds kGatherTime{1};
  auto* connection = impl_->connection.get();
  const bool follows_message = impl_->message != nullptr;  // so more are likely; an idle stream wakes at once
  for (bool waited = false;; waited = true) {
    char* data = nullptr;
    const int size = PQgetCopyData(connection, &data, /*async=*/1);
    impl_->message.reset(data);
    if (size > 0) return std::string_view(data, static_cast<std::size_t>(size));
    if (size == -1) {
      FLEXI_TRY(read_answer(std::chrono::steady_clock::now() + timeout));
      return lost("the server has ended the stream");
    }
    if (size < 0) return lost(words_of(connection));
    if (waited) return std::string_view();
    const auto until = std::chrono::steady_clock::now() + timeout;
    if (follows_message && timeout > kGatherTime) let_input_accumulate(PQsocket(connection), kGatherTime);
    if (!impl_->wait_until(until, POLLIN)) return std::string_view();
    if (!PQconsumeInput(connection)) return lost(words_of(connection));
  }
}

Result<void> BlockingConnection::write_stream(std::string_view message, milliseconds timeout) {
  if (PQputCopyData(impl_->connection.get(), message.data(), static_cast<int>(message.size())) != 1)
    return lost(words_of(impl_->connection.get()));
  auto deadline = std::chrono::steady_clock::now() + timeout;
  return flush(deadline);
}

}  // namespace flexi::drivers::postgres
