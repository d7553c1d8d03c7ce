#include "store/consensus/storage/entry_frame.h"

#include <cstdint>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/little_endian.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kFrameHeader = 8;  // length, Frame

}  // namespace

Entry entry_of(std::string_view content, Frame frame) {
  CHECK(std::in_range<std::uint32_t>(content.size()), content.size());
  const std::size_t length = (kFrameHeader + content.size() + 7) / 8 * 8;
  const std::shared_ptr<char[]> base = std::make_shared_for_overwrite<char[]>(length);
  put_little_endian(base.get(), static_cast<std::uint32_t>(content.size()));
  put_little_endian(base.get() + 4, static_cast<std::uint32_t>(frame));
  std::memcpy(base.get() + kFrameHeader, content.data(), content.size());
  std::memset(base.get() + kFrameHeader + content.size(), 0, length - kFrameHeader - content.size());
  return {.term = 0, .kind = EntryKind::command, .bytes = {base.get(), length}, .owner = base};
}

std::optional<Frame> frame_of(std::string_view entry) {
  if (entry.size() < kFrameHeader) return std::nullopt;
  const auto frame = static_cast<Frame>(get_little_endian<std::uint32_t>(entry.substr(4)));
  if (frame < Frame::command || frame > Frame::change) return std::nullopt;
  return frame;
}

Result<std::string_view> unframe(std::string_view entry) {
  if (!frame_of(entry)) {
    return fail(errors::LogEntryFormatUnknown{});
  }
  const std::size_t length = get_little_endian<std::uint32_t>(entry);
  if (length > entry.size() - kFrameHeader) {
    return fail(errors::LogEntrySizeWrong{.expected = length, .found = entry.size() - kFrameHeader});
  }
  return entry.substr(kFrameHeader, length);
}

}  // namespace cc::consensus
