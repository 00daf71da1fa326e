// SPDX-License-Identifier: Apache-2.0
// Preloaded into a server, it adds CLOCK_SHIFT_SECONDS to the wall clock. Time namespaces cannot shift that clock.
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" int clock_gettime(clockid_t clock, timespec* time) {
  const auto result = ::syscall(SYS_clock_gettime, clock, time);
  const char* shift = std::getenv("CLOCK_SHIFT_SECONDS");
  if (result == 0 && clock == CLOCK_REALTIME && shift) time->tv_sec += std::strtol(shift, nullptr, 10);
  return static_cast<int>(result);
}
