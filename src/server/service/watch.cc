#include "server/service/watch.h"

#include <algorithm>
#include <utility>

#include "server/service/authorization.h"
#include "server/service/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// Whether all matching configs are in one application.
bool is_one_place(const view::Interest& interest) {
  return !interest.prefix || !parts_of(interest.text).application.empty();
}

Result<> check_interest(const view::Interest& interest, const Limits& limits) {
  if (!interest.prefix) {
    TRYV(ConfigKey::parse(interest.text));
  } else if (interest.text.size() > limits.key()) {
    return fail(
        errors::WatchPrefixTooLong{.prefix = interest.text, .size = interest.text.size(), .limit = limits.key()});
  }
  return {};
}

}  // namespace

Result<> authorize_watch(Context& context, const Call& call, std::span<const view::Interest> interests) {
  if (interests.empty()) return fail(errors::NothingToWatch{});
  if (interests.size() > kMaxInterests) {
    return fail(errors::WatchTooManyItems{.count = interests.size(), .limit = kMaxInterests});
  }
  for (const view::Interest& interest : interests) {
    TRYV(check_interest(interest, context.limits));
    const KeyParts place = parts_of(interest.text);
    if (!is_one_place(interest) && call.caller->may_somewhere(Permission::read, place.environment)) continue;
    TRYV(authorize(context, call, Permission::read, AuditAction::config_watch, interest.text, place.environment,
                   place.application));
  }
  return {};
}

Watch::Watch(Context& context, SessionPtr session, InstanceIdentity who, std::vector<view::Interest> interests,
             InstanceWait instance_wait)
    : context_(context),
      session_(std::move(session)),
      who_(std::move(who)),
      interests_(std::move(interests)),
      timer_(context.io.get_executor()),
      wake_([this] { timer_.cancel(); }),
      instance_wait_(std::move(instance_wait)) {
  if (const auto& caller = session_->caller(context_.directory, context_.clock.wall()); caller) caller_ = *caller;
  session_->add_wait(wake_);
}

Watch::~Watch() {
  session_->remove_wait(wake_);
}

bool Watch::reserve_memory() {
  std::size_t bytes = 0;
  for (const view::Interest& interest : interests_)
    bytes += WatchMemory::of(interest.text);
  const identity::Owner owner = session_->owner();
  release_memory();
  if (auto room = memory_.check(owner, bytes); !room) {
    refused_ = std::move(room).error();
    return false;
  }
  memory_.add(owner, bytes);
  return true;
}

void Watch::release_memory() {
  memory_.remove(memory_.bytes());
}

bool Watch::still_allowed() {
  const auto& caller = session_->caller(context_.directory, context_.clock.wall());
  if (!caller) {
    refused_ = caller.error();
    return false;
  }
  if (*caller == caller_) return true;
  caller_ = *caller;
  for (const view::Interest& interest : interests_) {
    if (!is_one_place(interest)) continue;
    const KeyParts place = parts_of(interest.text);
    if (auto allowed = caller_->require(Permission::read, place.environment, place.application); !allowed) {
      refused_ = std::move(allowed).error();
      return false;
    }
  }
  return true;
}

view::View::Filter Watch::may_see() const {
  return [this](const view::PackedRelease& release) {
    const KeyParts place = parts_of(release.key());
    return caller_->may(Permission::read, place.environment, place.application) &&
           !(release.secret() && caller_->kind == identity::Caller::Kind::anonymous);
  };
}

Mono Watch::end_of_wait(Mono wanted) const {
  const auto longest = instance_wait_.longest();
  return longest ? std::min<Mono>(wanted, context_.clock.now() + *longest) : wanted;
}

bool Watch::must_wait(Mono until) {
  const bool waits = register_wait(until);
  instance_wait_.set_pending(waits);
  return waits;
}

bool Watch::register_wait(Mono until) {
  context_.view.forget(waiter_);
  release_memory();
  if (!still_allowed() || context_.stopping) return false;
  advance(waiter_.unchanged_until());  // the search need not look at the changes of other configs during the wait
  const auto found = context_.view.oldest_change(interests_, may_see(), who_);
  if (found.found) {
    advance(found.revision - 1);  // skips hidden configs at the next call
    return false;
  }
  advance(found.revision);  // the caller may see none of the changes
  if (found.revision < context_.view.revision()) {
    timer_.expires_after(Mono::duration::zero());
    return true;
  }
  const Mono now = context_.clock.now();
  if (now >= until || !reserve_memory()) return false;
  timer_.expires_after(until_expiry(*caller_, context_.clock.wall(), until - now));
  context_.view.wait(waiter_, interests_, wake_, who_);
  return true;
}

bool Watch::has_changes() const {
  return context_.view.oldest_change(interests_, may_see(), who_).found;
}

Watch::Changes Watch::changes(std::size_t limit) {
  auto found = context_.view.changes(interests_, limit, may_see(), who_);
  for (ReleasePtr& release : found.releases)
    release = listed_for(*caller_, std::move(release));
  // The client may have a newer revision from another node: do not return an older one.
  const Revision seen = std::ranges::min(interests_, {}, &view::Interest::after).after;
  return {.releases = std::move(found.releases), .revision = std::max(found.revision, seen)};
}

void Watch::advance(Revision revision) {
  for (view::Interest& interest : interests_)
    interest.after = std::max(interest.after, revision);
}

RevisionWatch::RevisionWatch(Context& context, SessionPtr session, Revision after)
    : context_(context), session_(std::move(session)), after_(after), timer_(context.io.get_executor()), wake_([this] {
        timer_.cancel();
      }) {
  session_->add_wait(wake_);
}

RevisionWatch::~RevisionWatch() {
  session_->remove_wait(wake_);
}

bool RevisionWatch::must_wait(Mono until) {
  const Wall wall = context_.clock.wall();
  const auto& caller = session_->caller(context_.directory, wall);
  const Mono now = context_.clock.now();
  if (!caller || context_.view.revision() > after_ || context_.stopping || now >= until) return false;
  timer_.expires_after(until_expiry(**caller, wall, until - now));
  // Avoids an overflow.
  if (!waiter_.waiting()) context_.view.wait_for(waiter_, std::max(after_ + 1, after_), wake_);
  return true;
}

Result<contract::NewestRevision> RevisionWatch::revision() const {
  const auto& caller = session_->caller(context_.directory, context_.clock.wall());
  if (!caller) return fail(caller.error());
  return contract::NewestRevision{.revision = std::max(context_.view.revision(), after_),
                                  .changed = context_.recently_touched.since(after_, **caller)};
}

}  // namespace cc::service
