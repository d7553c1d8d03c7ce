// Arguments and environment for exec and posix_spawn.
#pragma once

#include <unistd.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

// Returns a null-terminated array of pointers into `strings`, valid until `strings` is modified or destroyed.
inline std::vector<char*> make_argv(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& entry : strings)
    pointers.push_back(entry.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Returns this process's environment as "NAME=VALUE" strings, with `overrides` added or replacing existing values.
inline std::vector<std::string> build_environ(const std::map<std::string, std::string>& overrides) {
  std::vector<std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view assignment = *entry;
    if (!overrides.contains(std::string(assignment.substr(0, assignment.find('='))))) out.emplace_back(assignment);
  }
  for (const auto& [name, value] : overrides)
    out.emplace_back(name).append("=").append(value);
  return out;
}

}  // namespace cc
