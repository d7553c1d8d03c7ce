// Cache of verified credentials: a known one needs no HMAC and no JSON parsing. Each I/O thread has its own. Not
// thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/clock.h"
#include "base/result.h"
#include "server/identity/user_directory.h"
#include "server/service/access/rate_limiter.h"
#include "server/service/reader_id.h"

namespace cc::service {

class KeyUsageTracker;

// One credential from one address. Shared by all requests that use it. The Sessions must outlive it.
class Session {
 public:
  Session(std::string_view authorization, std::string_view client_ip, const identity::RevokedTokens& recently_revoked)
      : authorization_(authorization), client_ip_(client_ip), recently_revoked_(recently_revoked) {}

  // The caller. It is looked up again when the directory has changed or the credential has expired. Counts as
  // a use of its access keys.
  const Result<identity::CallerPtr>& resolve_caller(const identity::UserDirectoryPtr& directory, Timestamp now);

  const std::uint64_t id = next_reader_id();

  // Whose quotas its requests use.
  identity::Owner owner() const;

  // exhausted when the user or the address exceeds its rate limit. Call it once for each request.
  Result<> check_rate_limit(const Clock& clock) const {
    if (ip_limiter_) TRYV(ip_limiter_->try_acquire(clock.now()));
    if (user_limiter_) TRYV(user_limiter_->try_acquire(clock.now()));
    return {};
  }

  // Registers a callback of a waiting request. It is called when the session ends, when its permissions change, and
  // when the node stops. It must not destroy the waiting request or add another one: it posts.
  void add_waiter(const std::function<void()>& wake) { waiters_.insert(&wake); }
  void remove_waiter(const std::function<void()>& wake) { waiters_.erase(&wake); }
  std::size_t waiter_count() const { return waiters_.size(); }

 private:
  friend class SessionCache;
  void set_rate_limiters(RateLimiterRegistry& limiters);
  Result<identity::CallerPtr> find_caller(const identity::UserDirectory& directory, Timestamp now);
  void wake_waiters() const;
  void record_key_use(Timestamp now);

  std::string authorization_, client_ip_;
  const identity::RevokedTokens& recently_revoked_;
  std::optional<identity::Credential> credential_;  // set after it was parsed
  // the directory in which `caller_` was found; held, so that its address is not reused
  identity::UserDirectoryPtr directory_;
  Result<identity::CallerPtr> caller_;
  RateLimiterPtr user_limiter_, ip_limiter_;  // null: unlimited
  std::set<const std::function<void()>*> waiters_;
  KeyUsageTracker* key_usage_ = nullptr;  // null: uses are not noted
  Timestamp next_record_at_{};            // not before this time
};
using SessionPtr = std::shared_ptr<Session>;

// `timeout`, or the time until the caller's credential expires, if that is shorter.
SteadyTime::duration clamp_to_expiry(const identity::Caller& caller, Timestamp now, SteadyTime::duration timeout);

class SessionCache {
 public:
  explicit SessionCache(std::size_t max_entries = 1024)
      : max_entries_(max_entries), sweep_threshold_(max_entries), revoked_sweep_threshold_(max_entries) {}

  // Applies rate limits to sessions opened from now on. `limiters` must outlive this.
  void set_rate_limiters(RateLimiterRegistry& limiters) { limiters_ = &limiters; }
  // The same for noting the uses of access keys.
  void set_key_usage_tracker(KeyUsageTracker& tracker) { key_usage_ = &tracker; }
  const KeyUsageTracker* key_usage_tracker() const { return key_usage_; }

  // `authorization` and `client_ip` as for UserDirectory::authenticate. Returns its error.
  Result<SessionPtr> get_or_create(const identity::UserDirectoryPtr& directory, std::string_view authorization,
                                   std::string_view client_ip, Timestamp now);
  // For an access key that was recognised by a signature; the key itself was not sent.
  Result<SessionPtr> get_or_create(const identity::UserDirectoryPtr& directory, const AccessKey& key,
                                   std::string_view client_ip, Timestamp now);
  // Whether this key has recently signed a request from this address.
  bool has_signed_session(const AccessKey& key, std::string_view client_ip) const {
    return sessions_.contains(Key{key.id, client_ip, true});
  }
  // exhausted when requests without valid credentials from this address exceed the rate limit.
  Result<> check_anonymous_rate_limit(std::string_view client_ip, SteadyTime now) const;

  // For a new directory: looks up all callers again, removes unused sessions, and wakes waiting requests whose session
  // is no longer valid or whose permissions have changed.
  void refresh(const identity::UserDirectoryPtr& directory, Timestamp now);
  // Ends the sessions of revoked tokens that are still valid in the directory, and wakes their waiting requests.
  void revoke_tokens(const identity::RevokedTokens& tokens, Timestamp now);
  // After an issuer has withdrawn a key: looks up the callers of workloads again, and wakes their waiting requests.
  void recheck_workloads();
  void wake_all() const;  // when the node stops, or mappings of names have changed

  std::size_t size() const { return sessions_.size(); }

 private:
  struct Key {
    std::string_view authorization, client_ip;
    bool is_signed = false;  // then `authorization` is the ID of an access key, which is no secret
    bool operator==(const Key&) const = default;
  };
  struct KeyHash {
    std::size_t operator()(const Key& key) const noexcept;
  };
  Result<SessionPtr> get_or_create(const identity::UserDirectoryPtr& directory, std::string_view authorization,
                                   std::optional<identity::Credential> credential, std::string_view client_ip,
                                   Timestamp now);
  void evict_unused();

  std::unordered_map<Key, SessionPtr, KeyHash> sessions_;  // keys refer to strings of the values
  identity::RevokedTokens recently_revoked_;               // tokens revoked since the directory was created
  RateLimiterRegistry* limiters_ = nullptr;                // null: no rate limits
  KeyUsageTracker* key_usage_ = nullptr;                   // null: uses are not noted
  std::size_t max_entries_;
  // Number of entries at which unused ones are removed.
  std::size_t sweep_threshold_, revoked_sweep_threshold_;
};

}  // namespace cc::service
