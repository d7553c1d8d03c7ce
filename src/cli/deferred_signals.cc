#include "cli/deferred_signals.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>

namespace cc::cli {
namespace {

// Data for the signal handler.
std::atomic<int> g_pending_signal{0};
std::atomic<int> g_pipe{-1};
std::atomic<pid_t> g_child{0};

void on_signal(int signal, siginfo_t* info, void*) {
  const int saved_errno = errno;
  const bool sent_by_process = info->si_code <= 0;
  if (const pid_t child = g_child; child > 0 && sent_by_process) ::kill(child, signal);
  const int previous = g_pending_signal.exchange(signal);
  const bool is_repeated_reload = previous == SIGHUP && signal == SIGHUP;
  if (previous != 0 && !is_repeated_reload) {
    std::signal(signal, SIG_DFL);
    ::raise(signal);
  }
  const char byte = 0;
  if (::write(g_pipe, &byte, 1) < 0) errno = 0;  // the pipe is full, so it is already readable
  errno = saved_errno;
}

}  // namespace

DeferredSignals::DeferredSignals(std::initializer_list<int> signals) {
  if (::pipe2(pipe_, O_CLOEXEC | O_NONBLOCK) != 0)
    pipe_[0] = pipe_[1] = -1;  // without the pipe, pending_signal() still works
  g_pending_signal = 0;
  g_pipe = pipe_[1];
  struct sigaction handler{};
  handler.sa_sigaction = on_signal;
  handler.sa_flags = SA_SIGINFO;
  ::sigemptyset(&handler.sa_mask);
  for (const int signal : signals) {
    struct sigaction previous{};
    if (::sigaction(signal, nullptr, &previous) != 0 || previous.sa_handler == SIG_IGN) continue;
    if (::sigaction(signal, &handler, nullptr) == 0) previous_actions_.emplace_back(signal, previous);
  }
}

DeferredSignals::~DeferredSignals() {
  for (const auto& [signal, previous] : previous_actions_)
    ::sigaction(signal, &previous, nullptr);
  g_child = 0;
  g_pipe = -1;
  for (const int fd : pipe_)
    if (fd >= 0) ::close(fd);
  if (const int signal = g_pending_signal.exchange(0); signal != 0) ::raise(signal);
}

void DeferredSignals::clear() {
  g_pending_signal = 0;
}

int DeferredSignals::pending_signal() noexcept {
  return g_pending_signal;
}

void DeferredSignals::forward_to(pid_t child) {
  g_child = child;
  if (const int signal = g_pending_signal; child > 0 && signal != 0) ::kill(child, signal);
}

}  // namespace cc::cli
