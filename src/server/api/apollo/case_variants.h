// Case-insensitive name lookup, which matches Apollo's behavior on MySQL.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "store/view/config_view.h"

namespace cc::api::apollo {

// Returns up to 8 case variants of `text` that follow `address_prefix` in the address of a config or tombstone, ordered
// by address. Only ASCII letters are folded. Usually takes one to three searches, however many configs share the
// prefix.
std::vector<std::string> find_case_variants(const view::ConfigView& view, std::string_view address_prefix,
                                            std::string_view text);

}  // namespace cc::api::apollo
