#include "cli/terminal.h"

#include <fcntl.h>
#include <poll.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include <fmt/format.h>
#include <termios.h>

#include "base/error_json.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "base/system/thread_name.h"
#include "base/text/table.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

constexpr std::string_view kBrokenPipeDetails = R"({"reader_gone":true})";
constexpr std::chrono::seconds kProgressLineInterval{5};

// The controlling terminal of the process, for any standard streams. Does not echo while `hide_input` is set.
class ControllingTerminal {
 public:
  ControllingTerminal() : fd_(::open("/dev/tty", O_RDWR | O_CLOEXEC)) {}
  ~ControllingTerminal() {
    if (echo_disabled_) {
      ::tcsetattr(fd_, TCSADRAIN, &saved_attributes_);
      print("\n");
    }
    if (fd_ >= 0) ::close(fd_);
  }
  ControllingTerminal(const ControllingTerminal&) = delete;
  ControllingTerminal& operator=(const ControllingTerminal&) = delete;

  bool is_open() const { return fd_ >= 0; }
  void print(std::string_view text) const {
    while (!text.empty()) {
      const ssize_t written = ::write(fd_, text.data(), text.size());
      if (written <= 0) return;
      text.remove_prefix(static_cast<std::size_t>(written));
    }
  }
  void disable_echo() {
    if (::tcgetattr(fd_, &saved_attributes_) != 0) return;
    termios attributes = saved_attributes_;
    attributes.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    echo_disabled_ = ::tcsetattr(fd_, TCSADRAIN, &attributes) == 0;
  }
  // Returns nullopt at the end of input, or after a signal.
  std::optional<std::string> read_line(const DeferredSignals& signals) const {
    std::string out;
    for (char c = 0;;) {
      std::array<pollfd, 2> fds{pollfd{.fd = fd_, .events = POLLIN, .revents = 0},
                                pollfd{.fd = signals.wakeup_fd(), .events = POLLIN, .revents = 0}};
      if (::poll(fds.data(), fds.size(), -1) < 0 && errno != EINTR) return std::nullopt;
      if (DeferredSignals::pending_signal() != 0) return std::nullopt;
      if (fds[0].revents == 0) continue;
      if (::read(fd_, &c, 1) != 1) return std::nullopt;
      if (c == '\n') return out;
      out.push_back(c);
    }
  }

 private:
  int fd_;
  bool echo_disabled_ = false;
  termios saved_attributes_{};
};

}  // namespace

void ensure_standard_fds_open() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(fd, F_GETFD) >= 0) continue;
    // Opened with the wrong access mode, so that using the stream fails as if it were closed.
    const int null_fd = ::open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    if (null_fd >= 0 && null_fd != fd) ::close(null_fd);
  }
}

std::string getenv_or_empty(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

bool is_stdin_tty() {
  return ::isatty(STDIN_FILENO) == 1;
}

bool is_stdout_tty() {
  return ::isatty(STDOUT_FILENO) == 1;
}

bool is_stderr_tty() {
  return ::isatty(STDERR_FILENO) == 1;
}

bool is_color_enabled() {
  return is_stdout_tty() && getenv_or_empty("NO_COLOR").empty();
}

Result<std::string> prompt_line(std::string_view prompt, bool hide_input) {
  for (;;) {
    bool was_stopped = false;
    {
      // Destroyed after the terminal: a recorded signal takes effect when echo is on again.
      const DeferredSignals signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP});
      ControllingTerminal terminal;
      if (!terminal.is_open()) return fail(Code::unavailable, tr("no terminal to prompt on"));
      if (hide_input) terminal.disable_echo();  // first, because users may type before they see the prompt
      terminal.print(prompt);
      if (auto line = terminal.read_line(signals)) return *std::move(line);
      was_stopped = DeferredSignals::pending_signal() == SIGTSTP;
    }
    if (!was_stopped) return fail(Code::unavailable, tr("nothing was entered"));
  }
}

Result<std::string> read_stdin() {
  std::string out;
  std::array<char, 64 * 1024> chunk;
  for (;;) {
    const ssize_t count = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) {
      return fail(Code::internal, tr("standard input: {}", std::system_category().message(errno)));
    }
    if (count == 0) return out;
    out.append(chunk.data(), static_cast<std::size_t>(count));
  }
}

Result<std::string> read_file_or_stdin(const std::string& path) {
  return path == "-" ? read_stdin() : read_file(path);
}

Result<> write_stdout(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EAGAIN) {  // another process may have made the shared stream non-blocking
      pollfd writable{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
      ::poll(&writable, 1, -1);
      continue;
    }
    if (count < 0) {
      return fail(Code::internal, tr("standard output: {}", std::system_category().message(errno)),
                  errno == EPIPE ? std::string(kBrokenPipeDetails) : "");
    }
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

bool is_broken_pipe(const Error& error) {
  return parse_error_details(error).contains("reader_gone");
}

Result<> write_file_or_stdout(const std::string& path, std::string_view content, bool has_secret) {
  if (path == "-") return write_stdout(content);
  if (!has_secret) return write_output_file(path, content);
  using std::filesystem::perms;
  std::error_code error;
  const std::filesystem::file_status existing = std::filesystem::status(path, error);
  if (std::filesystem::is_regular_file(existing) && (existing.permissions() & perms::others_read) != perms::none) {
    std::filesystem::permissions(path, existing.permissions() & perms::owner_all, error);
    if (error) {
      return fail(Code::unavailable,
                  tr("{} would get a secret, but others can read it, and its mode cannot be changed ({}): write to "
                     "another file",
                     path, translate_term("system", error.message())));
    }
  }
  return write_output_file(path, content, 0600);
}

std::string escape_control_chars_if_tty(std::string content) {
  return is_stdout_tty() ? escape_lines_for_terminal(content) : std::move(content);
}

ProgressBar::ProgressBar(std::string label, std::uint64_t total)
    : label_(std::move(label)),
      total_(total),
      last_drawn_at_(std::chrono::steady_clock::now()),
      is_tty_(is_stderr_tty()) {
  if (is_tty_ && total_ > 0) draw();
}

ProgressBar::~ProgressBar() {
  if (is_tty_ && total_ > 0) fmt::print(stderr, "\r\033[K");
}

void ProgressBar::advance(std::uint64_t count) {
  completed_ = std::min(completed_ + count, total_);
  const auto now = std::chrono::steady_clock::now();
  const bool throttled = is_tty_ ? completed_ < total_ && now - last_drawn_at_ < std::chrono::milliseconds(50)
                                 : now - last_drawn_at_ < kProgressLineInterval;
  if (throttled) return;
  last_drawn_at_ = now;
  draw();
}

void ProgressBar::draw() {
  if (!is_tty_) return fmt::print(stderr, "{} {}/{}\n", label_, completed_, total_);
  constexpr std::uint64_t kWidth = 30;
  const std::uint64_t filled = completed_ * kWidth / total_;
  std::string bar;
  for (std::uint64_t i = 0; i < kWidth; ++i)
    bar += i < filled ? "█" : "░";
  fmt::print(stderr, "\r\033[K{} {} {}/{}", label_, bar, completed_, total_);
}

void CountdownProgressBar::set_remaining(std::uint64_t remaining) {
  if (remaining == 0) return;
  if (!bar_) {
    bar_.emplace(label_, remaining);
    remaining_ = remaining;
  }
  if (remaining < remaining_) bar_->advance(std::exchange(remaining_, remaining) - remaining);
}

WaitIndicator::WaitIndicator(std::string label) : label_(std::move(label)), is_tty_(is_stderr_tty()) {
  thread_ = std::jthread([this](const std::stop_token& stop) {
    set_thread_name("cc-progress");
    const std::chrono::seconds interval = is_tty_ ? std::chrono::seconds(1) : kProgressLineInterval;
    MutexLock lock(mutex_);
    for (std::chrono::seconds elapsed{0};; elapsed += interval) {
      if (is_tty_ || elapsed.count() > 0) draw(elapsed);
      stop_cv_.wait_for(lock, stop, interval, [] { return false; });
      if (stop.stop_requested()) return;
    }
  });
}

WaitIndicator::~WaitIndicator() {
  thread_.request_stop();
  thread_.join();
  if (is_tty_) fmt::print(stderr, "\r\033[K");
}

void WaitIndicator::draw(std::chrono::seconds elapsed) const {
  fmt::print(stderr, "{}{} … {} s{}", is_tty_ ? "\r\033[K" : "", label_, elapsed.count(), is_tty_ ? "" : "\n");
}

}  // namespace cc::cli
