#include "store/view/shared_content.h"

#include <algorithm>
#include <unordered_map>

#include "base/compression.h"
#include "base/mutex.h"

namespace cc::view {
namespace {

// Finds the contents that are in use, by their SHA-256. It keeps none of them alive.
class InternTable {
 public:
  std::shared_ptr<const std::string> find(const std::string& sha256) {
    const MutexLock lock(mutex_);
    const auto it = entries_.find(sha256);
    return it == entries_.end() ? nullptr : it->second.lock();
  }
  void add(const std::string& sha256, const std::shared_ptr<const std::string>& bytes) {
    const MutexLock lock(mutex_);
    entries_.insert_or_assign(sha256, bytes);
    if (entries_.size() < sweep_threshold_) return;
    std::erase_if(entries_, [](const auto& entry) { return entry.second.expired(); });
    sweep_threshold_ = std::max(kMinSweepThreshold, entries_.size() + entries_.size() / 2);
  }

 private:
  static constexpr std::size_t kMinSweepThreshold = 256;
  Mutex mutex_;
  std::unordered_map<std::string, std::weak_ptr<const std::string>> entries_ GUARDED_BY(mutex_);
  std::size_t sweep_threshold_ GUARDED_BY(mutex_) = kMinSweepThreshold;
};

}  // namespace

SharedContent SharedContent::intern(const ReleasePtr& release, std::string_view zstd_frame) {
  static InternTable table;
  const std::string& content = release->content.unchecked_bytes();
  const bool is_large = content.size() > kMaxBytesToCompress;
  std::shared_ptr<const std::string> bytes = table.find(release->sha256);
  // The bytes are compared: a wrong checksum must not give one config the content of another.
  const bool is_equal =
      bytes &&
      (is_large ? *bytes == content : *bytes == zstd_frame || zstd_decompress(*bytes, content.size()) == content);
  if (!is_equal) {
    if (is_large) {
      bytes = {release, &content};
    } else {
      bytes =
          std::make_shared<const std::string>(zstd_frame.empty() ? zstd_compress(content) : std::string(zstd_frame));
    }
    table.add(release->sha256, bytes);
  }
  return {std::move(bytes), content.size()};
}

std::string SharedContent::to_string() const {
  return size_ > kMaxBytesToCompress ? *bytes_ : zstd_decompress(*bytes_, size_).value();
}

}  // namespace cc::view
