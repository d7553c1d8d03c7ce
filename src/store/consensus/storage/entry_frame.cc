#include "store/consensus/storage/entry_frame.h"

#include <cstdint>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/little_endian.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kFrameHeaderBytes = 8;  // The length and the FrameType.

}  // namespace

Entry make_framed_entry(std::string_view content, FrameType type) {
  CHECK(std::in_range<std::uint32_t>(content.size()), content.size());
  const std::size_t length = (kFrameHeaderBytes + content.size() + 7) / 8 * 8;
  const std::shared_ptr<char[]> base = std::make_shared_for_overwrite<char[]>(length);
  put_little_endian(base.get(), static_cast<std::uint32_t>(content.size()));
  put_little_endian(base.get() + 4, static_cast<std::uint32_t>(type));
  std::memcpy(base.get() + kFrameHeaderBytes, content.data(), content.size());
  std::memset(base.get() + kFrameHeaderBytes + content.size(), 0, length - kFrameHeaderBytes - content.size());
  return {.term = 0, .kind = EntryKind::command, .bytes = {base.get(), length}, .bytes_owner = base};
}

std::optional<FrameType> parse_frame_type(std::string_view entry_bytes) {
  if (entry_bytes.size() < kFrameHeaderBytes) return std::nullopt;
  const auto type = static_cast<FrameType>(get_little_endian<std::uint32_t>(entry_bytes.substr(4)));
  if (type < FrameType::command || type > FrameType::conf_change) return std::nullopt;
  return type;
}

Result<std::string_view> parse_frame_payload(std::string_view entry_bytes) {
  if (!parse_frame_type(entry_bytes)) {
    return fail(errors::LogEntryFormatUnknown{});
  }
  const std::size_t length = get_little_endian<std::uint32_t>(entry_bytes);
  if (length > entry_bytes.size() - kFrameHeaderBytes) {
    return fail(errors::LogEntrySizeWrong{.expected = length, .found = entry_bytes.size() - kFrameHeaderBytes});
  }
  return entry_bytes.substr(kFrameHeaderBytes, length);
}

}  // namespace cc::consensus
