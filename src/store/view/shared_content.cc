#include "store/view/shared_content.h"

#include <algorithm>
#include <mutex>
#include <unordered_map>

#include "base/compression.h"

namespace cc::view {
namespace {

// Finds the contents that are in use, by their SHA-256. It keeps none of them alive.
class ContentsInUse {
 public:
  std::shared_ptr<const std::string> find(const std::string& sha256) {
    const std::lock_guard lock(mutex_);
    const auto at = all_.find(sha256);
    return at == all_.end() ? nullptr : at->second.lock();
  }
  void add(const std::string& sha256, const std::shared_ptr<const std::string>& bytes) {
    const std::lock_guard lock(mutex_);
    all_.insert_or_assign(sha256, bytes);
    if (all_.size() < tidy_at_) return;
    std::erase_if(all_, [](const auto& each) { return each.second.expired(); });
    tidy_at_ = std::max(kFewest, all_.size() + all_.size() / 2);
  }

 private:
  static constexpr std::size_t kFewest = 256;
  std::mutex mutex_;
  std::unordered_map<std::string, std::weak_ptr<const std::string>> all_;  // guarded by mutex_
  std::size_t tidy_at_ = kFewest;                                          // guarded by mutex_
};

}  // namespace

SharedContent SharedContent::of(const ReleasePtr& release, std::string_view frame) {
  static ContentsInUse in_use;
  const std::string& content = release->content.unguarded();
  const bool is_large = content.size() > kLargestCompressed;
  std::shared_ptr<const std::string> bytes = in_use.find(release->sha256);
  // The bytes are compared: a wrong checksum must not give one config the content of another.
  const bool is_equal =
      bytes && (is_large ? *bytes == content : *bytes == frame || zstd_decompress(*bytes, content.size()) == content);
  if (!is_equal) {
    if (is_large) {
      bytes = {release, &content};
    } else {
      bytes = std::make_shared<const std::string>(frame.empty() ? zstd_compress(content) : std::string(frame));
    }
    in_use.add(release->sha256, bytes);
  }
  return {std::move(bytes), content.size()};
}

std::string SharedContent::text() const {
  return size_ > kLargestCompressed ? *bytes_ : zstd_decompress(*bytes_, size_).value();
}

}  // namespace cc::view
