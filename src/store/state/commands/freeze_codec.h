// Converts freeze windows to and from their form in commands and in the state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/freeze.h"

namespace cc::log {
class Freeze;
}

namespace cc::state {

FreezeWindow from_proto(const log::Freeze& proto);
void to_proto(const FreezeWindow& freeze, log::Freeze& out);
// The stored form is a serialized log::FreezeList. Invalid bytes decode to an empty list.
std::vector<FreezeWindow> decode_freeze_windows(std::string_view bytes);
std::string encode_freeze_windows(const std::vector<FreezeWindow>& freezes);

}  // namespace cc::state
