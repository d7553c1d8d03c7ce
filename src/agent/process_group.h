// A program and the processes that it starts, in a process group of their own.
//
// A terminal belongs to one process group. It stays with the group of this process until the program reads from it or
// changes its settings. So a pager in the same pipeline, and a script that started this process, keep it otherwise.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <expected>
#include <optional>
#include <string>
#include <vector>

namespace cc::agent {

// All threads must block SIGTSTP and SIGTTOU.
class ProcessGroup {
 public:
  ProcessGroup();  // makes this process the parent of orphaned descendants
  ~ProcessGroup();
  ProcessGroup(const ProcessGroup&) = delete;
  ProcessGroup& operator=(const ProcessGroup&) = delete;

  // Starts the program with `signal_mask`, or fails with an errno. The program is killed if the calling thread exits.
  // Unless is_empty(), the previous group is abandoned.
  std::expected<void, int> start(std::vector<std::string> command, std::vector<std::string> environment,
                                 const sigset_t& signal_mask);

  void signal_leader(int signal) const;  // Does nothing once the program has exited.
  void signal_all(int signal) const;
  // Call it after SIGCHLD. If the terminal has suspended the program, this process is suspended with it.
  void reap();

  pid_t id() const { return leader_; }
  // Returns the program's exit status, or 128 + N if signal N killed it.
  std::optional<int> exit_status() const { return exit_status_; }
  bool is_empty() const;
  // Returns whether the group owns the terminal, so that keys such as Ctrl-C reach only the program. Remains true after
  // the program exits.
  bool owns_terminal() const;

 private:
  void handle_stop_signal(int signal) const;
  bool transfer_terminal(pid_t from, pid_t to) const;

  const int terminal_fd_;  // -1 without a controlling terminal
  pid_t leader_ = 0;
  std::optional<int> exit_status_;
};

}  // namespace cc::agent
