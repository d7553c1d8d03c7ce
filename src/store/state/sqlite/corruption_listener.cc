#include "store/state/sqlite/corruption_listener.h"

#include <system_error>

#include <filesystem>
#include <utility>
#include <vector>

#include "base/mutex.h"

namespace cc::state {
namespace {

struct ListenerRegistry {
  Mutex mutex;
  std::vector<const CorruptionListener*> listeners GUARDED_BY(mutex);
};

ListenerRegistry& listener_registry() {
  static ListenerRegistry registry;
  return registry;
}

// SQLite reports absolute paths without symbolic links.
Path resolved_path(const Path& file) {
  std::error_code error;
  Path resolved = std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  return error ? file : resolved;
}

}  // namespace

CorruptionListener::CorruptionListener(const Path& file, std::function<void(const std::string&)> on_corruption)
    : file_(resolved_path(file)), on_corruption_(std::move(on_corruption)) {
  const MutexLock lock(listener_registry().mutex);
  listener_registry().listeners.push_back(this);
}

CorruptionListener::~CorruptionListener() {
  const MutexLock lock(listener_registry().mutex);
  std::erase(listener_registry().listeners, this);
}

void CorruptionListener::report(const Path& file, const std::string& description) {
  const Path resolved = resolved_path(file);
  const MutexLock lock(listener_registry().mutex);
  for (const CorruptionListener* listener : listener_registry().listeners) {
    if (listener->file_ == resolved) listener->on_corruption_(description);
  }
}

}  // namespace cc::state
