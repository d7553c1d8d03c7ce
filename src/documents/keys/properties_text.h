// Writes flat keys as a file for java.util.Properties, in UTF-8.
#pragma once

#include <string>
#include <string_view>

#include "documents/keys/flat_keys.h"

namespace cc {

std::string format_properties(const FlatKeyValues& keys);
// One readable line: it only escapes characters that would be read differently, so `url=http://host` is unchanged.
std::string format_property_line(std::string_view key, std::string_view value);

}  // namespace cc
