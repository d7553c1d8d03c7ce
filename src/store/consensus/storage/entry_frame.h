// The format of commands and lists of members in the log. An entry has a multiple of eight bytes, so its content is
// stored after its length.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

// The largest command that fits.
inline constexpr std::size_t kLargestCommand = 128u << 20;

enum class Frame : std::uint32_t {
  command = 1,  // a command for the state machine
  members = 2,  // Members::encode(); voters and learners stay the same
  change = 3,   // the data of a CC_MEMBERS entry, whose context is Members::encode()
};

// An entry without a term. requires: the size of `content` fits into 32 bits
Entry entry_of(std::string_view content, Frame frame = Frame::command);

std::optional<Frame> frame_of(std::string_view entry);  // nullopt: it has none that this version knows
// The content of the frame; corruption when there is none.
Result<std::string_view> unframe(std::string_view entry);

}  // namespace cc::consensus
