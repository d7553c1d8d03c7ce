// Notifies a node that its state file is corrupt, whichever connection in the process detects it.
#pragma once

#include <functional>
#include <string>

#include "base/system/file.h"

namespace cc::state {

class CorruptionListener {
 public:
  // `on_corruption` runs on the reporting thread for each report about `file`. It runs under a global lock, so it is
  // never called once the destructor has returned. It must not block or use the state.
  CorruptionListener(const Path& file, std::function<void(const std::string& description)> on_corruption);
  ~CorruptionListener();
  CorruptionListener(const CorruptionListener&) = delete;
  CorruptionListener& operator=(const CorruptionListener&) = delete;

  // Notifies all listeners of `file`. `description` is meant for the log. Thread-safe.
  static void report(const Path& file, const std::string& description);

 private:
  const Path file_;
  const std::function<void(const std::string&)> on_corruption_;
};

}  // namespace cc::state
