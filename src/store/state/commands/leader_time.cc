#include "store/state/commands/leader_time.h"

#include <chrono>
#include <cstdint>

#include "store/proto/command.pb.h"

namespace cc::state {
namespace {

constexpr std::chrono::seconds kMaxClockSkew{1};

// Consumes a protobuf varint from the front of `bytes`.
std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= static_cast<std::uint64_t>(byte & 0x7fu) << shift;
    if (byte < 0x80) return number;
  }
  return std::nullopt;
}

// Fields are written in the order of their numbers: the request id, then the time.
std::optional<Timestamp> peek_command_time(std::string_view command) {
  constexpr char kRequestId = 0x0a, kTime = 0x10;
  if (command.starts_with(kRequestId)) {
    command.remove_prefix(1);
    const auto size = take_varint(command);
    if (!size || *size > command.size()) return std::nullopt;
    command.remove_prefix(*size);
  }
  if (!command.starts_with(kTime)) return std::nullopt;
  command.remove_prefix(1);
  const auto time = take_varint(command);
  if (!time) return std::nullopt;
  return Timestamp(std::chrono::milliseconds(static_cast<std::int64_t>(*time)));
}

}  // namespace

std::optional<std::string> restamp_command_if_skewed(std::string_view encoded_command, Timestamp now) {
  const auto time = peek_command_time(encoded_command);
  if (!time || (*time >= now - kMaxClockSkew && *time <= now + kMaxClockSkew)) return std::nullopt;
  // Appending is enough: if a scalar field occurs twice, protobuf uses the last value.
  log::Command correction;
  correction.set_time_ms(now.time_since_epoch().count());
  return std::string(encoded_command) + correction.SerializeAsString();
}

}  // namespace cc::state
