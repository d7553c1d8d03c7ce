// Frames of HTTP/2 (RFC 9113, sections 4 and 6).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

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
  continuation,
};

inline constexpr std::uint8_t kEndStream = 0x1, kAck = 0x1, kEndHeaders = 0x4, kPadded = 0x8, kWithPriority = 0x20;

enum class Setting : std::uint16_t {
  header_table_size = 1,
  enable_push = 2,
  max_concurrent_streams = 3,
  initial_window_size = 4,
  max_frame_size = 5,
  max_header_list_size = 6,
};

enum class ErrorCode : std::uint32_t {
  no_error,
  protocol_error,
  internal_error,
  flow_control_error,
  settings_timeout,
  stream_closed,
  frame_size_error,
  refused_stream,
  cancel,
  compression_error,
  connect_error,
  enhance_your_calm,
  inadequate_security,
  http_1_1_required,
};

struct FrameHeader {
  static constexpr std::size_t kSize = 9;

  std::uint32_t length = 0;
  FrameType type{};
  std::uint8_t flags = 0;
  std::uint32_t stream = 0;
};

FrameHeader parse_frame_header(std::string_view bytes);  // requires: kSize bytes
std::uint16_t number16(std::string_view bytes);          // big-endian, from the first two bytes
std::uint32_t number32(std::string_view bytes);

void append_number16(std::string& out, std::uint16_t number);
void append_number32(std::string& out, std::uint32_t number);
void append_frame_header(std::string& out, const FrameHeader& header);

}  // namespace cc::grpc
