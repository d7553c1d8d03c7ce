// Not part of the API. These declarations have no types of nlohmann/json, so that a program can use another version
// of it, or other macros, than the compiled library.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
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
  bool in_progress = false;          // Some of its content comes from a rollout or a gray release.
  bool rollback = false;             // Its latest change takes something back, as a rollback or a stop does.
  std::vector<std::string> omitted;  // The JSON Pointers of the secrets that a copy on disk lacks.
};

struct ApplyResult {
  // The whole reason of a refusal, "" if the program has accepted the snapshot, or nothing if the client was closed
  // before all listeners had it.
  std::optional<std::string> refusal;
  // Those of the snapshot that is applied now, or nothing if the program's type does not reveal them.
  std::optional<std::set<std::string>> unused_keys;
};

// Gives a snapshot to the program.
using ApplyCallback = std::function<ApplyResult(const RawSnapshot&)>;

// Holds what the program has said about its requests and its health.
struct Work {
  enum class Health { unknown, healthy, unhealthy };

  std::atomic<std::uint64_t> completed = 0, failed = 0, slow = 0, microseconds = 0;
  std::atomic<Health> health = Health::unknown;
};

class WatchLoop;

// Runs the client protocol for one application. It owns a thread that polls and another that applies snapshots, so that
// the server hears from a program whose listeners are slow.
class Watcher {
 public:
  // Applies the initial snapshot on the calling thread, and then starts the threads. Throws Error.
  Watcher(const std::string& application, const Settings& settings, ApplyCallback apply,
          std::shared_ptr<const Work> work);
  // Stops the threads and joins them. When called on one of them, it detaches that one instead.
  ~Watcher();

  // Reports at once that the program refuses a snapshot which it had accepted. A request can only refuse the latest
  // snapshot. An earlier one only ceases to count as applied, so that a later refusal also counts against it.
  void withdraw(const std::string& cursor, const std::string& reason);
  // Stops the threads, and does not wait for them. They say goodbye, unless the first call is during stack unwinding.
  // They save the content on trial only if that call also stands for an explicit close().
  void stop(bool is_explicit);

 private:
  std::shared_ptr<WatchLoop> loop_;
  std::thread poller_, applier_;
};

// Writes to `logger`, or to standard error if `logger` is empty.
void log(const Logger& logger, Level level, const std::string& message) noexcept;

// Returns a non-empty description of the exception being handled. It must be called from a catch block.
std::string current_exception_message();

// Returns the name of the type of the exception being handled. It must be called from a catch block.
std::string current_exception_type();

// Returns valid UTF-8 of at most 300 bytes.
std::string truncate_reason(const std::string& reason);

}  // namespace config_center::detail
