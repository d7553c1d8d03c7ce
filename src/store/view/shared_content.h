// The contents of releases in memory, each only once in the process, however many configs have it (decision 0044).
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "model/types.h"

namespace cc::view {

// Immutable; copies share the bytes. Any thread may use it.
class SharedContent {
 public:
  // Smaller contents are not worth it.
  static constexpr std::size_t kMinBytesToShare = 1000;
  // An I/O thread decompresses so much in the time of a small request.
  static constexpr std::size_t kMaxBytesToCompress = 16u << 10;

  // Finds an equal content by its checksum. Otherwise compresses this one, or refers to `release` if it is larger.
  // `zstd_frame`: the result of zstd_compress() for the content, or empty.
  static SharedContent intern(const ReleasePtr& release, std::string_view zstd_frame);

  std::size_t size() const { return size_; }
  bool refers_to(const Release& release) const { return bytes_.get() == &release.content.unchecked_bytes(); }
  std::string to_string() const;

 private:
  SharedContent(std::shared_ptr<const std::string> bytes, std::size_t size) : bytes_(std::move(bytes)), size_(size) {}

  std::shared_ptr<const std::string> bytes_;
  std::size_t size_;
};

}  // namespace cc::view
