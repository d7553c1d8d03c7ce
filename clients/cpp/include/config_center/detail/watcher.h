// Not part of the API. These declarations have no types of nlohmann/json, so that a program can use another version
// of it, or other macros, than the compiled library.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "config_center/options.h"

namespace config_center::detail {

// A snapshot that is not decoded yet.
struct RawSnapshot {
  std::string body;  // JSON with the member "values"
  std::string cursor;
  std::uint64_t revision = 0;
  bool secret = false;
  std::vector<std::string> sources;
};

// Gives a snapshot to the program. Returns the reason of a refusal, or "" if the program has accepted it.
using ApplyCallback = std::function<std::string(const RawSnapshot&)>;

class WatchLoop;

// Runs the protocol: the start in the constructor, which throws Error, and then the loop on its own thread.
class Watcher {
 public:
  Watcher(const std::string& application, const Settings& settings, ApplyCallback apply);
  // Stops the thread. Waits for its end, unless it is the calling thread.
  ~Watcher();

  // Stops the thread, and does not wait for it.
  void stop();

 private:
  std::shared_ptr<WatchLoop> loop_;
  std::thread thread_;
};

void log(const Logger& logger, Level level, const std::string& message) noexcept;

// Describes the exception that is being handled, in at least one character.
std::string current_exception_message();

// Returns valid UTF-8 of at most 300 bytes.
std::string truncate_reason(const std::string& reason);

}  // namespace config_center::detail
