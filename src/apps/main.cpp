// SPDX-License-Identifier: Apache-2.0
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <system_error>

#include "apps/cli/command_line.hpp"
#include "pipeline/scheduler.hpp"
#include "runtime/output_files.hpp"

/// Read by jemalloc (flexi_allocator) before main(). A coroutine's frame is one of its larger blocks, of which a thread keeps 20 for itself
/// unless told more; a hundred calls at once want a hundred of each.
extern "C" const char* malloc_conf;
const char* malloc_conf = "tcache_nslots_small_min:100";

namespace {

const std::terminate_handler kDefaultTerminate = std::get_terminate();

/// Libraries start threads too, and throw where nothing can recover.
void explain_termination() {
  try {
    if (const auto exception = std::current_exception()) std::rethrow_exception(exception);
  } catch (const std::exception& exception) {
    if (std::string_view(exception.what()).find(std::make_error_code(std::errc::resource_unavailable_try_again).message()) != std::string_view::npos) {
      std::fprintf(stderr, "flexiconnect: %s\n", flexi::pipeline::kThreadLimitMessage);
      std::_Exit(1);
    }
  } catch (...) {
    kDefaultTerminate();
  }
  kDefaultTerminate();
}

}  // namespace

int main(int argc, char** argv) {
  // A peer that closed, or a file-size limit, is an error of that write, not the end of the process.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  std::set_terminate(explain_termination);
  flexi::runtime::make_new_files_private();  // what is stored here holds password hashes and mails
  return flexi::apps::cli::run_command_line(argc, argv);
}
