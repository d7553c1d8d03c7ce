#include "server/service/response_cache.h"

#include <algorithm>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "base/mutex.h"
#include "base/system/resources.h"
#include "server/service/context.h"
#include "server/service/response_queue.h"

namespace cc::service {

// Immutable but for `used`.
struct ResponseCache::Entry {
  using ByteCounter = std::shared_ptr<std::atomic<std::size_t>>;
  // Covers this object, its container nodes, and the strings of an error.
  static constexpr std::size_t kOverhead = 768;

  Entry(ResponseCacheKey entry_key, Result<CachedResponse> result, ByteCounter counter)
      : key(std::move(entry_key)),
        response(std::move(result)),
        bytes(kOverhead + key.size_bytes() +
              (response ? response->bytes.capacity() : 3 * response.error().message.size())),
        total(std::move(counter)) {
    *total += bytes;
  }
  ~Entry() { *total -= bytes; }

  void mark_used() {
    if (!used.load(std::memory_order_relaxed)) used.store(true, std::memory_order_relaxed);
  }

  const ResponseCacheKey key;
  const Result<CachedResponse> response;
  const std::size_t bytes;
  const ByteCounter total;         // counts all live entries, including evicted ones
  std::atomic<bool> used = false;  // the reference bit of CLOCK
};

namespace {

using ResponseEntryPtr = std::shared_ptr<ResponseCache::Entry>;

// Shared by the requests of one thread that wait for a response. Only they own it.
struct ResponseWaiters {
  explicit ResponseWaiters(asio::io_context& io_context)
      : io(io_context), timer(io_context, asio::steady_timer::time_point::max()) {}
  asio::io_context& io;
  asio::steady_timer timer;  // cancelled when the build ends
  ResponseEntryPtr result;   // null if it has failed
};

std::weak_ptr<ResponseCache::Entry>& thread_cache_slot(ResponseCache::ThreadCache& thread_cache,
                                                       const ResponseCacheKey& key) {
  return thread_cache.recent_entries[std::hash<std::string>{}(key.request_key()) % thread_cache.recent_entries.size()];
}

void record_cache_hit(ResponseCache::ThreadCache& thread_cache, ResponseCache::Entry& entry) {
  entry.mark_used();
  // Only one thread writes this counter, so it needs no atomic increment.
  thread_cache.hits.store(thread_cache.hits.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
}

Result<CachedResponsePtr> to_cached_response(ResponseEntryPtr entry) {
  if (!entry->response) return fail(entry->response.error());
  const CachedResponse* const response = &*entry->response;
  return CachedResponsePtr(std::move(entry), response);
}

}  // namespace

// The mutex is never held while a response is built. The maps are ordered so that clients cannot cause hash collisions.
class ResponseCache::Impl {
 public:
  // The obligation to build a response. Its destructor wakes the waiters, so they do not hang if the build is
  // abandoned.
  class Claim {
   public:
    Claim(Impl& cache, const ResponseCacheKey& key, std::string_view owner) : cache_(cache), key_(key), owner_(owner) {}
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;
    ~Claim() { cache_.finish(key_, owner_, result_); }

    void build(const ResponseBuilder& builder) {
      Result<CachedResponse> response = builder();
      if (response) response->bytes.shrink_to_fit();
      result_ = std::make_shared<Entry>(key_, std::move(response), cache_.live_bytes_);
    }
    const ResponseEntryPtr& result() const { return result_; }

   private:
    Impl& cache_;
    const ResponseCacheKey& key_;
    std::string_view owner_;
    ResponseEntryPtr result_;
  };

  // At most one member is set.
  struct LookupResult {
    ResponseEntryPtr entry{};
    std::shared_ptr<ResponseWaiters> waiters{};  // another request is building it
    bool claimed = false;                        // the caller must create a Claim
  };

  explicit Impl(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  ResponseEntryPtr find(const ResponseCacheKey& key) const {
    const MutexLock lock(mutex_);
    return find_locked(key);
  }

  LookupResult find_or_join(const ResponseCacheKey& key, asio::io_context& io, bool can_claim) {
    const MutexLock lock(mutex_);
    if (ResponseEntryPtr entry = find_locked(key)) return {.entry = std::move(entry)};
    const auto pending = in_progress_.find(&key);
    if (pending == in_progress_.end()) {
      if (can_claim) in_progress_.try_emplace(&key);
      return {.claimed = can_claim};
    }
    std::weak_ptr<ResponseWaiters>& thread_waiters = pending->second[&io];
    std::shared_ptr<ResponseWaiters> waiters = thread_waiters.lock();
    if (!waiters) thread_waiters = waiters = std::make_shared<ResponseWaiters>(io);
    return {.waiters = std::move(waiters)};
  }

  ThreadCache& add_thread_cache() {
    const MutexLock lock(mutex_);
    return thread_caches_.emplace_back();
  }

  std::size_t max_entry_bytes() const { return max_bytes_ / 8; }
  bool is_overcommitted() const { return live_bytes_->load(std::memory_order_relaxed) > 2 * max_bytes_; }

  Stats stats() const {
    const MutexLock lock(mutex_);
    Stats totals{.misses = misses_, .evictions = evictions_, .used_bytes = bytes_, .max_bytes = max_bytes_};
    for (const ThreadCache& thread_cache : thread_caches_)
      totals.hits += thread_cache.hits.load(std::memory_order_relaxed);
    return totals;
  }

 private:
  struct Share {
    std::list<ResponseEntryPtr> entries;  // oldest first
    std::size_t bytes = 0;
  };
  using Shares = std::map<std::string, Share, std::less<>>;  // by owner
  struct Position {
    Shares::iterator share;
    std::list<ResponseEntryPtr>::iterator entry;
  };
  using Index = std::map<std::string_view, Position>;  // by name, which points into the entry
  struct KeyOrder {
    bool operator()(const ResponseCacheKey* a, const ResponseCacheKey* b) const {
      return std::tie(a->request_key(), a->version()) < std::tie(b->request_key(), b->version());
    }
  };
  using WaitingThreads = std::map<asio::io_context*, std::weak_ptr<ResponseWaiters>>;

  ResponseEntryPtr find_locked(const ResponseCacheKey& key) const REQUIRES(mutex_) {
    const auto it = index_.find(key.request_key());
    return it != index_.end() && (*it->second.entry)->key == key ? *it->second.entry : nullptr;
  }

  void finish(const ResponseCacheKey& key, std::string_view owner, const ResponseEntryPtr& result) {
    std::list<ResponseEntryPtr> removed;  // freed without the lock
    WaitingThreads threads;
    {
      const MutexLock lock(mutex_);
      threads = std::move(in_progress_.extract(&key).mapped());
      if (result) {
        ++misses_;
        insert(owner, result, removed);
      }
    }
    for (const auto& [io, thread_waiters] : threads) {
      if (auto waiters = thread_waiters.lock()) {
        asio::post(*io, [waiters = std::move(waiters), result] {
          waiters->result = result;
          waiters->timer.cancel();
        });
      }
    }
  }

  void insert(std::string_view owner, const ResponseEntryPtr& entry, std::list<ResponseEntryPtr>& removed)
      REQUIRES(mutex_) {
    if (const auto older = index_.find(entry->key.request_key()); older != index_.end()) remove(older, removed);
    if (entry->bytes > max_entry_bytes()) return;
    while (bytes_ + entry->bytes > max_bytes_)
      evict(removed);
    const auto share = shares_.try_emplace(std::string(owner)).first;
    std::list<ResponseEntryPtr>& entries = share->second.entries;
    index_.emplace(entry->key.request_key(), Position{.share = share, .entry = entries.insert(entries.end(), entry)});
    resize(share, share->second.bytes + entry->bytes);
  }

  // The CLOCK algorithm within the largest share.
  void evict(std::list<ResponseEntryPtr>& removed) REQUIRES(mutex_) {
    constexpr int kMaxSkipped = 1024;  // limits the time with the lock
    std::list<ResponseEntryPtr>& entries = shares_.find(by_size_.rbegin()->second)->second.entries;
    for (int skipped = 0; skipped < kMaxSkipped && entries.front()->used.exchange(false); ++skipped)
      entries.splice(entries.end(), entries, entries.begin());
    remove(index_.find(entries.front()->key.request_key()), removed);
    ++evictions_;
  }

  void remove(Index::iterator it, std::list<ResponseEntryPtr>& removed) REQUIRES(mutex_) {
    const auto [share, entry] = it->second;
    index_.erase(it);
    removed.splice(removed.end(), share->second.entries, entry);
    resize(share, share->second.bytes - removed.back()->bytes);
  }

  void resize(Shares::iterator share, std::size_t bytes) REQUIRES(mutex_) {
    by_size_.erase({share->second.bytes, share->first});
    bytes_ = bytes_ - std::exchange(share->second.bytes, bytes) + bytes;
    if (bytes == 0) {
      shares_.erase(share);
    } else {
      by_size_.emplace(bytes, share->first);
    }
  }

  const std::size_t max_bytes_;
  const Entry::ByteCounter live_bytes_ = std::make_shared<std::atomic<std::size_t>>(0);
  mutable Mutex mutex_;
  Shares shares_ GUARDED_BY(mutex_);
  std::set<std::pair<std::size_t, std::string_view>> by_size_ GUARDED_BY(mutex_);  // of shares_
  Index index_ GUARDED_BY(mutex_);
  // The keys are those of the claims.
  std::map<const ResponseCacheKey*, WaitingThreads, KeyOrder> in_progress_ GUARDED_BY(mutex_);
  std::list<ThreadCache> thread_caches_ GUARDED_BY(mutex_);
  std::size_t bytes_ GUARDED_BY(mutex_) = 0;
  std::uint64_t misses_ GUARDED_BY(mutex_) = 0;
  std::uint64_t evictions_ GUARDED_BY(mutex_) = 0;
};

std::size_t ResponseCache::default_max_bytes() {
  return std::min<std::uint64_t>(memory_limit_bytes() / 16, 256u << 20);
}

ResponseCache::ResponseCache(std::size_t max_bytes) : impl_(std::make_unique<Impl>(max_bytes)) {}
ResponseCache::~ResponseCache() = default;

ResponseCache::ThreadCache& ResponseCache::add_thread_cache() {
  return impl_->add_thread_cache();
}
std::size_t ResponseCache::max_entry_bytes() const {
  return impl_->max_entry_bytes();
}
bool ResponseCache::is_overcommitted() const {
  return impl_->is_overcommitted();
}
ResponseCache::Stats ResponseCache::stats() const {
  return impl_->stats();
}

CachedResponsePtr find_cached_response(ServiceContext& services, const ResponseCacheKey& key) {
  std::weak_ptr<ResponseCache::Entry>& recent = thread_cache_slot(services.thread_response_cache, key);
  ResponseEntryPtr entry = recent.lock();
  if (!entry || entry->key != key) {
    entry = services.response_cache.impl_->find(key);
    if (!entry) return nullptr;
    recent = entry;
  }
  if (!entry->response) return nullptr;
  record_cache_hit(services.thread_response_cache, *entry);
  return *to_cached_response(std::move(entry));
}

// A request claims a large response only once it is first in its owner's queue. Otherwise an owner with a long queue
// would delay everyone else who needs the same response.
Task<Result<CachedResponsePtr>> get_or_build_response(ServiceContext& services, const identity::QuotaOwner& owner,
                                                      const ResponseCacheKey& key, std::uint64_t estimated_bytes,
                                                      const ResponseBuilder& builder) {
  ResponseCache::Impl& cache = *services.response_cache.impl_;
  const bool is_large = estimated_bytes >= kLargeResponseThresholdBytes;
  const bool must_queue = is_large || services.cpu_budget.is_exhausted(services.clock, owner);
  const SteadyTime deadline = services.clock.now() + services.request_timeout;
  std::optional<ResponseQueueTicket> ticket;
  for (;;) {
    auto found = cache.find_or_join(key, services.io, !must_queue || ticket.has_value());
    if (found.claimed) break;
    if (found.waiters) {
      ticket.reset();
      co_await found.waiters->timer.async_wait(asio::as_tuple(asio::deferred));
      found.entry = found.waiters->result;
    } else if (!found.entry) {
      CO_TRYV(co_await ticket.emplace(services, owner).await_turn_and_yield(deadline));
    }
    if (found.entry) {
      record_cache_hit(services.thread_response_cache, *found.entry);
      co_return to_cached_response(std::move(found.entry));
    }
  }
  ResponseCache::Impl::Claim claim(cache, key, owner.id());
  if (is_large) {
    CO_TRYV(co_await ticket->await_turn_and_run([&] { claim.build(builder); }));
  } else {
    services.cpu_budget.run_and_charge(services.clock, owner, [&] { claim.build(builder); });
  }
  co_return to_cached_response(claim.result());
}

}  // namespace cc::service
