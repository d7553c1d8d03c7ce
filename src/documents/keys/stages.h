// The usual names of the stages of a deployment. Merges and promotions share them.
#pragma once

#include <string_view>
#include <vector>

namespace cc {

// Returns all spellings of the stage that `word` names, ignoring case, or none. The most usual one is last.
std::vector<std::string_view> list_stage_spellings(std::string_view word);
// Returns the most usual spelling, such as "prod" for "Production", or "" if `word` names no stage.
std::string_view find_stage(std::string_view word);

}  // namespace cc
