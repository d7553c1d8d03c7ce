// For code that reads or writes the messages of proto/peer.proto.
#pragma once

#include <optional>
#include <string_view>

#include "base/error.h"
#include "store/proto/peer.pb.h"

namespace cc::consensus {

// nullopt if the bytes are not such a message. The caller limits their size: the result can be many times as large.
template <class Message>
std::optional<Message> parse_proto(std::string_view bytes) {
  std::optional<Message> message(std::in_place);
  if (!message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) message.reset();
  return message;
}

// Both leave out Error::details.
peer::Error to_proto(const Error& error);
Error from_proto(const peer::Error& error);

}  // namespace cc::consensus
