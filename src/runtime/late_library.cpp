// SPDX-License-Identifier: Apache-2.0
#include "runtime/late_library.hpp"

#include <dlfcn.h>

#include <cstdio>
#include <cstdlib>

namespace flexi::runtime {

bool LateLibrary::is_there() {
  if (!handle_.load(std::memory_order_acquire)) handle_.store(::dlopen(file_, RTLD_NOW | RTLD_LOCAL), std::memory_order_release);  // twice gives the same handle
  return handle_.load(std::memory_order_acquire) != nullptr;
}

void* LateLibrary::find(const char* function) {
  void* handle = is_there() ? handle_.load(std::memory_order_acquire) : nullptr;
  if (void* found = handle ? ::dlsym(handle, function) : nullptr) return found;
  std::fprintf(stderr, "flexiconnect: %s\nInstall the package of this library, or reinstall flexiconnect.\n", ::dlerror());
  std::_Exit(127);  // as the dynamic linker does
}

}  // namespace flexi::runtime
