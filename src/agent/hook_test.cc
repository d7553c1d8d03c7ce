#include "agent/hook.h"

#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <fstream>

#include <gtest/gtest.h>

namespace cc::agent {
namespace {

// has_signal_target() only probes the process, so no test here sends a signal.
TEST(Hook, RejectsProcessIdsThatWouldWrapAround) {
  const TempDirectory directory = TempDirectory::create().value();
  const Hook hook{.signal = SIGHUP, .pid_file = directory.path() / "pid"};
  std::ofstream(hook.pid_file) << ::getpid() << '\n';
  EXPECT_TRUE(has_signal_target(hook));
  std::ofstream(hook.pid_file) << (std::int64_t{1} << 32) + ::getpid() << '\n';
  EXPECT_FALSE(has_signal_target(hook));
}

}  // namespace
}  // namespace cc::agent
