#include "cli/deferred_signals.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

// Returns how a process that runs `body` ends.
template <class Body>
int run_in_child(Body body) {
  const pid_t child = ::fork();
  if (child == 0) {
    body();
    ::_exit(0);
  }
  int status = 0;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  return status;
}

TEST(DeferredSignals, AreDeliveredAfterTheProtectedSection) {
  int done[2];
  ASSERT_EQ(::pipe(done), 0);
  const int status = run_in_child([&] {
    const DeferredSignals held;
    ::raise(SIGTERM);
    if (DeferredSignals::pending_signal() != SIGTERM) ::_exit(3);
    pollfd readable{.fd = held.wakeup_fd(), .events = POLLIN, .revents = 0};
    if (::poll(&readable, 1, 0) != 1) ::_exit(4);
    if (::write(done[1], "x", 1) != 1) ::_exit(5);
  });
  ASSERT_TRUE(WIFSIGNALED(status)) << WEXITSTATUS(status);
  EXPECT_EQ(WTERMSIG(status), SIGTERM);
  char byte = 0;
  EXPECT_EQ(::read(done[0], &byte, 1), 1);
  ::close(done[0]);
  ::close(done[1]);
}

TEST(DeferredSignals, EndTheProcessImmediatelyTheSecondTime) {
  const int status = run_in_child([] {
    const DeferredSignals held;
    ::raise(SIGINT);
    ::raise(SIGINT);
    ::_exit(3);
  });
  ASSERT_TRUE(WIFSIGNALED(status));
  EXPECT_EQ(WTERMSIG(status), SIGINT);
}

TEST(DeferredSignals, DoNotEndTheProcessIfAReloadIsRequestedTwice) {
  const int status = run_in_child([] {
    DeferredSignals held;
    ::raise(SIGHUP);
    ::raise(SIGHUP);
    if (DeferredSignals::pending_signal() != SIGHUP) ::_exit(3);
    held.clear();
  });
  EXPECT_EQ(status, 0);
}

TEST(DeferredSignals, StayIgnoredIfTheyWereIgnored) {
  const int status = run_in_child([] {
    std::signal(SIGHUP, SIG_IGN);
    const DeferredSignals held;
    ::raise(SIGHUP);
    if (DeferredSignals::pending_signal() != 0) ::_exit(3);
  });
  EXPECT_EQ(status, 0);
}

TEST(DeferredSignals, AreForwardedToAChildAlsoIfReceivedEarlier) {
  const int status = run_in_child([] {
    DeferredSignals held;
    ::kill(::getpid(), SIGTERM);
    const pid_t child = ::fork();
    if (child == 0) {
      std::signal(SIGTERM, SIG_DFL);
      ::pause();
      ::_exit(0);
    }
    held.forward_to(child);
    int wait_status = 0;
    while (::waitpid(child, &wait_status, 0) < 0) {
    }
    held.forward_to(0);
    ::_exit(WIFSIGNALED(wait_status) && WTERMSIG(wait_status) == SIGTERM ? 7 : 8);
  });
  ASSERT_TRUE(WIFEXITED(status));
  EXPECT_EQ(WEXITSTATUS(status), 7);
}

}  // namespace
}  // namespace cc::cli
