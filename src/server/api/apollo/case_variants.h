// Finds names without regard to upper and lower case, as Apollo does on MySQL.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "store/view/config_view.h"

namespace cc::api::apollo {

// The spellings of `text` that follow `prefix` in the key of a config or tombstone; at most 8, in order of key. Only
// ASCII letters have two cases. It usually takes one to three searches, however many configs the directory has.
std::vector<std::string> find_case_variants(const view::ConfigView& view, std::string_view prefix,
                                            std::string_view text);

}  // namespace cc::api::apollo
