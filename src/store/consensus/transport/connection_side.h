// The two sides of a connection between nodes, and the purposes of connections.
#pragma once

#include <cstdint>

namespace cc::consensus {

enum class Purpose : std::uint8_t { messages = 1, file = 2 };
enum class Side { dialer, acceptor };

}  // namespace cc::consensus
