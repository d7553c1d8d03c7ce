// Lists the keys of YAML in block style, line by line. About 50 times as fast as a parser: searches read thousands of
// configs.
#pragma once

#include <string_view>

#include "documents/keys/key_positions.h"

namespace cc {

// Like for_each_key(). Returns false, before any call of `visit`, for YAML that needs a parser: flow mappings, quoted
// strings of several lines, keys with escapes, and similar. requires: `content` passes validate_syntax() and has no
// byte order mark.
bool try_for_each_block_yaml_key(std::string_view content, const std::function<void(const KeyPosition&)>& visit);

}  // namespace cc
