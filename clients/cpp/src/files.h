#pragma once

#include <optional>
#include <string>

namespace config_center::detail {

// Returns nothing, and sets errno, if the file cannot be read.
std::optional<std::string> read_file(const std::string& path);

// Returns nothing unless the path is a regular file of this user: in a shared directory, others can create files.
std::optional<std::string> read_private_file(const std::string& path);

// Replaces the file atomically, with mode 0600. Creates missing directories with mode 0700. Throws std::system_error.
void write_private_file(const std::string& path, const std::string& content);

}  // namespace config_center::detail
