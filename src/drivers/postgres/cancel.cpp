// SPDX-License-Identifier: Apache-2.0
#include "drivers/postgres/cancel.hpp"

#include <poll.h>

#include <array>
#include <memory>

#include "runtime/async/side_requests.hpp"

namespace flexi::drivers::postgres {

namespace {

enum class Activity { ended, running, copying };

/// Discards the results that have come by then.
Activity activity_after(PGconn* connection, int wait_millis) {
  pollfd input{.fd = PQsocket(connection), .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, wait_millis) > 0 && !PQconsumeInput(connection)) return Activity::ended;
  while (PQtransactionStatus(connection) == PQTRANS_ACTIVE) {
    if (PQisBusy(connection)) return Activity::running;
    auto* result = PQgetResult(connection);
    const auto status = PQresultStatus(result);
    PQclear(result);
    if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT) return Activity::copying;
    if (status == PGRES_COPY_BOTH) return Activity::ended;  // a WAL sender watches its socket
  }
  return Activity::ended;
}

/// The connection stays open meanwhile, because a pooler passes on only the requests of its current clients.
void cancel_statement(PGconn* connection) {
  // The server ignores a request that comes before the statement has begun, or between two.
  constexpr int kAttempts = 3, kFirstWaitMillis = 2, kWaitMillis = 200;
  const std::unique_ptr<PGcancel, void (*)(PGcancel*)> request(PQgetCancel(connection), PQfreeCancel);
  std::array<char, 256> error{};
  for (int attempt = 0; request && attempt < kAttempts; ++attempt) {
    const auto activity = activity_after(connection, attempt == 0 ? kFirstWaitMillis : kWaitMillis);
    if (activity == Activity::ended) return;
    const bool is_sent = PQcancel(request.get(), error.data(), static_cast<int>(error.size())) != 0;
    if (!is_sent || activity == Activity::copying) return;
  }
}

}  // namespace

void Finish::operator()(PGconn* connection) const {
  if (!cancels || PQtransactionStatus(connection) != PQTRANS_ACTIVE) return PQfinish(connection);
  std::shared_ptr<PGconn> owner(connection, Finish{.cancels = false});
  runtime::start_side_request(runtime::SideRequest::cancel, [owner = std::move(owner)] {
    cancel_statement(owner.get());
  });
}

}  // namespace flexi::drivers::postgres
