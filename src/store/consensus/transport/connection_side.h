// The two sides of a connection between nodes, and the purposes of connections.
#pragma once

#include <cstdint>

namespace cc::consensus {

enum class ConnectionPurpose : std::uint8_t { messages = 1, file_transfer = 2 };
enum class ConnectionSide { dialer, acceptor };

}  // namespace cc::consensus
