// Records in the log that instances have read the content of a gray release. An instance is known only to the node that
// it asks, but the leader decides about the promotion.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "base/clock.h"
#include "model/types.h"
#include "store/consensus/log.h"

namespace cc::service {

// Belongs to one I/O thread. Not thread-safe.
class GrayReads {
 public:
  // Call it with each release that is sent to a client. Proposes log::RecordGrayRead once for each revision in which
  // instances get a gray release, and does not wait. If that fails, a later read proposes it again.
  void note(consensus::Log& log, const Clock& clock, const Release& release) {
    if (!release.gray_name.empty()) note_gray(log, clock, release);
  }

 private:
  struct Proposal {
    Mono time{};
    std::shared_ptr<std::atomic<bool>> failed{};  // set on any thread
  };
  void note_gray(consensus::Log& log, const Clock& clock, const Release& release);

  std::map<std::tuple<Revision, std::string, std::string>, Proposal, std::less<>> proposed_;  // by revision, key, name
};

}  // namespace cc::service
