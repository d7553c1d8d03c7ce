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

// Holds a snapshot as the server sent it, before it is decoded into the program's type.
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

// Runs the client protocol for one application, and owns the thread that long-polls for changes.
class Watcher {
 public:
  // Applies the initial snapshot on the calling thread, and then starts the background thread. Throws Error.
  Watcher(const std::string& application, const Settings& settings, ApplyCallback apply);
  // Stops the thread and joins it. When called on that thread, it detaches it instead.
  ~Watcher();

  // Stops the thread, and does not wait for it.
  void stop();

 private:
  std::shared_ptr<WatchLoop> loop_;
  std::thread thread_;
};

// Writes to `logger`, or to standard error if `logger` is empty.
void log(const Logger& logger, Level level, const std::string& message) noexcept;

// Returns a non-empty description of the exception being handled. It must be called from a catch block.
std::string current_exception_message();

// Returns valid UTF-8 of at most 300 bytes.
std::string truncate_reason(const std::string& reason);

}  // namespace config_center::detail
