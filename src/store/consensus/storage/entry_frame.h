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
inline constexpr std::size_t kMaxCommandBytes = 128u << 20;

enum class FrameType : std::uint32_t {
  command = 1,      // a command for the state machine
  membership = 2,   // Members::encode(); voters and learners stay the same
  conf_change = 3,  // the data of a CC_MEMBERS entry, whose context is Members::encode()
};

// An entry without a term. requires: the size of `content` fits into 32 bits
Entry make_framed_entry(std::string_view content, FrameType type = FrameType::command);

std::optional<FrameType> parse_frame_type(std::string_view entry);  // nullopt: it has none that this version knows
// The content of the frame; corruption when there is none.
Result<std::string_view> parse_frame_payload(std::string_view entry);

}  // namespace cc::consensus
