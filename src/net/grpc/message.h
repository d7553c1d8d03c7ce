// gRPC message framing (a flag, four bytes of length, the message) and status codes.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::grpc {

// The status codes of gRPC that this server uses.
enum class StatusCode : std::uint8_t {
  ok = 0,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
  unauthenticated = 16,
};
StatusCode to_grpc_status(Code code);

// Percent-encodes up to 1000 bytes of `text` for the grpc-message trailer.
std::string encode_status_message(std::string_view text);

// Prefixes `message` with a zero "compressed" flag and its big-endian length.
std::string frame_message(std::string_view message);

// Reassembles one length-prefixed message at a time from chunks of input.
class MessageReader {
 public:
  enum class ReadStatus { partial, complete, compressed, too_large, malformed };

  // Advances `data`, at most to the end of the message. Returns too_large if the declared size exceeds `max_bytes`.
  ReadStatus consume(std::string_view& data, std::size_t max_bytes);
  std::string take_message();  // Returns the complete message and resets the reader.
  bool is_complete() const { return prefix_size_ == prefix_.size() && message_.size() == declared_size_; }
  std::string_view buffered_data() const { return message_; }
  std::size_t declared_size() const { return declared_size_; }
  std::size_t memory_usage() const { return message_.capacity(); }

 private:
  std::string message_;
  std::uint32_t declared_size_ = 0;
  std::array<unsigned char, 5> prefix_{};
  std::uint8_t prefix_size_ = 0;
};

}  // namespace cc::grpc
