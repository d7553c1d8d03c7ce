// Tells a node that its state file is damaged, whichever connection of the process finds the damage.
#pragma once

#include <functional>
#include <string>

#include "base/system/file.h"

namespace cc::state {

class DamageWatch {
 public:
  // `found` runs for each report about `file`, on the thread that reports, until the watch is destroyed. It must not
  // block, and must not use the state.
  DamageWatch(const Path& file, std::function<void(const std::string& what)> found);
  ~DamageWatch();
  DamageWatch(const DamageWatch&) = delete;
  DamageWatch& operator=(const DamageWatch&) = delete;

  // Any thread. `what` is a sentence for the log.
  static void report(const Path& file, const std::string& what);

 private:
  const Path file_;
  const std::function<void(const std::string&)> found_;
};

}  // namespace cc::state
