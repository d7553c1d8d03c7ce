// The content of a release. It may be secret, so it converts to no string and cannot be compared: code that answers a
// caller gets its bytes from server/service/secrets/secret_access.h, which checks the permission and notes the access.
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

  // For code that stores or encrypts contents, and has no caller. script/check_layers.py refuses it in services and
  // protocols.
  const std::string& unchecked_bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

}  // namespace cc
