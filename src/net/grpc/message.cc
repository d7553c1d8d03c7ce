#include "net/grpc/message.h"

#include <algorithm>
#include <utility>

namespace cc::grpc {
namespace {

constexpr std::size_t kPrefixSize = 5;
constexpr std::size_t kMaxStatusMessageBytes = 1000;
// The declared size is allocated only after this many bytes have really arrived.
constexpr std::size_t kPreallocateThreshold = 64u << 10;

}  // namespace

StatusCode to_grpc_status(Code code) {
  switch (code) {
    case Code::invalid_argument:
      return StatusCode::invalid_argument;
    case Code::not_found:
      return StatusCode::not_found;
    case Code::already_exists:
      return StatusCode::already_exists;
    case Code::conflict:
      return StatusCode::aborted;
    case Code::unauthenticated:
      return StatusCode::unauthenticated;
    case Code::permission_denied:
      return StatusCode::permission_denied;
    case Code::unavailable:
      return StatusCode::unavailable;
    case Code::timeout:
      return StatusCode::deadline_exceeded;
    case Code::exhausted:
      return StatusCode::resource_exhausted;
    case Code::corruption:
      return StatusCode::data_loss;
    case Code::internal:
      return StatusCode::internal;
  }
  return StatusCode::internal;
}

std::string encode_status_message(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::size_t end = std::min(text.size(), kMaxStatusMessageBytes);
  while (end > 0 && end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0u) == 0x80)
    --end;  // do not cut within a character
  std::string out;
  for (const char c : text.substr(0, end)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && byte < 0x7f && c != '%') {
      out += c;
    } else {
      out += {'%', kDigits[byte >> 4u], kDigits[byte & 15u]};
    }
  }
  return out;
}

std::string frame_message(std::string_view message) {
  const auto size = static_cast<std::uint32_t>(message.size());
  const std::array<char, kPrefixSize> prefix{0, static_cast<char>(size >> 24u), static_cast<char>(size >> 16u),
                                             static_cast<char>(size >> 8u), static_cast<char>(size)};
  std::string out;
  out.reserve(prefix.size() + message.size());
  return out.append(prefix.data(), prefix.size()).append(message);
}

MessageReader::ReadStatus MessageReader::consume(std::string_view& data, std::size_t max_bytes) {
  while (prefix_size_ < kPrefixSize) {
    if (data.empty()) return ReadStatus::partial;
    prefix_[prefix_size_++] = static_cast<unsigned char>(data.front());
    data.remove_prefix(1);
    if (prefix_size_ < kPrefixSize) continue;
    for (std::size_t i = 1; i < kPrefixSize; ++i)
      declared_size_ = declared_size_ << 8u | prefix_[i];
  }
  if (prefix_[0] == 1) return ReadStatus::compressed;
  if (prefix_[0] != 0) return ReadStatus::malformed;
  if (declared_size_ > max_bytes) return ReadStatus::too_large;
  const std::size_t size = std::min(data.size(), declared_size_ - message_.size());
  if (message_.size() + size > kPreallocateThreshold) message_.reserve(declared_size_);
  message_.append(data.substr(0, size));
  data.remove_prefix(size);
  return is_complete() ? ReadStatus::complete : ReadStatus::partial;
}

std::string MessageReader::take_message() {
  prefix_size_ = 0;
  declared_size_ = 0;
  return std::exchange(message_, {});
}

}  // namespace cc::grpc
