// The settings file: any input must be parsed, or rejected with the name of the file. Parsed settings must print as a
// file that is valid and contains no secret.
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "cost_limit.h"
#include "server/node/settings/settings.h"

namespace {

// load_settings() only reads files, so this is one in memory.
cc::Result<cc::node::Settings> load(std::string_view yaml) {
  static const int file = ::memfd_create("settings", 0);
  static const std::string path = "/proc/self/fd/" + std::to_string(file);
  if (::ftruncate(file, 0) != 0 || ::pwrite(file, yaml.data(), yaml.size(), 0) != static_cast<ssize_t>(yaml.size()))
    std::abort();
  return cc::node::load_settings(
      {.config_path = path, .flags = {}, .get_env = [](const char*) -> const char* { return nullptr; }});
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const auto settings = load({reinterpret_cast<const char*>(data), size});
  if (!settings) {
    if (settings.error().message.empty() || settings.error().code != cc::Code::invalid_argument) std::abort();
    return 0;
  }
  const std::string formatted = cc::node::format_settings(*settings);
  if (!settings->security.jwt_secret.empty() && formatted.find("jwt_secret: \"***\"") == std::string::npos)
    std::abort();
  if (!load(formatted)) std::abort();
  return 0;
}
