// Raw HTTP/2 frames, for tests that send what no client library would.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "net/grpc/http2_session.h"

namespace cc::grpc {

enum class FrameType : std::uint8_t {
  data,
  headers,
  priority,
  rst_stream,
  settings,
  push_promise,
  ping,
  goaway,
  window_update,
  continuation
};
inline constexpr std::uint8_t kFlagEndStream = 0x1, kFlagAck = 0x1, kFlagEndHeaders = 0x4, kFlagPadded = 0x8,
                              kFlagPriority = 0x20;

inline std::string encode_frame(FrameType type, std::uint8_t flags, std::uint32_t stream_id,
                                std::string_view payload = "") {
  const auto big_endian = [](std::size_t n) {
    return std::string{static_cast<char>(n >> 24u), static_cast<char>(n >> 16u), static_cast<char>(n >> 8u),
                       static_cast<char>(n)};
  };
  return big_endian(payload.size()).substr(1) + static_cast<char>(type) + static_cast<char>(flags) +
         big_endian(stream_id) + std::string(payload);
}

inline const std::string kClientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + encode_frame(FrameType::settings, 0, 0);

// Encodes without compression. Names and values must be shorter than 127 bytes.
inline std::string encode_header_block(const Headers& headers) {
  std::string block;
  for (const auto& [name, value] : headers)
    block.append({'\0', static_cast<char>(name.size())})
        .append(name)
        .append(1, static_cast<char>(value.size()))
        .append(value);
  return block;
}

inline std::uint32_t read_uint32_be(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char byte : bytes.substr(0, 4))
    number = number << 8u | static_cast<unsigned char>(byte);
  return number;
}

struct Frame {
  static constexpr std::size_t kHeaderSize = 9;
  FrameType type;
  std::string payload;
};

// Ignores an incomplete frame at the end.
inline std::vector<Frame> parse_frames(std::string_view bytes) {
  std::vector<Frame> frames;
  for (;;) {
    const std::size_t length = read_uint32_be(bytes) >> 8u;
    if (bytes.size() < Frame::kHeaderSize + length) return frames;
    frames.push_back({static_cast<FrameType>(bytes[3]), std::string(bytes.substr(Frame::kHeaderSize, length))});
    bytes.remove_prefix(Frame::kHeaderSize + length);
  }
}

}  // namespace cc::grpc
