#include "server/service/cluster/membership.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/cluster/errors.h"

namespace cc::service {
namespace {

using GroupChange = consensus::Change;
using consensus::Membership;
using Kind = GroupChange::Kind;

AuditAction action_of(Kind kind) {
  switch (kind) {
    case Kind::add:
    case Kind::add_observer:
      return AuditAction::node_add;
    case Kind::promote:
      return AuditAction::node_promote;
    case Kind::demote:
      return AuditAction::node_demote;
    case Kind::remove:
      return AuditAction::node_remove;
    case Kind::transfer:
      return AuditAction::node_transfer;
    case Kind::readdress:
    case Kind::step_down:
      break;  // not requested by users
  }
  std::unreachable();
}

std::string target_of(const GroupChange& change) {
  if (change.kind == Kind::transfer && change.node.empty()) return "any node";
  return change.address.empty() ? fmt::format("node {}", change.node)
                                : fmt::format("node {} at {}", change.node, change.address);
}

Result<> check(const GroupChange& change) {
  if (change.node.empty() && change.kind != Kind::transfer) {
    return fail(errors::MemberNodeMissing{});
  }
  if (change.kind != Kind::add && change.kind != Kind::add_observer) return {};
  if (const auto address = parse_host_and_port(change.address); address && address->port != 0) return {};
  return fail(errors::InvalidMemberAddress{.address = change.address});
}

Result<> check_key_of_new_voter(const Context& context, const NodeId& node) {
  if (!context.keyring || std::ranges::count(context.keyring->observers(), node.text(), &sealing::Observer::node) == 0)
    return {};
  return fail(errors::ObserverLacksKeyOfVoters{.node = node.text()});
}

// Whether the group is already in the requested state.
bool is_so(const consensus::Status& status, const GroupChange& change) {
  if (change.kind == Kind::transfer) return !change.node.empty() && status.leader_id == change.node;
  const auto member = std::ranges::find(status.servers, change.node, &consensus::Status::Server::id);
  if (member == status.servers.end()) return false;
  switch (change.kind) {
    case Kind::add:
      return member->address == change.address && member->membership != Membership::observer;
    case Kind::add_observer:
      return member->address == change.address && member->membership == Membership::observer;
    case Kind::promote:
      return member->membership == Membership::voter;
    case Kind::demote:
      return member->membership == Membership::observer;
    default:
      return false;
  }
}

Task<Result<>> ask_group(Context& context, const Call& call, const GroupChange& change) {
  auto done = co_await await_log(context, call.deadline, [&](auto timeout, consensus::Log::Answer answer) {
    context.group->change(change, timeout, [answer = std::move(answer)](Result<> how) mutable {
      how ? answer(std::string()) : answer(fail(std::move(how).error()));
    });
  });
  if (done) co_return Result<>{};
  Error error = std::move(done).error();
  if (error.code == Code::unavailable || error.code == Code::timeout)
    co_return fail(std::move(error).with_advice(errors::MembershipChangeMayComplete{}));
  if (is_so(context.group->status(), change)) co_return Result<>{};
  co_return fail(std::move(error));
}

}  // namespace

Task<Result<>> change_group(Context& context, const Call& call, consensus::Change change) {
  const AuditAction action = action_of(change.kind);
  const std::string target = target_of(change);
  CO_TRYV(authorize(context, call, Permission::operate, action, target));
  CO_TRYV(check(change));
  if (change.kind == Kind::promote) CO_TRYV(check_key_of_new_voter(context, change.node));
  auto done = co_await ask_group(context, call, change);
  record_audit(context, call, call.caller->name, action, target, done ? nullptr : &done.error());
  co_return done;
}

}  // namespace cc::service
