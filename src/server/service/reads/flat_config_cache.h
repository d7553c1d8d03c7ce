// An LRU cache of flattened configs, for protocols that serve individual keys. A release is parsed when it is first
// requested. Each I/O thread has its own cache. Not thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "base/lru_cache.h"
#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"
#include "server/service/worker_pools.h"

namespace cc::service {

struct RequestContext;
struct ServiceContext;

struct FlatConfig {
  ReleasePtr release;
  FlatDocuments documents;
  std::size_t memory_bytes = 0;  // includes the release's content
};
using FlatConfigPtr = std::shared_ptr<const FlatConfig>;

class FlatConfigCache {
 public:
  static constexpr std::size_t kDefaultMaxBytes = 32u << 20;

  explicit FlatConfigCache(std::size_t max_bytes = kDefaultMaxBytes) : configs_(max_bytes) {}

  // Returns the flattened release, parsing it on a `work_kind` worker unless that is cheap. Concurrent requests with
  // WorkKind::config_read share one parse, and never wait for other kinds. Fails with exhausted if the keys are too
  // large (see flatten_config()).
  //
  // The release must be published and readable by the caller. Secret access is checked on every call, even on a hit.
  // Clear `should_store` for a release that is being replaced, so that it evicts nothing that readers need.
  Task<Result<FlatConfigPtr>> get_or_parse(ServiceContext& services, const RequestContext& ctx, ReleasePtr release,
                                           WorkKind work_kind = WorkKind::config_read, bool should_store = true);

  std::size_t size_bytes() const { return configs_.used_bytes(); }

 private:
  using ParseResultPtr = std::shared_ptr<const Result<FlatConfigPtr>>;
  struct Entry {
    ReleasePtr release;
    ParseResultPtr parse_result;
  };
  ParseResultPtr find(std::string_view key, const ReleasePtr& release);
  void store(std::string_view key, const ReleasePtr& release, const ParseResultPtr& parse_result);
  Task<Result<>> parse_once(ServiceContext& services, const RequestContext& ctx, std::string_view key,
                            const ReleasePtr& release, const std::function<void()>& parse, ParseResultPtr& result);

  LruCache<Entry> configs_;  // the latest requested release of each config, and of each variant that an overlay serves
  // By address and entity tag. A timer is cancelled when parsing is done.
  std::map<std::string, std::shared_ptr<asio::steady_timer>> in_flight_;
};

}  // namespace cc::service
