// The framing of commands and member lists in log entries. Entries are padded to a multiple of eight bytes, so the
// frame records the payload's length:
//
//   length (4 bytes)  FrameType (4 bytes)  payload  zero padding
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

inline constexpr std::size_t kMaxCommandBytes = 128u << 20;

enum class FrameType : std::uint32_t {
  command = 1,          // a command for the state machine
  member_metadata = 2,  // MemberList::encode(), for a change that leaves voters and learners as they are
  conf_change = 3,      // the data of a CC_MEMBERS entry, whose context is MemberList::encode()
};

// Returns an entry with term 0 that owns a framed copy of `content`, whose size must fit in 32 bits.
Entry make_framed_entry(std::string_view content, FrameType type = FrameType::command);

std::optional<FrameType> parse_frame_type(std::string_view entry_bytes);  // nullopt if it is missing or unknown.
// Returns a view into `entry_bytes`. Fails with `corruption` if the frame is invalid.
Result<std::string_view> parse_frame_payload(std::string_view entry_bytes);

}  // namespace cc::consensus
