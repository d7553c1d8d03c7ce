// Logs failures of work that is retried, without repeating them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "agent/logger.h"

namespace cc::agent {

// `subject` names a file, a command or an object. Not thread-safe.
class FailureLog {
 public:
  // Logs an error, unless `reason` repeats the previous failure of `subject`.
  void record_failure(std::string_view summary, const std::string& subject, const std::string& reason) {
    std::string& last_reason = last_reason_by_subject_[subject];
    if (last_reason == reason) return;
    last_reason = reason;
    log.error(summary, {{"what", subject}, {"reason", reason}});
  }
  // Warns about a persistent condition, once per `summary` and `subject`.
  void warn_once(std::string_view summary, const std::string& subject, const std::string& reason) {
    if (logged_warnings_.insert(subject + std::string(summary)).second)
      log.warn(summary, {{"what", subject}, {"reason", reason}});
  }
  // Logs a recovery if `subject` was failing.
  void record_success(const std::string& subject) {
    if (last_reason_by_subject_.erase(subject) != 0) log.info("succeeded now", {{"what", subject}});
  }

 private:
  std::map<std::string, std::string> last_reason_by_subject_;
  std::set<std::string> logged_warnings_;
};

}  // namespace cc::agent
