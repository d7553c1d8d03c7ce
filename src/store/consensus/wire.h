// For code that reads or writes the messages of proto/peer.proto.
#pragma once

#include <optional>
#include <string_view>

#include "base/error.h"
#include "store/proto/peer.pb.h"

namespace cc::consensus {

// Returns nullopt if `bytes` is not a valid Message. The caller must limit the input's size, because the parsed result
// can be many times larger.
template <class Message>
std::optional<Message> parse_proto(std::string_view bytes) {
  std::optional<Message> message(std::in_place);
  if (!message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) message.reset();
  return message;
}

// Both omit Error::details_json.
peer::Error to_proto(const Error& error);
Error from_proto(const peer::Error& error);

}  // namespace cc::consensus
