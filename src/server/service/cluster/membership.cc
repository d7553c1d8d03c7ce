#include "server/service/cluster/membership.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"

namespace cc::service {
namespace {

using MemberChange = consensus::MembershipChange;
using consensus::MemberType;
using Kind = MemberChange::Kind;

AuditAction membership_audit_action(Kind kind) {
  switch (kind) {
    case Kind::add_voter:
    case Kind::add_observer:
      return AuditAction::node_add;
    case Kind::promote:
      return AuditAction::node_promote;
    case Kind::demote:
      return AuditAction::node_demote;
    case Kind::remove:
      return AuditAction::node_remove;
    case Kind::transfer_leadership:
      return AuditAction::node_transfer;
    case Kind::update_address:
    case Kind::step_down:
      break;  // not requested by users
  }
  std::unreachable();
}

std::string membership_audit_target(const MemberChange& change) {
  if (change.kind == Kind::transfer_leadership && change.node_id.empty()) return "any node";
  return change.address.empty() ? fmt::format("node {}", change.node_id)
                                : fmt::format("node {} at {}", change.node_id, change.address);
}

Result<> validate_membership_change(const MemberChange& change) {
  if (change.node_id.empty() && change.kind != Kind::transfer_leadership) {
    return fail(errors::MemberNodeMissing{});
  }
  if (change.kind != Kind::add_voter && change.kind != Kind::add_observer) return {};
  if (const auto address = parse_host_and_port(change.address); address && address->port != 0) return {};
  return fail(errors::InvalidMemberAddress{.address = change.address});
}

Result<> check_new_voter_key(const ServiceContext& services, const NodeId& node) {
  if (!services.keyring ||
      std::ranges::count(services.keyring->observer_grants(), node.text(), &encryption::ObserverKeyGrant::node_id) == 0)
    return {};
  return fail(errors::ObserverMissingVoterKey{.node = node.text()});
}

bool is_already_applied(const consensus::Status& status, const MemberChange& change) {
  if (change.kind == Kind::transfer_leadership) return !change.node_id.empty() && status.leader_id == change.node_id;
  const auto member = std::ranges::find(status.members, change.node_id, &consensus::Status::MemberStatus::id);
  if (member == status.members.end()) return false;
  switch (change.kind) {
    case Kind::add_voter:
      return member->address == change.address && member->type != MemberType::observer;
    case Kind::add_observer:
      return member->address == change.address && member->type == MemberType::observer;
    case Kind::promote:
      return member->type == MemberType::voter;
    case Kind::demote:
      return member->type == MemberType::observer;
    default:
      return false;
  }
}

Task<Result<>> submit_membership_change(ServiceContext& services, const RequestContext& ctx,
                                        const MemberChange& change) {
  auto result = co_await await_log_response(
      services, ctx.deadline, [&](auto timeout, consensus::Log::ResponseCallback on_response) {
        services.raft_cluster->change_membership(
            change, timeout, [on_response = std::move(on_response)](Result<> outcome) mutable {
              outcome ? on_response(std::string()) : on_response(fail(std::move(outcome).error()));
            });
      });
  if (result) co_return Result<>{};
  Error error = std::move(result).error();
  if (error.code == Code::unavailable || error.code == Code::timeout)
    co_return fail(std::move(error).with_advice(errors::MembershipChangeMayComplete{}));
  if (is_already_applied(services.raft_cluster->status(), change)) co_return Result<>{};
  co_return fail(std::move(error));
}

}  // namespace

Task<Result<>> change_membership(ServiceContext& services, const RequestContext& ctx,
                                 consensus::MembershipChange change) {
  const AuditAction action = membership_audit_action(change.kind);
  const std::string target = membership_audit_target(change);
  CO_TRYV(authorize(services, ctx, Permission::operate, action, target));
  CO_TRYV(validate_membership_change(change));
  if (change.kind == Kind::promote) CO_TRYV(check_new_voter_key(services, change.node_id));
  auto result = co_await submit_membership_change(services, ctx, change);
  record_audit(services, ctx, ctx.caller->name, action, target, result ? nullptr : &result.error());
  co_return result;
}

}  // namespace cc::service
