// Defers signals that would end the process until cleanup is done.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <initializer_list>
#include <utility>
#include <vector>

namespace cc::cli {

// While it exists, signals are only recorded. A second signal ends the process immediately, except for a second SIGHUP:
// two requests to reload settings may follow each other. When it is destroyed, a recorded signal takes effect. Signals
// that the process ignores (nohup) stay ignored. Only one instance at a time; not thread-safe.
class DeferredSignals {
 public:
  explicit DeferredSignals(std::initializer_list<int> signals = {SIGINT, SIGTERM, SIGHUP});
  ~DeferredSignals();
  DeferredSignals(const DeferredSignals&) = delete;
  DeferredSignals& operator=(const DeferredSignals&) = delete;

  // Returns the recorded signal, or 0. Can be called from any thread, also when no instance exists.
  static int pending_signal() noexcept;
  int wakeup_fd() const { return pipe_[0]; }  // becomes readable when a signal is recorded
  void clear();  // clears the recorded signal, which was meant for an operation that has ended
  // Forwards signals to `child` if they were sent only to this process. Pass 0 to stop forwarding. A terminal sends its
  // signals to both processes.
  void forward_to(pid_t child);

 private:
  int pipe_[2];
  std::vector<std::pair<int, struct sigaction>> previous_actions_;
};

}  // namespace cc::cli
