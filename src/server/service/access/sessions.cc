#include "server/service/access/sessions.h"

#include <algorithm>
#include <utility>

#include "server/service/access/key_uses.h"

namespace cc::service {
namespace {

bool may_the_same(const Result<identity::CallerPtr>& before, const Result<identity::CallerPtr>& after) {
  if (!before || !after) return before.has_value() == after.has_value();
  // Equal maps are the same object, since make_user_directory() shares them.
  return (*before)->grants == (*after)->grants && (*before)->application_teams == (*after)->application_teams &&
         (*before)->open_applications == (*after)->open_applications;
}

}  // namespace

const Result<identity::CallerPtr>& Session::caller(const identity::UserDirectoryPtr& directory, Wall now) {
  const bool expired = caller_ && *caller_ && (*caller_)->expires != Wall{} && now >= (*caller_)->expires;
  if (directory_ != directory || expired) {
    caller_ = find_caller(*directory, now);
    directory_ = directory;
  }
  if (now >= note_use_at_) note_use(now);
  return caller_;
}

void Session::note_use(Wall now) {
  if (!caller_) return;
  const identity::Caller& user = **caller_;
  if (key_uses_ == nullptr || user.kind != identity::Caller::Kind::access_key) {
    note_use_at_ = Wall::max();
    return;
  }
  note_use_at_ = now + KeyUses::kPrecision;
  key_uses_->note(key_of_actor(user.name).id, now);
  for (const std::string& name : user.names_of_keys)
    key_uses_->note(key_of_actor(name).id, now);
}

Result<identity::CallerPtr> Session::find_caller(const identity::UserDirectory& directory, Wall now) {
  if (!credential_) {
    TRY(credential_, directory.read(authorization_, address_, now));
  }
  return directory.find_caller(*credential_, address_, now, revoked_since_);
}

identity::Owner Session::owner() const {
  return caller_ && *caller_ ? (*caller_)->owner(address_) : identity::Owner::of_address(address_);
}

// A workload whose key is replaced counts for the old key until its session ends.
void Session::limit(RateLimiters& rates) {
  rate_of_address_ = rates.of_address(address_);
  if (caller_ && *caller_ && (*caller_)->kind != identity::Caller::Kind::anonymous)
    rate_of_user_ = rates.of_user(owner().text());
}

void Session::wake() const {
  for (const auto* wake : waits_)
    (*wake)();
}

Mono::duration until_expiry(const identity::Caller& caller, Wall now, Mono::duration wait) {
  if (caller.expires == Wall{}) return wait;
  // In milliseconds: nanoseconds would overflow for keys that are valid for long.
  const auto valid = caller.expires - now;
  return valid < std::chrono::floor<std::chrono::milliseconds>(wait) ? Mono::duration(valid) : wait;
}

std::size_t Sessions::HashShown::operator()(const Shown& shown) const noexcept {
  const std::hash<std::string_view> hash;
  return hash(shown.authorization) * 31 + hash(shown.address);
}

Result<SessionPtr> Sessions::open(const identity::UserDirectoryPtr& directory, std::string_view authorization,
                                  std::string_view address, Wall now) {
  return open(directory, authorization, std::nullopt, address, now);
}

Result<SessionPtr> Sessions::open(const identity::UserDirectoryPtr& directory, const AccessKey& key,
                                  std::string_view address, Wall now) {
  return open(directory, key.id, identity::Credential{.token = {}, .key_hash = key.secret_hash}, address, now);
}

Result<SessionPtr> Sessions::open(const identity::UserDirectoryPtr& directory, std::string_view authorization,
                                  std::optional<identity::Credential> credential, std::string_view address, Wall now) {
  const bool is_signed = credential.has_value();
  if (const auto known = sessions_.find(Shown{authorization, address, is_signed}); known != sessions_.end()) {
    const auto& caller = known->second->caller(directory, now);
    if (caller) return known->second;
    Error refused = caller.error();
    known->second->wake();
    sessions_.erase(known);
    return fail(std::move(refused));
  }
  auto session = std::make_shared<Session>(authorization, address, revoked_since_);
  session->credential_ = std::move(credential);
  session->key_uses_ = key_uses_;
  if (const auto& caller = session->caller(directory, now); !caller) return fail(caller.error());
  if (rates_ != nullptr) session->limit(*rates_);
  if (sessions_.size() >= forget_at_) forget_unused();
  sessions_.emplace(Shown{session->authorization_, session->address_, is_signed}, session);
  return session;
}

Result<> Sessions::admit_unauthenticated(std::string_view address, Mono now) const {
  const RateLimiterPtr rate = rates_ != nullptr ? rates_->of_address(address) : nullptr;
  return rate ? rate->admit(now) : Result<>();
}

void Sessions::refresh(const identity::UserDirectoryPtr& directory, Wall now) {
  revoked_since_.clear();
  forget_unused();
  for (const auto& [shown, session] : sessions_) {
    if (session->directory_ && session->caller_ && directory->keeps(**session->caller_, *session->directory_)) {
      session->directory_ = directory;
      continue;
    }
    const auto before = session->caller_;
    if (!may_the_same(before, session->caller(directory, now))) session->wake();
  }
}

void Sessions::revoke(const identity::RevokedTokens& tokens, Wall now) {
  if (revoked_since_.size() >= forget_revoked_at_) {
    // Expired tokens are refused anyway.
    std::erase_if(revoked_since_, [&](const auto& token) { return token.second <= now; });
    forget_revoked_at_ = std::max(max_remembered_, 2 * revoked_since_.size());
  }
  revoked_since_.insert(tokens.begin(), tokens.end());
  for (const auto& [shown, session] : sessions_) {
    const auto& caller = session->caller_;
    if (!caller || !tokens.contains((*caller)->token_id)) continue;
    session->directory_.reset();  // must be looked up again
    session->wake();
  }
}

void Sessions::recheck_workloads() {
  for (const auto& [shown, session] : sessions_) {
    if (!session->credential_->workload) continue;
    session->directory_.reset();  // must be looked up again
    session->wake();
  }
}

void Sessions::wake_all() const {
  for (const auto& [shown, session] : sessions_)
    session->wake();
}

void Sessions::forget_unused() {
  std::erase_if(sessions_, [](const auto& item) { return item.second.use_count() == 1; });
  // The remaining sessions are in use: the next cleanup is at twice their number.
  forget_at_ = std::max(max_remembered_, 2 * sessions_.size());
}

}  // namespace cc::service
