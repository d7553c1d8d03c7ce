// Interns release contents, so that the process stores identical content only once (decision 0044).
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "model/types.h"

namespace cc::view {

// An immutable, thread-safe handle. Copies share the underlying bytes.
class SharedContent {
 public:
  // Sharing smaller content is not worth the overhead.
  static constexpr std::size_t kMinBytesToShare = 2048;
  // Decompressing this much takes an I/O thread about as long as handling a small request.
  static constexpr std::size_t kMaxBytesToCompress = 16u << 10;

  // Returns a handle to identical content if there is one. Otherwise stores the content compressed or, if it exceeds
  // kMaxBytesToCompress, keeps `release` alive and points into it. `zstd_frame` is the content already compressed by
  // zstd_compress(), or empty.
  static SharedContent intern(const ReleasePtr& release, std::string_view zstd_frame);

  std::size_t size() const { return size_; }  // Returns the uncompressed size in bytes.
  bool shares_buffer_with(const Release& release) const { return bytes_.get() == &release.content.unchecked_bytes(); }
  std::string to_string() const;  // Returns an uncompressed copy.

 private:
  SharedContent(std::shared_ptr<const std::string> bytes, std::size_t size) : bytes_(std::move(bytes)), size_(size) {}

  std::shared_ptr<const std::string> bytes_;
  std::size_t size_;
};

}  // namespace cc::view
