#include "store/state/sqlite/damage_watch.h"

#include <system_error>

#include <filesystem>
#include <mutex>
#include <utility>
#include <vector>

namespace cc::state {
namespace {

struct DamageWatches {
  std::mutex mutex;
  std::vector<const DamageWatch*> all;  // guarded by mutex
};

DamageWatches& damage_watches() {
  static DamageWatches watches;
  return watches;
}

// SQLite reports absolute paths without symbolic links.
Path resolved_path(const Path& file) {
  std::error_code error;
  Path resolved = std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  return error ? file : resolved;
}

}  // namespace

DamageWatch::DamageWatch(const Path& file, std::function<void(const std::string&)> found)
    : file_(resolved_path(file)), found_(std::move(found)) {
  const std::lock_guard lock(damage_watches().mutex);
  damage_watches().all.push_back(this);
}

DamageWatch::~DamageWatch() {
  const std::lock_guard lock(damage_watches().mutex);
  std::erase(damage_watches().all, this);
}

void DamageWatch::report(const Path& file, const std::string& what) {
  const Path resolved = resolved_path(file);
  const std::lock_guard lock(damage_watches().mutex);
  for (const DamageWatch* watch : damage_watches().all) {
    if (watch->file_ == resolved) watch->found_(what);
  }
}

}  // namespace cc::state
