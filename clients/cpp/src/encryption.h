// The encryption of the copy on disk. docs/reference/client-protocol.md has the format.
#pragma once

#include <optional>
#include <string>

namespace config_center::detail {

// Returns whether the content has the header of an encrypted copy.
bool is_encrypted(const std::string& content);

// Returns the content of an encrypted copy, or nothing if OpenSSL fails.
std::optional<std::string> encrypt(const std::string& body, const std::string& key);

// Returns nothing if the content is damaged, or was encrypted with another key.
std::optional<std::string> decrypt(const std::string& content, const std::string& key);

}  // namespace config_center::detail
