#include "server/service/answer_cache.h"

#include <algorithm>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "base/system/resources.h"
#include "server/service/context.h"
#include "server/service/response_work.h"

namespace cc::service {

// Immutable but for `used`.
struct AnswerCache::Entry {
  using Total = std::shared_ptr<std::atomic<std::size_t>>;
  // This object, its places in the containers, and the texts of an error.
  static constexpr std::size_t kOverhead = 768;

  Entry(AnswerKey of, Result<MadeAnswer> made, Total all)
      : key(std::move(of)),
        answer(std::move(made)),
        bytes(kOverhead + key.bytes() + (answer ? answer->bytes.capacity() : 3 * answer.error().message.size())),
        total(std::move(all)) {
    *total += bytes;
  }
  ~Entry() { *total -= bytes; }

  void mark_used() {
    if (!used.load(std::memory_order_relaxed)) used.store(true, std::memory_order_relaxed);
  }

  const AnswerKey key;
  const Result<MadeAnswer> answer;
  const std::size_t bytes;
  const Total total;               // of all entries that exist, also outside of the cache
  std::atomic<bool> used = false;  // since eviction has last looked at it
};

namespace {

using AnswerEntryPtr = std::shared_ptr<AnswerCache::Entry>;

// The requests of one thread that wait for an answer. Only they own it.
struct AnswerWaiters {
  explicit AnswerWaiters(asio::io_context& of) : io(of), timer(of, asio::steady_timer::time_point::max()) {}
  asio::io_context& io;
  asio::steady_timer timer;  // cancelled when the maker has ended
  AnswerEntryPtr made;       // null if it has failed
};

std::weak_ptr<AnswerCache::Entry>& recent_answer(AnswerCache::Reader& reader, const AnswerKey& key) {
  return reader.recent[std::hash<std::string>{}(key.name()) % reader.recent.size()];
}

void count_answer_hit(AnswerCache::Reader& reader, AnswerCache::Entry& entry) {
  entry.mark_used();
  reader.hits.store(reader.hits.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
}

Result<AnswerPtr> answer_in(AnswerEntryPtr entry) {
  if (!entry->answer) return fail(entry->answer.error());
  const MadeAnswer* const answer = &*entry->answer;
  return AnswerPtr(std::move(entry), answer);
}

}  // namespace

// The mutex is never held while an answer is made. The maps are ordered: clients cannot choose keys that make them
// slow.
class AnswerCache::Impl {
 public:
  // The duty to make an answer. Its destructor wakes the requests that wait for it.
  class Claim {
   public:
    Claim(Impl& cache, const AnswerKey& key, std::string_view maker) : cache_(cache), key_(key), maker_(maker) {}
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;
    ~Claim() { cache_.finish(key_, maker_, made_); }

    void make(const MakeAnswer& make) {
      Result<MadeAnswer> answer = make();
      if (answer) answer->bytes.shrink_to_fit();
      made_ = std::make_shared<Entry>(key_, std::move(answer), cache_.existing_bytes_);
    }
    const AnswerEntryPtr& made() const { return made_; }

   private:
    Impl& cache_;
    const AnswerKey& key_;
    std::string_view maker_;
    AnswerEntryPtr made_;
  };

  // At most one member is set.
  struct Found {
    AnswerEntryPtr entry{};
    std::shared_ptr<AnswerWaiters> waiters{};  // another request is making it
    bool claimed = false;                      // the caller must create a Claim
  };

  explicit Impl(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  AnswerEntryPtr find(const AnswerKey& key) const {
    const std::lock_guard lock(mutex_);
    return find_locked(key);
  }

  Found find_or_join(const AnswerKey& key, asio::io_context& io, bool may_claim) {
    const std::lock_guard lock(mutex_);
    if (AnswerEntryPtr entry = find_locked(key)) return {.entry = std::move(entry)};
    const auto making = in_progress_.find(&key);
    if (making == in_progress_.end()) {
      if (may_claim) in_progress_.try_emplace(&key);
      return {.claimed = may_claim};
    }
    std::weak_ptr<AnswerWaiters>& of_thread = making->second[&io];
    std::shared_ptr<AnswerWaiters> waiters = of_thread.lock();
    if (!waiters) of_thread = waiters = std::make_shared<AnswerWaiters>(io);
    return {.waiters = std::move(waiters)};
  }

  Reader& add_reader() {
    const std::lock_guard lock(mutex_);
    return readers_.emplace_back();
  }

  std::size_t largest() const { return max_bytes_ / 8; }
  bool has_too_many_dropped() const { return existing_bytes_->load(std::memory_order_relaxed) > 2 * max_bytes_; }

  Statistics statistics() const {
    const std::lock_guard lock(mutex_);
    Statistics all{.misses = misses_, .evictions = evictions_, .bytes = bytes_, .max_bytes = max_bytes_};
    for (const Reader& reader : readers_)
      all.hits += reader.hits.load(std::memory_order_relaxed);
    return all;
  }

 private:
  struct Share {
    std::list<AnswerEntryPtr> entries;  // oldest first
    std::size_t bytes = 0;
  };
  using Shares = std::map<std::string, Share, std::less<>>;  // by maker
  struct Place {
    Shares::iterator share;
    std::list<AnswerEntryPtr>::iterator entry;
  };
  using Places = std::map<std::string_view, Place>;  // by name, which points into the entry
  struct KeyOrder {
    bool operator()(const AnswerKey* a, const AnswerKey* b) const {
      return std::tie(a->name(), a->version()) < std::tie(b->name(), b->version());
    }
  };
  using WaitingThreads = std::map<asio::io_context*, std::weak_ptr<AnswerWaiters>>;

  AnswerEntryPtr find_locked(const AnswerKey& key) const {
    const auto at = places_.find(key.name());
    return at != places_.end() && (*at->second.entry)->key == key ? *at->second.entry : nullptr;
  }

  void finish(const AnswerKey& key, std::string_view maker, const AnswerEntryPtr& made) {
    std::list<AnswerEntryPtr> removed;  // freed without the lock
    WaitingThreads threads;
    {
      const std::lock_guard lock(mutex_);
      threads = std::move(in_progress_.extract(&key).mapped());
      if (made) {
        ++misses_;
        insert(maker, made, removed);
      }
    }
    for (const auto& [io, of_thread] : threads) {
      if (auto waiters = of_thread.lock()) {
        asio::post(*io, [waiters = std::move(waiters), made] {
          waiters->made = made;
          waiters->timer.cancel();
        });
      }
    }
  }

  void insert(std::string_view maker, const AnswerEntryPtr& entry, std::list<AnswerEntryPtr>& removed) {
    if (const auto older = places_.find(entry->key.name()); older != places_.end()) remove(older, removed);
    if (entry->bytes > largest()) return;
    while (bytes_ + entry->bytes > max_bytes_)
      evict(removed);
    const auto share = shares_.try_emplace(std::string(maker)).first;
    std::list<AnswerEntryPtr>& entries = share->second.entries;
    places_.emplace(entry->key.name(), Place{.share = share, .entry = entries.insert(entries.end(), entry)});
    resize(share, share->second.bytes + entry->bytes);
  }

  // The CLOCK algorithm within the largest share.
  void evict(std::list<AnswerEntryPtr>& removed) {
    constexpr int kMaxSpared = 1024;  // limits the time with the lock
    std::list<AnswerEntryPtr>& entries = shares_.find(by_size_.rbegin()->second)->second.entries;
    for (int spared = 0; spared < kMaxSpared && entries.front()->used.exchange(false); ++spared)
      entries.splice(entries.end(), entries, entries.begin());
    remove(places_.find(entries.front()->key.name()), removed);
    ++evictions_;
  }

  void remove(Places::iterator at, std::list<AnswerEntryPtr>& removed) {
    const auto [share, entry] = at->second;
    places_.erase(at);
    removed.splice(removed.end(), share->second.entries, entry);
    resize(share, share->second.bytes - removed.back()->bytes);
  }

  void resize(Shares::iterator share, std::size_t bytes) {
    by_size_.erase({share->second.bytes, share->first});
    bytes_ = bytes_ - std::exchange(share->second.bytes, bytes) + bytes;
    if (bytes == 0) {
      shares_.erase(share);
    } else {
      by_size_.emplace(bytes, share->first);
    }
  }

  const std::size_t max_bytes_;
  const Entry::Total existing_bytes_ = std::make_shared<std::atomic<std::size_t>>(0);
  mutable std::mutex mutex_;  // guards the following
  Shares shares_;
  std::set<std::pair<std::size_t, std::string_view>> by_size_;  // of shares_
  Places places_;
  std::map<const AnswerKey*, WaitingThreads, KeyOrder> in_progress_;  // the keys are those of the claims
  std::list<Reader> readers_;
  std::size_t bytes_ = 0;
  std::uint64_t misses_ = 0, evictions_ = 0;
};

std::size_t AnswerCache::default_size() {
  return std::min<std::uint64_t>(memory_size() / 16, 256u << 20);
}

AnswerCache::AnswerCache(std::size_t max_bytes) : impl_(std::make_unique<Impl>(max_bytes)) {}
AnswerCache::~AnswerCache() = default;

AnswerCache::Reader& AnswerCache::add_reader() {
  return impl_->add_reader();
}
std::size_t AnswerCache::largest() const {
  return impl_->largest();
}
bool AnswerCache::has_too_many_dropped() const {
  return impl_->has_too_many_dropped();
}
AnswerCache::Statistics AnswerCache::statistics() const {
  return impl_->statistics();
}

AnswerPtr find_answer(Context& context, const AnswerKey& key) {
  std::weak_ptr<AnswerCache::Entry>& recent = recent_answer(context.answer_reader, key);
  AnswerEntryPtr entry = recent.lock();
  if (!entry || entry->key != key) {
    entry = context.answer_cache.impl_->find(key);
    if (!entry) return nullptr;
    recent = entry;
  }
  if (!entry->answer) return nullptr;
  count_answer_hit(context.answer_reader, *entry);
  return *answer_in(std::move(entry));
}

// A request claims a large answer only when it has its turn on the workers. Otherwise a caller with a long queue would
// delay all others who need the same answer.
Task<Result<AnswerPtr>> shared_answer(Context& context, const identity::Owner& maker, const AnswerKey& key,
                                      std::uint64_t work, const MakeAnswer& make) {
  AnswerCache::Impl& cache = *context.answer_cache.impl_;
  const bool is_large = work >= kLargeResponse;
  const bool needs_turn = is_large || context.thread_time.is_used_up(context.clock, maker);
  const Mono deadline = context.clock.now() + context.timeout;
  std::optional<ResponseTurn> turn;
  for (;;) {
    auto found = cache.find_or_join(key, context.io, !needs_turn || turn.has_value());
    if (found.claimed) break;
    if (found.waiters) {
      turn.reset();
      co_await found.waiters->timer.async_wait(asio::as_tuple(asio::deferred));
      found.entry = found.waiters->made;
    } else if (!found.entry) {
      CO_TRYV(co_await turn.emplace(context, maker).wait_and_yield(deadline));
    }
    if (found.entry) {
      count_answer_hit(context.answer_reader, *found.entry);
      co_return answer_in(std::move(found.entry));
    }
  }
  AnswerCache::Impl::Claim claim(cache, key, maker.text());
  if (is_large) {
    CO_TRYV(co_await turn->run([&] { claim.make(make); }));
  } else {
    context.thread_time.run(context.clock, maker, [&] { claim.make(make); });
  }
  co_return answer_in(claim.made());
}

}  // namespace cc::service
