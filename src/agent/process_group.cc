#include "agent/process_group.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include "base/system/exec_arguments.h"

namespace cc::agent {
namespace {

// Returns when this process is continued; immediately if no shell could continue it. `pid`: as for kill().
void suspend(pid_t pid) {
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTSTP);
  ::kill(pid, SIGTSTP);
  ::pthread_sigmask(SIG_UNBLOCK, &stop, nullptr);
  ::pthread_sigmask(SIG_BLOCK, &stop, nullptr);
}

}  // namespace

ProcessGroup::ProcessGroup() : terminal_fd_(::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NONBLOCK)) {
  // A process stays in its group until it is reaped, and the first process of a container may never do that.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

ProcessGroup::~ProcessGroup() {
  transfer_terminal(leader_, ::getpgrp());
  if (terminal_fd_ >= 0) ::close(terminal_fd_);
}

std::expected<void, int> ProcessGroup::start(std::vector<std::string> command, std::vector<std::string> environment,
                                             const sigset_t& signal_mask) {
  transfer_terminal(leader_, ::getpgrp());
  const auto arguments = make_argv(command), variables = make_argv(environment);
  int error_pipe[2];  // receives the error of exec, or is closed by it
  if (::pipe2(error_pipe, O_CLOEXEC) != 0) return std::unexpected(errno);
  const pid_t child = ::fork();
  if (child == 0) {
    ::setpgid(0, 0);
    // SIGKILL cannot be forwarded, and one for the group of this process does not reach the program. posix_spawn()
    // cannot set this.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::sigprocmask(SIG_SETMASK, &signal_mask, nullptr);
    ::execvpe(arguments.front(), arguments.data(), variables.data());
    const int error = errno;
    ::_exit(::write(error_pipe[1], &error, sizeof error) < 0 ? 2 : 1);
  }
  int error = child < 0 ? errno : 0;
  ::close(error_pipe[1]);
  while (::read(error_pipe[0], &error, sizeof error) < 0 && errno == EINTR) {
  }
  ::close(error_pipe[0]);
  if (error != 0) return std::unexpected(error);
  leader_ = child;
  exit_status_.reset();
  return {};
}

void ProcessGroup::signal_leader(int signal) const {
  if (leader_ != 0 && !exit_status_) ::kill(leader_, signal);
}

void ProcessGroup::signal_all(int signal) const {
  if (leader_ == 0) return;
  ::kill(-leader_, signal);
  if (!exit_status_ && ::getpgid(leader_) != leader_) ::kill(leader_, signal);  // it has joined another group
}

bool ProcessGroup::is_empty() const {
  return leader_ == 0 || (exit_status_ && ::kill(-leader_, 0) != 0);
}

bool ProcessGroup::owns_terminal() const {
  return terminal_fd_ >= 0 && leader_ != 0 && ::tcgetpgrp(terminal_fd_) == leader_;
}

void ProcessGroup::reap() {
  int status = 0;
  for (pid_t process = 0; (process = ::waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
    if (process != leader_) continue;
    if (WIFSTOPPED(status)) {
      handle_stop_signal(WSTOPSIG(status));
    } else {
      exit_status_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    }
  }
}

void ProcessGroup::handle_stop_signal(int signal) const {
  if (terminal_fd_ < 0) return;
  if (signal == SIGTTIN || signal == SIGTTOU) {
    if (transfer_terminal(::getpgrp(), leader_)) return signal_all(SIGCONT);
    return suspend(0);  // a background job: the SIGCONT of `fg` is forwarded, and the program tries again
  }
  // Some programs handle Ctrl-Z, and then send SIGSTOP to themselves.
  const bool had_terminal = transfer_terminal(leader_, ::getpgrp());
  if (!had_terminal && signal != SIGTSTP) return;
  suspend(had_terminal ? 0 : ::getpid());
  signal_all(SIGCONT);
}

bool ProcessGroup::transfer_terminal(pid_t from, pid_t to) const {
  return terminal_fd_ >= 0 && from != 0 && ::tcgetpgrp(terminal_fd_) == from && ::tcsetpgrp(terminal_fd_, to) == 0;
}

}  // namespace cc::agent
