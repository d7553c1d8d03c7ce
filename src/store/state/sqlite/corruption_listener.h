// Tells a node that its state file is corrupt, whichever connection of the process finds the damage.
#pragma once

#include <functional>
#include <string>

#include "base/system/file.h"

namespace cc::state {

class CorruptionListener {
 public:
  // `on_corruption` runs for each report about `file`, on the thread that reports, until the watch is destroyed. It
  // must not block, and must not use the state.
  CorruptionListener(const Path& file, std::function<void(const std::string& description)> on_corruption);
  ~CorruptionListener();
  CorruptionListener(const CorruptionListener&) = delete;
  CorruptionListener& operator=(const CorruptionListener&) = delete;

  // Any thread. `description` is a sentence for the log.
  static void report(const Path& file, const std::string& description);

 private:
  const Path file_;
  const std::function<void(const std::string&)> on_corruption_;
};

}  // namespace cc::state
