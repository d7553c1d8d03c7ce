// gRPC message framing (a flag, four bytes of length, the message) and status codes.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::grpc {

// The status codes of gRPC that this server uses.
enum class Status : std::uint8_t {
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
Status status_of(Code code);

// For the field grpc-message; uses the first 1000 bytes of `text`.
std::string percent_encoded(std::string_view text);

// "\0", the length, the message.
std::string framed(std::string_view message);

// Assembles a message from pieces.
class MessageReader {
 public:
  enum class Progress { partial, whole, compressed, too_large, malformed };

  // Consumes bytes of `data` up to the end of the message. too_large: its announced length exceeds `max`.
  Progress take(std::string_view& data, std::size_t max);
  std::string release();  // returns the complete message and resets the reader
  bool begun() const { return prefix_size_ > 0; }
  bool whole() const { return prefix_size_ == prefix_.size() && message_.size() == announced_; }
  std::string_view received() const { return message_; }
  std::size_t announced() const { return announced_; }
  std::size_t memory() const { return message_.capacity(); }

 private:
  std::string message_;
  std::uint32_t announced_ = 0;
  std::array<unsigned char, 5> prefix_{};
  std::uint8_t prefix_size_ = 0;
};

}  // namespace cc::grpc
