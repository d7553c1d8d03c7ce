#include "agent/process_lookup.h"

#include <system_error>
#include <unistd.h>

#include <map>
#include <optional>
#include <string>

#include "base/system/file.h"
#include "base/text/text.h"

namespace cc::agent {
namespace {

// The parent of the process with this directory in /proc, if it is running and has this name.
std::optional<pid_t> find_parent_pid_if_named(const Path& directory, std::string_view name) {
  // "ID (NAME) STATE PARENT ...". NAME can contain any character, and is cut after 15 bytes.
  const std::string status = read_file(directory / "stat").value_or("");
  const std::size_t open = status.find('('), close = status.rfind(") ");
  if (open == std::string::npos || close == std::string::npos) return std::nullopt;
  const std::vector<std::string_view> fields = split(std::string_view(status).substr(close + 2), ' ');
  if (fields.size() < 2 || fields[0] == "Z") return std::nullopt;
  if (status.substr(open + 1, close - open - 1) != name) {
    const std::string cmdline = read_file(directory / "cmdline").value_or("");
    if (Path(cmdline.substr(0, cmdline.find('\0'))).filename().string() != name) return std::nullopt;
  }
  return static_cast<pid_t>(parse_uint(fields[1], "parent").value_or(0));
}

}  // namespace

std::vector<pid_t> find_top_level_processes(std::string_view name) {
  std::map<pid_t, pid_t> parents;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc", error), end; !error && it != end; it.increment(error)) {
    const auto process = static_cast<pid_t>(parse_uint(it->path().filename().string(), "process").value_or(0));
    if (process == 0 || process == ::getpid()) continue;
    if (const auto parent = find_parent_pid_if_named(it->path(), name)) parents.emplace(process, *parent);
  }
  std::vector<pid_t> found;
  for (const auto& [process, parent] : parents)
    if (!parents.contains(parent)) found.push_back(process);
  return found;
}

}  // namespace cc::agent
