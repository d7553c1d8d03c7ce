#include "server/service/current.h"

#include <algorithm>
#include <utility>

#include "model/errors.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/context.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

// A change is acknowledged when the leader has it, and the nodes of the site that received it have it or are stale
// (decision 0046). So a lease proves nothing about the changes of other sites.
bool knows_that_it_is_current(const RaftGroup& group) {
  if (group.alone()) return true;
  if (group.stale()) return false;
  const consensus::Status status = group.status();
  // An observer without a site is a site of its own.
  const auto is_in_first_site = [&](const consensus::Status::Server& server) {
    return server.site == status.servers.front().site &&
           (!server.site.empty() || server.membership != consensus::Membership::observer);
  };
  return status.role == consensus::Role::leader || std::ranges::all_of(status.servers, is_in_first_site);
}

bool is_known_sender(Context& context, const Sender& sender) {
  return !sender.authorization.empty() &&
         context.sessions.open(context.directory, sender.authorization, sender.address, context.clock.wall());
}

Error with_nothing_changed(Error why) {
  why.details = consensus::kNothingChanged;
  return std::move(why).with_advice(errors::NothingWasChanged{});
}

}  // namespace

Current::Current(const Context& context, Mono deadline, bool confirmed)
    : deadline_(deadline), is_confirmed_(confirmed), key_id_(context.keyring ? context.keyring->newest_id() : "") {}

void Current::give_to(Call& call) const {
  call.current = *this;
  call.deadline = std::min(call.deadline, deadline_);
}

Task<Result<Current>> await_current(Context& context, Sender sender, std::optional<Mono> until) {
  const Mono deadline = until.value_or(context.clock.now() + context.timeout);
  if (knows_that_it_is_current(*context.group)) co_return Current(context, deadline);
  Result<Current> current = co_await confirm_current(context, deadline);
  if (current || is_known_sender(context, sender)) co_return current;
  co_return fail(with_nothing_changed(errors::NodeMayBeBehind{}));
}

Task<Result<Current>> confirm_current(Context& context, Mono deadline) {
  Result<> reached = co_await await_what_is_acknowledged(context, deadline, GiveUp::when_left_behind);
  if (reached) co_return Current(context, deadline, true);
  // After `timeout` a client cannot know whether its change was made.
  const bool is_unavailable = reached.error().code == Code::unavailable;
  co_return fail(with_nothing_changed(is_unavailable ? std::move(reached).error() : Error(errors::NodeMayBeBehind{})));
}

Error refusal_of_change(const Context& context, Error refusal) {
  if (refusal.code != Code::unauthenticated || context.group->alone() || !context.group->stale()) return refusal;
  return with_nothing_changed(errors::NodeMayBeBehind{});
}

}  // namespace cc::service
