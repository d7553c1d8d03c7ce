#include "base/system/process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include <spawn.h>

#include "base/system/errors.h"
#include "base/system/exec_arguments.h"

namespace cc {
namespace {

constexpr std::chrono::milliseconds kCancelPollInterval{200};
constexpr std::chrono::milliseconds kExitPollInterval{2};  // A program usually exits right after closing its output.

class PipeEnd {
 public:
  PipeEnd() = default;
  explicit PipeEnd(int fd) : fd_(fd) {}
  PipeEnd(PipeEnd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  PipeEnd& operator=(PipeEnd&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~PipeEnd() { close(); }
  void close() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }
  int fd() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }

 private:
  int fd_ = -1;
};

struct Pipe {
  PipeEnd read, write;
  static Result<Pipe> create() {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0)
      return fail(errors::PipeCreateFailed{.cause = std::system_category().message(errno)});
    return Pipe{.read = PipeEnd(ends[0]), .write = PipeEnd(ends[1])};
  }
  // A socket pair, because writing to a closed pipe would raise SIGPIPE.
  static Result<Pipe> create_socket_pair() {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      return fail(errors::PipeCreateFailed{.cause = std::system_category().message(errno)});
    return Pipe{.read = PipeEnd(ends[0]), .write = PipeEnd(ends[1])};
  }
};

void set_nonblocking(const PipeEnd& end) {
  ::fcntl(end.fd(), F_SETFL, ::fcntl(end.fd(), F_GETFL) | O_NONBLOCK);
}

// Reads the available data; closes the end at end of file.
void read_available(PipeEnd& from, std::string& out) {
  std::array<char, 65536> buffer;
  for (;;) {
    const ssize_t count = ::read(from.fd(), buffer.data(), buffer.size());
    if (count > 0) {
      out.append(buffer.data(), static_cast<std::size_t>(count));
    } else if (count < 0 && errno == EINTR) {
      continue;
    } else {
      if (count == 0 || errno != EAGAIN) from.close();
      return;
    }
  }
}

// Writes as much as possible. Closes the end when everything is sent or the reader has closed it.
void write_available(PipeEnd& to, std::string_view& input) {
  while (!input.empty()) {
    const ssize_t count = ::send(to.fd(), input.data(), input.size(), MSG_NOSIGNAL);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EAGAIN) return;
    if (count < 0) break;
    input.remove_prefix(static_cast<std::size_t>(count));
  }
  to.close();
}

Result<pid_t> spawn_process(const std::vector<std::string>& arguments, const EnvironmentVariables& variables,
                            const Pipe& in, const Pipe& out, const Pipe& err) {
  std::vector<std::string> argv_storage = arguments;
  const std::vector<char*> pointers = make_argv(argv_storage);
  std::vector<std::string> environment = build_environ(variables);
  const std::vector<char*> environment_pointers = make_argv(environment);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, in.read.fd(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, out.write.fd(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, err.write.fd(), STDERR_FILENO);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  // Starts the program in its own process group, so that all its processes can be killed, and with default signal
  // handling.
  sigset_t none, defaults;
  sigemptyset(&none);
  sigemptyset(&defaults);
  sigaddset(&defaults, SIGPIPE);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &defaults);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  pid_t child = 0;
  const int error =
      ::posix_spawnp(&child, pointers.front(), &actions, &attributes, pointers.data(), environment_pointers.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) {
    return fail(
        error == ENOENT ? Code::not_found : Code::internal,
        errors::ProcessStartFailed{.program = arguments.front(), .cause = std::system_category().message(error)});
  }
  return child;
}

// Does not reap the child, so its process id cannot be reused before wait_for_exit().
bool is_child_running(pid_t child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid == 0;
}

int wait_for_exit(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace

Result<ProcessResult> run_process(const std::vector<std::string>& arguments, std::string_view stdin_text,
                                  const Deadline& deadline, const EnvironmentVariables& variables) {
  TRY(Pipe in, Pipe::create_socket_pair());
  TRY(Pipe out, Pipe::create());
  TRY(Pipe err, Pipe::create());
  TRY(const pid_t child, spawn_process(arguments, variables, in, out, err));
  in.read.close();
  out.write.close();
  err.write.close();
  set_nonblocking(in.write);
  set_nonblocking(out.read);
  set_nonblocking(err.read);
  ProcessResult result;
  write_available(in.write, stdin_text);
  const auto is_output_open = [&] { return out.read.is_open() || err.read.is_open(); };
  while (is_output_open() || is_child_running(child)) {
    if (deadline.is_expired()) {
      ::kill(-child, SIGKILL);
      wait_for_exit(child);
      return fail(errors::ProcessTimedOut{.program = arguments.front()});
    }
    // poll() ignores entries with fd -1, which are closed.
    std::array<pollfd, 3> ends{{{.fd = out.read.fd(), .events = POLLIN, .revents = 0},
                                {.fd = err.read.fd(), .events = POLLIN, .revents = 0},
                                {.fd = in.write.fd(), .events = POLLOUT, .revents = 0}}};
    const auto interval = is_output_open() ? kCancelPollInterval : kExitPollInterval;
    ::poll(ends.data(), ends.size(), static_cast<int>(std::min(interval, deadline.remaining()).count()));
    if (ends[0].revents != 0) read_available(out.read, result.stdout_text);
    if (ends[1].revents != 0) read_available(err.read, result.stderr_text);
    if (ends[2].revents != 0) write_available(in.write, stdin_text);
  }
  result.exit_code = wait_for_exit(child);
  return result;
}

}  // namespace cc
