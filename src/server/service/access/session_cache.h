// Caches verified credentials, so that repeated requests skip signature checks and JSON parsing. Each I/O thread has
// its own cache. Not thread-safe.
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
#include "server/service/requester_id.h"

namespace cc::service {

class AccessKeyUsageTracker;

// One credential used from one IP address, shared by all such requests. The SessionCache must outlive it.
class Session {
 public:
  Session(std::string_view authorization_header, std::string_view client_ip,
          const identity::RevokedTokens& recently_revoked)
      : authorization_header_(authorization_header), client_ip_(client_ip), recently_revoked_(recently_revoked) {}

  // Returns the caller, looking it up again if the directory has changed or the credential has expired. Counts as a use
  // of the caller's access keys.
  const Result<identity::CallerPtr>& resolve_caller(const identity::UserDirectoryPtr& directory, Timestamp now);

  const std::uint64_t id = next_requester_id();

  // Returns the owner whose quotas the session's requests count against.
  identity::QuotaOwner quota_owner() const;

  // Fails with exhausted if the user or IP address exceeds its rate limit. Call it once per request.
  Result<> check_rate_limit(const Clock& clock) const {
    if (ip_limiter_) TRYV(ip_limiter_->try_acquire(clock.now()));
    if (user_limiter_) TRYV(user_limiter_->try_acquire(clock.now()));
    return {};
  }

  std::size_t change_listener_count() const { return change_listeners_.size(); }

 private:
  friend class SessionCache;
  friend class SessionListener;
  void set_rate_limiters(RateLimiterRegistry& limiters);
  Result<identity::CallerPtr> find_caller(const identity::UserDirectory& directory, Timestamp now);
  void wake_waiters() const;
  void record_key_use(Timestamp now);

  std::string authorization_header_, client_ip_;
  const identity::RevokedTokens& recently_revoked_;
  std::optional<identity::VerifiedCredential> credential_;  // set after it was parsed
  // The directory that `caller_` came from. Holding it prevents reuse of its address, so comparing pointers is safe.
  identity::UserDirectoryPtr directory_;
  Result<identity::CallerPtr> caller_;
  RateLimiterPtr user_limiter_, ip_limiter_;  // null if unlimited
  std::set<const std::function<void()>*> change_listeners_;
  AccessKeyUsageTracker* key_usage_ = nullptr;  // null if uses are not recorded
  Timestamp next_record_at_{};                  // when to record the next use of the access keys
};
using SessionPtr = std::shared_ptr<Session>;

// While it exists, calls `wake` when the session ends, its permissions change, or the node stops. That happens during
// an iteration over the listeners, so `wake` must post any work that adds or destroys one. `session` must outlive it.
class SessionListener {
 public:
  SessionListener(Session& session, std::function<void()> wake) : session_(session), wake_(std::move(wake)) {
    session_.change_listeners_.insert(&wake_);
  }
  SessionListener(const SessionListener&) = delete;
  SessionListener& operator=(const SessionListener&) = delete;
  ~SessionListener() { session_.change_listeners_.erase(&wake_); }

  const std::function<void()>& wake() const { return wake_; }

 private:
  Session& session_;
  const std::function<void()> wake_;
};

// Returns `timeout`, or the time until the caller's credential expires if that is shorter.
SteadyTime::duration clamp_to_credential_expiry(const identity::Caller& caller, Timestamp now,
                                                SteadyTime::duration timeout);

class SessionCache {
 public:
  explicit SessionCache(std::size_t max_entries = 1024)
      : max_entries_(max_entries), sweep_threshold_(max_entries), revoked_sweep_threshold_(max_entries) {}

  // Applies rate limits to sessions opened from now on. `limiters` must outlive this.
  void set_rate_limiters(RateLimiterRegistry& limiters) { limiters_ = &limiters; }
  // Records access key uses for sessions opened from now on. `tracker` must outlive this.
  void set_key_usage_tracker(AccessKeyUsageTracker& tracker) { key_usage_ = &tracker; }
  const AccessKeyUsageTracker* key_usage_tracker() const { return key_usage_; }

  // Returns the session for the value of an Authorization header, or the authentication error.
  Result<SessionPtr> get_or_create(const identity::UserDirectoryPtr& directory, std::string_view authorization_header,
                                   std::string_view client_ip, Timestamp now);
  // Returns the session for a request that was signed with `key`. The signature must already be verified.
  Result<SessionPtr> get_or_create(const identity::UserDirectoryPtr& directory, const AccessKey& key,
                                   std::string_view client_ip, Timestamp now);
  // Returns true if `key` has recently signed a request from this IP address.
  bool has_access_key_session(const AccessKey& key, std::string_view client_ip) const {
    return sessions_.contains(Key{key.id, client_ip, true});
  }
  // Counts a request without valid credentials. Fails with exhausted if its IP address exceeds the rate limit.
  Result<> check_anonymous_rate_limit(std::string_view client_ip, SteadyTime now) const;

  // Call when the directory changes. Looks up all callers again, evicts unused sessions, and wakes waiting requests
  // whose session is no longer valid or whose permissions have changed.
  void refresh(const identity::UserDirectoryPtr& directory, Timestamp now);
  // Ends the sessions of revoked tokens that are still valid in the directory, and wakes their waiting requests.
  void revoke_tokens(const identity::RevokedTokens& tokens, Timestamp now);
  // Call when a token issuer withdraws a key. Invalidates the callers of workloads and wakes their waiting requests.
  void revalidate_workload_tokens();
  void notify_all_listeners() const;  // when the node stops, or mappings of names have changed

  std::size_t size() const { return sessions_.size(); }

 private:
  struct Key {
    std::string_view authorization_header, client_ip;
    // If set, `authorization_header` is an access key ID. The ID is not secret, so a header must never match such an
    // entry.
    bool is_signed = false;
    bool operator==(const Key&) const = default;
  };
  struct KeyHash {
    std::size_t operator()(const Key& key) const noexcept;
  };
  Result<SessionPtr> get_or_create(const identity::UserDirectoryPtr& directory, std::string_view authorization_header,
                                   std::optional<identity::VerifiedCredential> credential, std::string_view client_ip,
                                   Timestamp now);
  void evict_unused();

  std::unordered_map<Key, SessionPtr, KeyHash> sessions_;  // keys refer to strings of the values
  identity::RevokedTokens recently_revoked_;               // tokens revoked since the directory was created
  RateLimiterRegistry* limiters_ = nullptr;                // null if there are no rate limits
  AccessKeyUsageTracker* key_usage_ = nullptr;             // null if uses are not recorded
  std::size_t max_entries_;
  // Number of entries at which unused ones are removed.
  std::size_t sweep_threshold_, revoked_sweep_threshold_;
};

}  // namespace cc::service
