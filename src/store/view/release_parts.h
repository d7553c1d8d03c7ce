// All releases of one revision, in parts that are loaded once: in the background, or by the first thread that needs
// one. So a large node serves before it has read everything (decision 0086).
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/result.h"
#include "store/view/packed_release.h"

namespace cc::view {

// Thread-safe.
class ReleaseParts {
 public:
  using Releases = std::vector<PackedPtr>;  // in order of key
  using Load = std::function<Result<Releases>(std::size_t part)>;

  // A part has the keys from its entry of `first_keys` up to the next one; the first entry is "". `configs`: the number
  // of releases that are no tombstones. `load` is called once for each part, on any thread, and then destroyed.
  ReleaseParts(std::vector<std::string> first_keys, std::size_t configs, Load load);

  // Call it once. The threads end with the last part, or with this object.
  void load_in_background(unsigned threads);

  std::size_t size() const { return first_keys_.size(); }
  std::size_t configs() const { return configs_; }
  const std::string& first_key(std::size_t part) const { return first_keys_[part]; }
  std::size_t part_of(std::string_view key) const;

  bool is_loaded(std::size_t part) const { return parts_[part].is_loaded; }
  // Blocks until it is loaded.
  const Result<Releases>& get(std::size_t part);
  Result<Releases> get_all();

 private:
  struct Part {
    std::mutex mutex;  // held while it is loaded
    std::atomic<bool> is_loaded{false};
    Result<Releases> releases;
  };

  const std::vector<std::string> first_keys_;
  const std::size_t configs_;
  Load load_;
  std::vector<Part> parts_;
  std::atomic<std::size_t> next_{0}, loaded_{0};
  std::vector<std::jthread> threads_;  // last, so that they end first
};

}  // namespace cc::view
