#include "base/system/portable.h"

#include <sys/auxv.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include <dlfcn.h>

namespace cc {
namespace {

locale_t new_utf8_locale() {
  return ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
}

// glibc takes the directory only from LOCPATH. Child processes must not inherit it, as they use a different glibc.
locale_t load_utf8_locale(const Path& directory) {
  std::optional<std::string> previous;
  if (const char* const value = std::getenv("LOCPATH")) previous = value;
  ::setenv("LOCPATH", directory.c_str(), 1);
  locale_t locale = new_utf8_locale();
  if (previous) {
    ::setenv("LOCPATH", previous->c_str(), 1);
  } else {
    ::unsetenv("LOCPATH");
  }
  return locale;
}

}  // namespace

std::optional<Path> bundled_runtime_dir() {
  // AT_BASE is the address of the loader, or 0 if the loader was executed directly, which is what the launcher does.
  if (::getauxval(AT_BASE) != 0) return std::nullopt;
  Dl_info libc{};
  if (::dladdr(reinterpret_cast<void*>(&::getauxval), &libc) == 0) return std::nullopt;
  Path directory = Path(libc.dli_fname).parent_path().lexically_normal();
  std::error_code error;
  if (!std::filesystem::exists(directory / "ld.so", error)) return std::nullopt;
  return directory;
}

Path executable_path(std::error_code& error) {
  error.clear();
  // In the portable package, /proc/self/exe is the loader.
  if (const auto directory = bundled_runtime_dir()) return (*directory / "../../bin/config-center").lexically_normal();
  return std::filesystem::read_symlink("/proc/self/exe", error);
}

locale_t utf8_locale() {
  static locale_t locale = [] {
    const auto directory = bundled_runtime_dir();
    return directory ? load_utf8_locale(*directory / "locale") : new_utf8_locale();
  }();
  return locale;
}

}  // namespace cc
