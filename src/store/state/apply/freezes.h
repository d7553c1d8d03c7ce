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

Freeze freeze_of(const log::Freeze& stored);
void put(const Freeze& freeze, log::Freeze& into);
// A serialized log::Freezes, as stored in the table `environment`.
std::vector<Freeze> read_freezes(std::string_view bytes);
std::string write_freezes(const std::vector<Freeze>& freezes);

}  // namespace cc::state
