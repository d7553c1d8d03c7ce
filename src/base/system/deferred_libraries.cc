#include "base/system/deferred_libraries.h"

#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <vector>

#include <dlfcn.h>
#include <fmt/format.h>

#include "base/check.h"
#include "base/mutex.h"

namespace cc {

// cmake/deferred_libraries.py generates values of these two types.
struct DeferredFunction {
  const char* name;
  const char* version;  // empty if the library has no versions
};

struct DeferredLibrary {
  const char* soname;
  std::size_t function_count;
  const DeferredFunction* functions;
  void** addresses;  // through which the program calls the functions
};

// Ends with a null pointer. Only a program that defers libraries has it.
extern "C" [[gnu::weak]] const DeferredLibrary* const cc_deferred_libraries[];

namespace {

void* require_loaded(void* address) {
  if (address != nullptr) return address;
  fmt::print(stderr, "config-center: error while loading shared libraries: {}\n", ::dlerror());
  std::_Exit(127);
}

// The table is read-only, like the program's other tables of functions (RELRO), except while it is filled.
void fill_address_table(std::span<void*> table, std::span<void* const> addresses) {
  static Mutex mutex;  // The tables share pages.
  const MutexLock lock(mutex);
  const auto page_bytes = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
  const std::size_t offset = reinterpret_cast<std::uintptr_t>(table.data()) % page_bytes;
  void* const page = reinterpret_cast<std::byte*>(table.data()) - offset;
  CHECK(::mprotect(page, offset + table.size_bytes(), PROT_READ | PROT_WRITE) == 0, errno);
  for (std::size_t i = 0; i < table.size(); ++i)
    std::atomic_ref(table[i]).store(addresses[i], std::memory_order_release);
  CHECK(::mprotect(page, offset + table.size_bytes(), PROT_READ) == 0, errno);
}

}  // namespace

// The generated functions call this. Several threads may do so at once, and a second call changes nothing.
extern "C" void cc_load_deferred_library(const DeferredLibrary* library) {
  const int callers_errno = errno;
  void* const handle = require_loaded(::dlopen(library->soname, RTLD_NOW));
  std::vector<void*> addresses;
  for (const auto& [name, version] : std::span(library->functions, library->function_count))
    addresses.push_back(require_loaded(*version == '\0' ? ::dlsym(handle, name) : ::dlvsym(handle, name, version)));
  fill_address_table({library->addresses, library->function_count}, addresses);
  errno = callers_errno;
}

void load_deferred_libraries() {
  for (const DeferredLibrary* const* library = cc_deferred_libraries; library != nullptr && *library != nullptr;
       ++library)
    cc_load_deferred_library(*library);
}

}  // namespace cc
