// The content of a release. Because it may be secret, it deliberately cannot be compared or converted to a string.
// Request handlers get the bytes through server/service/secrets/secret_access.h, which checks the caller's permission
// and records the access.
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <utility>

namespace cc {

class ConfigContent {
 public:
  template <class Text>
    requires std::constructible_from<std::string, Text>
  ConfigContent& operator=(Text&& bytes) {
    bytes_ = std::forward<Text>(bytes);
    return *this;
  }

  std::size_t size() const { return bytes_.size(); }
  bool empty() const { return bytes_.empty(); }

  // Returns the bytes without a permission check, for storage and encryption code that acts for no caller.
  // script/check_layers.py forbids its use in services and protocol handlers.
  const std::string& unchecked_bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

}  // namespace cc
