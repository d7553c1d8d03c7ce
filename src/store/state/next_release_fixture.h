// A simulated next release, for unit tests and for the program in tests/next_release.
#pragma once

#include <cstdint>
#include <stdexcept>

#include <fmt/format.h>

#include "store/proto/command.pb.h"

namespace cc::state {

// No real release will reach this number, so all of them reject the data of such a test.
inline constexpr std::uint32_t kUpgradeTestCommandVersion = 1'000'000;

// A BeforeWrite that makes a command with the request ID "fail-write-N" throw at its Nth write.
inline void fail_requested_write(const log::Command& command, std::uint64_t number) {
  if (command.request_id() == fmt::format("fail-write-{}", number)) throw std::logic_error("injected failure");
}

}  // namespace cc::state
