// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace flexi::runtime {

/// A library of the system's that is loaded with the first call of one of its functions, not with the program: who has no PostgreSQL,
/// no MongoDB and no SMTP server pays for none of their drivers, which bring thirty libraries and 6 MiB along. CMake's flexi_loads()
/// names the library and notes it as a dependency of the package.
/// Lifetime/threads: static; any thread; it stays loaded
class LateLibrary {
 public:
  constexpr explicit LateLibrary(const char* file) : file_(file) {}
  /// Whether it is installed: for what the package only recommends. Loads it.
  bool is_there();
  /// Where the library or the function is missing the program is installed wrongly: it says so on standard error and ends.
  void* find(const char* function);

 private:
  const char* file_;
  std::atomic<void*> handle_{nullptr};
};

/// Called, and passed as a pointer, as the function itself.
template <class Function>
class LateFunction {
 public:
  constexpr LateFunction(LateLibrary& library, const char* name) : library_(library), name_(name) {}
  operator Function*() const {
    auto* function = function_.load(std::memory_order_relaxed);
    if (!function) {
      function = reinterpret_cast<Function*>(library_.find(name_));
      function_.store(function, std::memory_order_relaxed);
    }
    return function;
  }

 private:
  LateLibrary& library_;
  const char* name_;
  mutable std::atomic<Function*> function_{nullptr};
};

/// Tells packagers what is loaded late. Source: UAPI.13, "ELF Note for dlopen()"; `readelf -p .note.dlopen` shows it.
template <std::size_t size>
struct DlopenNote {
  std::uint32_t owner_size = 4, json_size = size, type = 0x407c0c0a;
  char owner[4] = "FDO";
  alignas(4) char json[size];
};

}  // namespace flexi::runtime

/// Both stand inside a namespace. `library` becomes a LateLibrary, `file` is its soname.
#define FLEXI_LATE_LIBRARY(library, file, feature) FLEXI_LATE_LIBRARY_OF(library, file, feature, "required")
/// One that an installation may lack: ask LateLibrary::is_there() before the first call.
#define FLEXI_OPTIONAL_LIBRARY(library, file, feature) FLEXI_LATE_LIBRARY_OF(library, file, feature, "recommended")
#define FLEXI_LATE_LIBRARY_OF(library, file, feature, priority) \
  FLEXI_DLOPEN_NOTE(library##_note, "[{\"soname\":[\"" file "\"],\"feature\":\"" feature "\",\"priority\":\"" priority "\"}]"); \
  inline constinit ::flexi::runtime::LateLibrary library(file)
// Each unit has its own copy. Of inline variables in one section, GCC would keep or drop all with the first.
#define FLEXI_DLOPEN_NOTE(name, text) \
  [[gnu::section(".note.dlopen"), gnu::used, gnu::retain]] static constexpr ::flexi::runtime::DlopenNote<sizeof(text)> name{.json = text}
/// Hides the global function of this name, whose header must be included.
#define FLEXI_LATE(library, function) inline constinit ::flexi::runtime::LateFunction<decltype(::function)> function{library, #function}
