#include "client/agent/named_processes.h"

#include <system_error>
#include <unistd.h>

#include <map>
#include <optional>
#include <string>

#include "base/system/file.h"
#include "base/text/text.h"

namespace cc::agent {
namespace {

// The parent of the process with this folder in /proc, if it is running and has this name.
std::optional<pid_t> parent_if_named(const Path& folder, std::string_view name) {
  // "ID (NAME) STATE PARENT ...". NAME can contain any character, and is cut after 15 bytes.
  const std::string status = read_file(folder / "stat").value_or("");
  const std::size_t open = status.find('('), close = status.rfind(") ");
  if (open == std::string::npos || close == std::string::npos) return std::nullopt;
  const std::vector<std::string_view> fields = split(std::string_view(status).substr(close + 2), ' ');
  if (fields.size() < 2 || fields[0] == "Z") return std::nullopt;
  if (status.substr(open + 1, close - open - 1) != name) {
    const std::string words = read_file(folder / "cmdline").value_or("");
    if (Path(words.substr(0, words.find('\0'))).filename().string() != name) return std::nullopt;
  }
  return static_cast<pid_t>(parse_uint(fields[1], "parent").value_or(0));
}

}  // namespace

std::vector<pid_t> main_processes_named(std::string_view name) {
  std::map<pid_t, pid_t> parents;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end; at.increment(error)) {
    const auto process = static_cast<pid_t>(parse_uint(at->path().filename().string(), "process").value_or(0));
    if (process == 0 || process == ::getpid()) continue;
    if (const auto parent = parent_if_named(at->path(), name)) parents.emplace(process, *parent);
  }
  std::vector<pid_t> found;
  for (const auto& [process, parent] : parents)
    if (!parents.contains(parent)) found.push_back(process);
  return found;
}

}  // namespace cc::agent
