// Standard input and output, files from the command line, and terminal output: prompts, colors, progress.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"

namespace cc::cli {

// Must be called first. Otherwise the next opened file or connection could replace a closed standard stream.
void ensure_standard_fds_open();

std::string getenv_or_empty(const char* name);

bool is_stdin_tty();
bool is_stdout_tty();
bool is_stderr_tty();
bool is_color_enabled();  // standard output is a terminal, and NO_COLOR is not set

// Reads a line from the terminal, without echo if it is a secret. Echo is restored even if a signal ends the process.
// Returns unavailable if there is no terminal.
Result<std::string> prompt_line(std::string_view prompt, bool hide_input);

// Reads all of standard input.
Result<std::string> read_stdin();
// Reads a file, or standard input for "-".
Result<std::string> read_file_or_stdin(const std::string& path);

Result<> write_stdout(std::string_view bytes);
// Whether the reader has closed standard output. Then the command fails without a message.
bool is_broken_pipe(const Error& error);
// Writes a file (write_output_file), or to standard output for "-". A file that gets a secret is readable only by its
// owner, unless it exists and is already closed to others: then its group may have been chosen on purpose.
Result<> write_file_or_stdout(const std::string& path, std::string_view content, bool has_secret);

// Prepares content for output. On a terminal, control characters are shown instead of sent.
std::string escape_control_chars_if_tty(std::string content);

// Shows progress on standard error: a bar on a terminal, which disappears at the end. Otherwise a line at intervals if
// the operation takes long.
class ProgressBar {
 public:
  ProgressBar(std::string label, std::uint64_t total);
  ~ProgressBar();
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;
  void advance(std::uint64_t count = 1);

 private:
  void draw();
  std::string label_;
  std::uint64_t total_, completed_ = 0;
  std::chrono::steady_clock::time_point last_drawn_at_;
  bool is_tty_;
};

// Shows the progress of work whose parts each report how much remains. Shows nothing if there is only one part.
class CountdownProgressBar {
 public:
  explicit CountdownProgressBar(std::string label) : label_(std::move(label)) {}
  void set_remaining(std::uint64_t remaining);

 private:
  std::string label_;
  std::optional<ProgressBar> bar_;
  std::uint64_t remaining_ = 0;
};

// Shows that a server is working, and for how long. Like ProgressBar, but for operations without steps.
class WaitIndicator {
 public:
  explicit WaitIndicator(std::string label);
  ~WaitIndicator();
  WaitIndicator(const WaitIndicator&) = delete;
  WaitIndicator& operator=(const WaitIndicator&) = delete;

 private:
  void draw(std::chrono::seconds elapsed) const;
  const std::string label_;
  const bool is_tty_;  // on a terminal: a single line, which is removed at the end
  Mutex mutex_;        // only for waits on stop_cv_
  StoppableCondVar stop_cv_;
  std::jthread thread_;
};

}  // namespace cc::cli
