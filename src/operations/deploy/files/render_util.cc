#include "operations/deploy/files/render_util.h"

#include <fmt/format.h>

#include "base/system/host_port.h"

namespace cc::deploy {

std::string generated_file_header(std::string_view customization_hint) {
  return fmt::format(
      "# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.\n"
      "# {}\n",
      customization_hint);
}

std::string escape_with_backslash(std::string_view text, std::string_view special_characters) {
  std::string escaped;
  for (const char c : text) {
    if (special_characters.contains(c)) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

std::string join_endpoints(const Topology& topology, const std::vector<std::string>& host_names, Port port) {
  std::string out;
  for (const std::string& name : host_names)
    out += fmt::format("{}{}", out.empty() ? "" : ",", format_host_and_port(topology.host(name).address, port));
  return out;
}

}  // namespace cc::deploy
