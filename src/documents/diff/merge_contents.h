// Three-way merge of a config: by key where the format has keys, and otherwise by line.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "model/types.h"

namespace cc {

struct MergeConflict {
  // The keys that both sides have changed in different ways, sorted. Empty if the conflict is between lines.
  std::vector<std::string> keys{};
  std::size_t line = 0;  // Without keys, the first line of the base that both sides have changed, if there is one.
};

// What to do with a key that both sides have changed in different ways.
enum class ContestedKeys : unsigned char { conflict, take_ours };

// Returns `base` with the edits of both sides, including those of comments and layout. A key has the value of the side
// that has changed it. A list counts as one key, unless the sides have changed different items of it. `base` is empty
// if both sides have created the config. If a side has changed the line endings or the byte order mark, as editors do,
// the whole result gets those.
//
// A result passes validate_syntax(). If `deadline` passes, it may report a conflict where there is none.
// REQUIRES: `theirs` and `ours` pass validate_syntax().
std::expected<std::string, MergeConflict> merge_contents(ConfigFormat format, std::string_view base,
                                                         std::string_view theirs, std::string_view ours,
                                                         ContestedKeys contested = ContestedKeys::conflict,
                                                         const Deadline& deadline = {});

}  // namespace cc
