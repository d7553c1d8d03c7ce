// The programs that a playground needs, and their Debian packages.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace cc::playground {

struct ExternalProgram {
  std::string name;     // "haproxy"
  std::string package;  // "haproxy"; as apt-get knows it
  bool is_optional = false;
};

struct ProgramInventory {
  std::map<std::string, std::string> paths_by_name;  // paths of the installed programs, by name
  std::vector<ExternalProgram> missing;

  bool contains(const std::string& name) const { return paths_by_name.contains(name); }
  const std::string& path(const std::string& name) const { return paths_by_name.at(name); }
  std::vector<ExternalProgram> missing_programs(bool is_optional) const;
};

// Finds all programs for a full playground, in $PATH and in Debian's directories for administration programs and
// PostgreSQL versions.
ProgramInventory find_programs();

// Returns an error with the missing programs, their packages and what to do.
Result<> check_programs_installed(const ProgramInventory& programs);

// Installs the packages of missing programs, as root or with sudo; optional ones only if APT knows their package.
// Blocks for minutes.
Result<> install_missing_programs(const ProgramInventory& programs);

}  // namespace cc::playground
