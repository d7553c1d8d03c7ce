#include "store/state/commands/leader_time.h"

#include <chrono>
#include <cstdint>

#include <google/protobuf/io/coded_stream.h>

#include "store/proto/command.pb.h"

namespace cc::state {
namespace {

constexpr std::chrono::seconds kMaxClockSkew{1};

// Fields are written in the order of their numbers: the request id, then the time.
std::optional<Timestamp> peek_command_time(std::string_view command) {
  constexpr std::uint32_t kRequestIdTag = 0x0a, kTimeTag = 0x10;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(command.data()),
                                               static_cast<int>(command.size()));
  int size = 0;
  if (input.ExpectTag(kRequestIdTag) && !(input.ReadVarintSizeAsInt(&size) && input.Skip(size))) return std::nullopt;
  std::uint64_t time = 0;
  if (!input.ExpectTag(kTimeTag) || !input.ReadVarint64(&time)) return std::nullopt;
  return Timestamp(std::chrono::milliseconds(static_cast<std::int64_t>(time)));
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
