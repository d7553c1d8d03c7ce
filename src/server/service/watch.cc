#include "server/service/watch.h"

#include <algorithm>
#include <utility>

#include "server/service/authorization.h"
#include "server/service/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// Whether all matching configs are in one application.
bool is_single_application(const view::WatchKey& watch_key) {
  return !watch_key.is_prefix || !split_config_address(watch_key.address).application.empty();
}

Result<> validate_watch_key(const view::WatchKey& watch_key, const SizeLimits& limits) {
  if (!watch_key.is_prefix) {
    TRYV(ConfigAddress::parse(watch_key.address));
  } else if (watch_key.address.size() > limits.max_address_bytes()) {
    return fail(errors::WatchPrefixTooLong{
        .prefix = watch_key.address, .size = watch_key.address.size(), .limit = limits.max_address_bytes()});
  }
  return {};
}

}  // namespace

Result<> authorize_watch(ServiceContext& services, const RequestContext& ctx,
                         std::span<const view::WatchKey> watch_keys) {
  if (watch_keys.empty()) return fail(errors::NothingToWatch{});
  if (watch_keys.size() > kMaxWatchKeys) {
    return fail(errors::WatchTooManyItems{.count = watch_keys.size(), .limit = kMaxWatchKeys});
  }
  for (const view::WatchKey& watch_key : watch_keys) {
    TRYV(validate_watch_key(watch_key, services.limits));
    const ConfigAddressParts parts = split_config_address(watch_key.address);
    if (!is_single_application(watch_key) && ctx.caller->has_permission_anywhere(Permission::read, parts.environment))
      continue;
    TRYV(authorize(services, ctx, Permission::read, AuditAction::config_watch, watch_key.address, parts.environment,
                   parts.application));
  }
  return {};
}

Watch::Watch(ServiceContext& services, SessionPtr session, InstanceIdentity instance,
             std::vector<view::WatchKey> watch_keys, InstanceWaitGuard wait_guard)
    : services_(services),
      session_(std::move(session)),
      instance_(std::move(instance)),
      watch_keys_(std::move(watch_keys)),
      wait_guard_(std::move(wait_guard)) {
  if (const auto& caller = session_->resolve_caller(services_.user_directory, services_.clock.wall_time()); caller)
    caller_ = *caller;
}

bool Watch::reserve_memory() {
  std::size_t bytes = 0;
  for (const view::WatchKey& watch_key : watch_keys_)
    bytes += WatchMemoryBudget::estimate_bytes(watch_key.address);
  const identity::QuotaOwner owner = session_->quota_owner();
  release_memory();
  if (auto capacity = memory_reservation_.check_capacity(owner, bytes); !capacity) {
    error_ = std::move(capacity).error();
    return false;
  }
  memory_reservation_.grow(owner, bytes);
  return true;
}

void Watch::release_memory() {
  memory_reservation_.shrink(memory_reservation_.bytes());
}

bool Watch::reauthorize() {
  const auto& caller = session_->resolve_caller(services_.user_directory, services_.clock.wall_time());
  if (!caller) {
    error_ = caller.error();
    return false;
  }
  if (*caller == caller_) return true;
  caller_ = *caller;
  for (const view::WatchKey& watch_key : watch_keys_) {
    if (!is_single_application(watch_key)) continue;
    const ConfigAddressParts parts = split_config_address(watch_key.address);
    if (auto allowed = caller_->require_permission(Permission::read, parts.environment, parts.application); !allowed) {
      error_ = std::move(allowed).error();
      return false;
    }
  }
  return true;
}

view::ConfigView::ReleaseFilter Watch::visibility_filter() const {
  return [this](const view::PackedRelease& release) {
    const ConfigAddressParts parts = split_config_address(release.address());
    return caller_->has_permission(Permission::read, parts.environment, parts.application) &&
           (!release.is_secret() || can_list_secret_configs(*caller_));
  };
}

SteadyTime Watch::clamp_deadline(SteadyTime requested, std::optional<SteadyTime> started_at) const {
  const auto max_wait = wait_guard_.max_wait_duration();
  return max_wait ? std::min<SteadyTime>(requested, started_at.value_or(services_.clock.now()) + *max_wait) : requested;
}

bool Watch::arm_if_unchanged(SteadyTime deadline) {
  const bool waits = register_wait(deadline);
  wait_guard_.set_response_pending(waits);
  return waits;
}

bool Watch::register_wait(SteadyTime deadline) {
  services_.view.remove_waiter(waiter_);
  release_memory();
  if (!reauthorize() || services_.stopping) return false;
  advance_to(waiter_.synced_revision());  // the search need not look at the changes of other configs during the wait
  const auto found = services_.view.find_oldest_change(watch_keys_, visibility_filter(), instance_);
  if (found.found) {
    advance_to(found.revision - 1);  // skips hidden configs at the next call
    return false;
  }
  advance_to(found.revision);  // the caller may see none of the changes
  // The search stopped early. Yield to other connections, and continue in the next call.
  if (found.revision < services_.view.revision()) {
    timer_.expires_after(SteadyTime::duration::zero());
    return true;
  }
  const SteadyTime now = services_.clock.now();
  if (now >= deadline || !reserve_memory()) return false;
  timer_.expires_after(clamp_to_credential_expiry(*caller_, services_.clock.wall_time(), deadline - now));
  services_.view.add_change_waiter(waiter_, watch_keys_, listener_.wake(), instance_);
  return true;
}

bool Watch::has_changes() const {
  return services_.view.find_oldest_change(watch_keys_, visibility_filter(), instance_).found;
}

Watch::Changes Watch::collect_changes(std::size_t limit) {
  auto found = services_.view.find_changes(watch_keys_, limit, visibility_filter(), instance_);
  for (ReleasePtr& release : found.releases)
    release = redact_for_listing(*caller_, std::move(release));
  // The client may have a newer revision from another node: do not return an older one.
  const Revision seen = std::ranges::min(watch_keys_, {}, &view::WatchKey::after_revision).after_revision;
  return {.releases = std::move(found.releases), .resume_revision = std::max(found.revision, seen)};
}

void Watch::advance_to(Revision revision) {
  for (view::WatchKey& watch_key : watch_keys_)
    watch_key.after_revision = std::max(watch_key.after_revision, revision);
}

RevisionWatch::RevisionWatch(ServiceContext& services, SessionPtr session, Revision after_revision)
    : services_(services), session_(std::move(session)), after_revision_(after_revision) {}

bool RevisionWatch::arm_if_unchanged(SteadyTime deadline) {
  const Timestamp wall = services_.clock.wall_time();
  const auto& caller = session_->resolve_caller(services_.user_directory, wall);
  const SteadyTime now = services_.clock.now();
  if (!caller || services_.view.revision() > after_revision_ || services_.stopping || now >= deadline) return false;
  timer_.expires_after(clamp_to_credential_expiry(**caller, wall, deadline - now));
  // Avoids an overflow.
  if (!waiter_.is_waiting())
    services_.view.add_revision_waiter(waiter_, std::max(after_revision_ + 1, after_revision_), listener_.wake());
  return true;
}

Result<contract::WatchRevisionsResponse> RevisionWatch::make_response() const {
  const auto& caller = session_->resolve_caller(services_.user_directory, services_.clock.wall_time());
  if (!caller) return fail(caller.error());
  return contract::WatchRevisionsResponse{.revision = std::max(services_.view.revision(), after_revision_),
                                          .changed = services_.recent_commits.changes_since(after_revision_, **caller)};
}

}  // namespace cc::service
