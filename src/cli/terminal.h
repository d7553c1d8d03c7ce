// Standard input and output, files from the command line, and terminal output: questions, colours, progress.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "base/result.h"

namespace cc::cli {

// Must be called first. Otherwise the next opened file or connection could replace a closed standard stream.
void hold_standard_streams();

bool input_is_terminal();
bool output_is_terminal();
bool errors_are_terminal();
bool has_colour();  // standard output is a terminal, and NO_COLOR is not set

// Reads a line from the terminal, without echo if it is a secret. Echo is restored even if a signal ends the process.
// Returns unavailable if there is no terminal.
Result<std::string> ask(std::string_view question, bool secret);

// Reads all of standard input.
Result<std::string> read_input();
// Reads a file, or standard input for "-".
Result<std::string> read_file_or_input(const std::string& name);

Result<> write_output(std::string_view bytes);  // writes the bytes to standard output
// Whether the reader has closed standard output. Then the command fails without a message.
bool is_output_closed(const Error& error);
// Writes a file (write_output_file), or to standard output for "-".
Result<> write_file_or_output(const std::string& name, std::string_view content, unsigned mode = 0666);

// Prepares content for output. On a terminal, control characters are shown instead of sent.
std::string for_output(std::string content);

// Shows progress on standard error: a bar on a terminal, which disappears at the end. Otherwise a line at intervals if
// the operation takes long.
class Progress {
 public:
  Progress(std::string label, std::uint64_t total);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;
  void advance(std::uint64_t by = 1);

 private:
  void draw();
  std::string label_;
  std::uint64_t total_, done_ = 0;
  std::chrono::steady_clock::time_point drawn_;
  bool bar_;
};

// Progress of work in parts, each of which tells how much is left. Shows nothing for a single part.
class ProgressByRest {
 public:
  explicit ProgressByRest(std::string label) : label_(std::move(label)) {}
  void set_rest(std::uint64_t rest);

 private:
  std::string label_;
  std::optional<Progress> progress_;
  std::uint64_t rest_ = 0;
};

// Shows that a server is working, and for how long. Like Progress, for operations without steps.
class Waiting {
 public:
  explicit Waiting(std::string label);
  ~Waiting();
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;

 private:
  void tell(std::chrono::seconds elapsed) const;
  const std::string label_;
  const bool line_;  // on a terminal: a single line, which is removed at the end
  std::mutex mutex_;
  std::condition_variable_any ended_;
  std::jthread thread_;
};

}  // namespace cc::cli
