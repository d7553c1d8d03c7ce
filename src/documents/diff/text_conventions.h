// What an editor decides when it saves a text: its byte order mark and its line ends.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cc {

struct UnifiedTexts {
  std::optional<std::string> base;
  std::string source, target;
};

// Gives the texts the same byte order mark and line ends, so that equal lines compare as equal. These are the target's,
// unless the source has changed them since the base. Line ends stay as they are if one of the texts mixes them.
UnifiedTexts unify_text_conventions(std::optional<std::string_view> base, std::string_view source,
                                    std::string_view target);

}  // namespace cc
