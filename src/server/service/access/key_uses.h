// When access keys were last used. Each node notes that in memory, and answers the others. The leader stores the times
// about once an hour: server/node/leader/watch_access_keys.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace cc::peer {
class KeyUsesQuestion;
}  // namespace cc::peer

namespace cc::service {

class Survey;
struct SurveySources;

// The uses at this node. Thread-safe.
class KeyUses {
 public:
  // A session notes its use only this often, so that a read takes no lock.
  static constexpr std::chrono::seconds kPrecision{30};

  void note(std::string_view id, Wall now);
  Wall last(std::string_view id) const;  // Wall{}: none is known

 private:
  static constexpr std::size_t kFewKeys = 4096;

  mutable std::mutex mutex_;
  std::map<std::string, Wall, std::less<>> last_;  // guarded by mutex_
  std::size_t forget_at_ = kFewKeys;               // the size at which old uses are removed; guarded by mutex_
};

// For each of the access keys, the last use that a node has in its memory; Wall{} for none. It blocks.
std::vector<Wall> survey_key_uses(Survey& survey, const std::vector<std::string>& ids);

// For answer_question().
std::string answer_about_key_uses(const SurveySources& sources, const peer::KeyUsesQuestion& question);

}  // namespace cc::service
