// Conversion of freeze times from and to commands and the state.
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
// A serialized log::Freezes, as stored in the table `environment`.
std::vector<FreezeWindow> decode_freezes(std::string_view bytes);
std::string encode_freezes(const std::vector<FreezeWindow>& freezes);

}  // namespace cc::state
