#include "net/grpc/frame.h"

namespace cc::grpc {
namespace {

std::uint32_t byte_at(std::string_view bytes, std::size_t at) {
  return static_cast<unsigned char>(bytes[at]);
}

}  // namespace

std::uint16_t number16(std::string_view bytes) {
  return static_cast<std::uint16_t>(byte_at(bytes, 0) << 8u | byte_at(bytes, 1));
}

std::uint32_t number32(std::string_view bytes) {
  return byte_at(bytes, 0) << 24u | byte_at(bytes, 1) << 16u | byte_at(bytes, 2) << 8u | byte_at(bytes, 3);
}

FrameHeader parse_frame_header(std::string_view bytes) {
  return {.length = number32(bytes) >> 8u,
          .type = static_cast<FrameType>(bytes[3]),
          .flags = static_cast<std::uint8_t>(bytes[4]),
          .stream = number32(bytes.substr(5)) & 0x7fffffffu};
}

void append_number16(std::string& out, std::uint16_t number) {
  out += {static_cast<char>(number >> 8u), static_cast<char>(number)};
}

void append_number32(std::string& out, std::uint32_t number) {
  append_number16(out, static_cast<std::uint16_t>(number >> 16u));
  append_number16(out, static_cast<std::uint16_t>(number));
}

void append_frame_header(std::string& out, const FrameHeader& header) {
  append_number32(out, header.length << 8u | static_cast<std::uint32_t>(header.type));
  out += static_cast<char>(header.flags);
  append_number32(out, header.stream);
}

}  // namespace cc::grpc
