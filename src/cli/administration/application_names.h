// The names of applications in tables. The shared one is marked: its default name, "application", does not say so.
#pragma once

#include <string>

namespace cc::cli {

class Session;

class ApplicationNames {
 public:
  // Sends one request. If it fails, no application is marked.
  explicit ApplicationNames(Session& session);

  const std::string& shared() const { return shared_; }  // empty if there is none
  bool is_shared(const std::string& name) const { return !name.empty() && name == shared_; }
  // "shop", "application (shared)".
  std::string marked(const std::string& name) const;

 private:
  std::string shared_;
};

}  // namespace cc::cli
