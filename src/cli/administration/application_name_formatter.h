// The names of applications in tables. The shared one is marked: its default name, "application", does not say so.
#pragma once

#include <string>

namespace cc::cli {

class Session;

class ApplicationNameFormatter {
 public:
  // Sends one request. If it fails, no application is marked.
  explicit ApplicationNameFormatter(Session& session);

  const std::string& shared_application() const { return shared_application_; }  // empty if there is none
  bool is_shared(const std::string& name) const { return !name.empty() && name == shared_application_; }
  // "shop", "application (shared)".
  std::string display_name(const std::string& name) const;

 private:
  std::string shared_application_;
};

}  // namespace cc::cli
