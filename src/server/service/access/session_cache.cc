#include "server/service/access/session_cache.h"

#include <algorithm>
#include <utility>

#include "server/service/access/key_usage.h"

namespace cc::service {
namespace {

bool has_same_permissions(const Result<identity::CallerPtr>& before, const Result<identity::CallerPtr>& after) {
  if (!before || !after) return before.has_value() == after.has_value();
  // Equal maps are the same object, since make_user_directory() shares them.
  return (*before)->grants == (*after)->grants && (*before)->application_teams == (*after)->application_teams &&
         (*before)->public_applications == (*after)->public_applications;
}

}  // namespace

const Result<identity::CallerPtr>& Session::resolve_caller(const identity::UserDirectoryPtr& directory, Timestamp now) {
  const bool expired = caller_ && *caller_ && (*caller_)->expires_at != Timestamp{} && now >= (*caller_)->expires_at;
  if (directory_ != directory || expired) {
    caller_ = find_caller(*directory, now);
    directory_ = directory;
  }
  if (now >= next_record_at_) record_key_use(now);
  return caller_;
}

void Session::record_key_use(Timestamp now) {
  if (!caller_) return;
  const identity::Caller& user = **caller_;
  if (key_usage_ == nullptr || user.kind != identity::Caller::Kind::access_key) {
    next_record_at_ = Timestamp::max();
    return;
  }
  next_record_at_ = now + AccessKeyUsageTracker::kRecordInterval;
  key_usage_->record_use(parse_access_key_actor(user.name).id, now);
  for (const std::string& name : user.access_key_names)
    key_usage_->record_use(parse_access_key_actor(name).id, now);
}

Result<identity::CallerPtr> Session::find_caller(const identity::UserDirectory& directory, Timestamp now) {
  if (!credential_) {
    TRY(credential_, directory.verify_credential(authorization_header_, client_ip_, now));
  }
  return directory.resolve_caller(*credential_, client_ip_, now, recently_revoked_);
}

identity::QuotaOwner Session::quota_owner() const {
  return caller_ && *caller_ ? (*caller_)->quota_owner(client_ip_) : identity::QuotaOwner::from_ip(client_ip_);
}

// A workload whose key is replaced counts for the old key until its session ends.
void Session::set_rate_limiters(RateLimiterRegistry& limiters) {
  ip_limiter_ = limiters.ip_limiter(client_ip_);
  if (caller_ && *caller_ && (*caller_)->kind != identity::Caller::Kind::anonymous)
    user_limiter_ = limiters.user_limiter(quota_owner().id());
}

void Session::wake_waiters() const {
  for (const auto* wake : change_listeners_)
    (*wake)();
}

SteadyTime::duration clamp_to_credential_expiry(const identity::Caller& caller, Timestamp now,
                                                SteadyTime::duration timeout) {
  if (caller.expires_at == Timestamp{}) return timeout;
  // In milliseconds: nanoseconds would overflow for keys that are valid for long.
  const auto remaining = caller.expires_at - now;
  return remaining < std::chrono::floor<std::chrono::milliseconds>(timeout) ? SteadyTime::duration(remaining) : timeout;
}

std::size_t SessionCache::KeyHash::operator()(const Key& key) const noexcept {
  const std::hash<std::string_view> hash;
  return hash(key.authorization_header) * 31 + hash(key.client_ip);
}

Result<SessionPtr> SessionCache::get_or_create(const identity::UserDirectoryPtr& directory,
                                               std::string_view authorization_header, std::string_view client_ip,
                                               Timestamp now) {
  return get_or_create(directory, authorization_header, std::nullopt, client_ip, now);
}

Result<SessionPtr> SessionCache::get_or_create(const identity::UserDirectoryPtr& directory, const AccessKey& key,
                                               std::string_view client_ip, Timestamp now) {
  return get_or_create(directory, key.id,
                       identity::VerifiedCredential{.token_claims = {}, .access_key_hash = key.secret_hash}, client_ip,
                       now);
}

Result<SessionPtr> SessionCache::get_or_create(const identity::UserDirectoryPtr& directory,
                                               std::string_view authorization_header,
                                               std::optional<identity::VerifiedCredential> credential,
                                               std::string_view client_ip, Timestamp now) {
  const bool is_signed = credential.has_value();
  if (const auto it = sessions_.find(Key{authorization_header, client_ip, is_signed}); it != sessions_.end()) {
    const auto& caller = it->second->resolve_caller(directory, now);
    if (caller) return it->second;
    Error error = caller.error();
    it->second->wake_waiters();
    sessions_.erase(it);
    return fail(std::move(error));
  }
  auto session = std::make_shared<Session>(authorization_header, client_ip, recently_revoked_);
  session->credential_ = std::move(credential);
  session->key_usage_ = key_usage_;
  if (const auto& caller = session->resolve_caller(directory, now); !caller) return fail(caller.error());
  if (limiters_ != nullptr) session->set_rate_limiters(*limiters_);
  if (sessions_.size() >= sweep_threshold_) evict_unused();
  sessions_.emplace(Key{session->authorization_header_, session->client_ip_, is_signed}, session);
  return session;
}

Result<> SessionCache::check_anonymous_rate_limit(std::string_view client_ip, SteadyTime now) const {
  const RateLimiterPtr limiter = limiters_ != nullptr ? limiters_->ip_limiter(client_ip) : nullptr;
  return limiter ? limiter->try_acquire(now) : Result<>();
}

void SessionCache::refresh(const identity::UserDirectoryPtr& directory, Timestamp now) {
  recently_revoked_.clear();
  evict_unused();
  for (const auto& [key, session] : sessions_) {
    if (session->directory_ && session->caller_ &&
        directory->is_caller_unchanged(**session->caller_, *session->directory_)) {
      session->directory_ = directory;
      continue;
    }
    const auto before = session->caller_;
    if (!has_same_permissions(before, session->resolve_caller(directory, now))) session->wake_waiters();
  }
}

void SessionCache::revoke_tokens(const identity::RevokedTokens& tokens, Timestamp now) {
  if (recently_revoked_.size() >= revoked_sweep_threshold_) {
    // Expired tokens are rejected anyway.
    std::erase_if(recently_revoked_, [&](const auto& token) { return token.second <= now; });
    revoked_sweep_threshold_ = std::max(max_entries_, 2 * recently_revoked_.size());
  }
  recently_revoked_.insert(tokens.begin(), tokens.end());
  for (const auto& [key, session] : sessions_) {
    const auto& caller = session->caller_;
    if (!caller || !tokens.contains((*caller)->token_id)) continue;
    session->directory_.reset();  // must be looked up again
    session->wake_waiters();
  }
}

void SessionCache::revalidate_workload_tokens() {
  for (const auto& [key, session] : sessions_) {
    if (!session->credential_->workload) continue;
    session->directory_.reset();  // must be looked up again
    session->wake_waiters();
  }
}

void SessionCache::notify_all_listeners() const {
  for (const auto& [key, session] : sessions_)
    session->wake_waiters();
}

void SessionCache::evict_unused() {
  std::erase_if(sessions_, [](const auto& item) { return item.second.use_count() == 1; });
  // The remaining sessions are in use: the next cleanup is at twice their number.
  sweep_threshold_ = std::max(max_entries_, 2 * sessions_.size());
}

}  // namespace cc::service
