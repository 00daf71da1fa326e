// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <utility>
#include <vector>

namespace flexi::tests {

/// System calls that fail, each with its errno.
using FailingCalls = std::vector<std::pair<long, int>>;

/// exFAT, vfat, SMB: no file has a second name. Source: link(2), EPERM
inline const FailingCalls kNoHardLinks{
#ifdef SYS_link
    {SYS_link, EPERM},
#endif
    {SYS_linkat, EPERM}};

/// Neither that, nor a rename with flags. Source: rename(2), EINVAL
inline FailingCalls no_hard_links_nor_flags() {
  auto calls = kNoHardLinks;
  calls.emplace_back(SYS_renameat2, EINVAL);
  return calls;
}

/// Runs `work` in a child process for which these calls fail, as on a file system without them.
/// @return what it returned
template <class Work>
bool run_without(const FailingCalls& calls, Work work) {
  const pid_t child = ::fork();
  if (child == 0) {
    std::vector<sock_filter> filter{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr))};
    for (auto& [number, code] : calls) {
      filter.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<unsigned>(number), 0, 1));
      filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | static_cast<unsigned>(code)));
    }
    filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
    sock_fprog program{.len = static_cast<unsigned short>(filter.size()), .filter = filter.data()};
    const bool filtered =
        ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
    ::_exit(filtered && work() ? 0 : 1);
  }
  int status = 1;
  return child > 0 && ::waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

}  // namespace flexi::tests
