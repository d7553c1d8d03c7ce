// Logs failures of work that is retried, without repeating them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "client/agent/logger.h"

namespace cc::agent {

// `about` names a file, a command or an object. Not thread-safe.
class ProblemLog {
 public:
  // Logs an error, unless `message` is the last one of `about`.
  void failed(std::string_view sentence, const std::string& about, const std::string& message) {
    std::string& known = messages_[about];
    if (known == message) return;
    known = message;
    log.error(sentence, {{"what", about}, {"reason", message}});
  }
  // For what stays as it is. Logs each sentence once for `about`.
  void warn(std::string_view sentence, const std::string& about, const std::string& message) {
    if (warned_.insert(about + std::string(sentence)).second)
      log.warn(sentence, {{"what", about}, {"reason", message}});
  }
  // Logs only after a failure.
  void succeeded(const std::string& about) {
    if (messages_.erase(about) != 0) log.info("succeeded now", {{"what", about}});
  }

 private:
  std::map<std::string, std::string> messages_;
  std::set<std::string> warned_;
};

}  // namespace cc::agent
