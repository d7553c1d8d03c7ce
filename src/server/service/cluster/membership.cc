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
using MembershipKind = MemberChange::Kind;

AuditAction membership_audit_action(MembershipKind kind) {
  switch (kind) {
    case MembershipKind::add_voter:
    case MembershipKind::add_observer:
      return AuditAction::node_add;
    case MembershipKind::promote:
      return AuditAction::node_promote;
    case MembershipKind::demote:
      return AuditAction::node_demote;
    case MembershipKind::remove:
      return AuditAction::node_remove;
    case MembershipKind::transfer_leadership:
      return AuditAction::node_transfer;
    case MembershipKind::update_address:
    case MembershipKind::step_down:
      break;  // not requested by users
  }
  std::unreachable();
}

std::string membership_audit_target(const MemberChange& change) {
  if (change.kind == MembershipKind::transfer_leadership && change.node_id.empty()) return "any node";
  return change.address.empty() ? fmt::format("node {}", change.node_id)
                                : fmt::format("node {} at {}", change.node_id, change.address);
}

Result<> validate_membership_change(const MemberChange& change) {
  if (change.node_id.empty() && change.kind != MembershipKind::transfer_leadership) {
    return fail(errors::MemberNodeMissing{});
  }
  if (change.kind != MembershipKind::add_voter && change.kind != MembershipKind::add_observer) return {};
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
  if (change.kind == MembershipKind::transfer_leadership)
    return !change.node_id.empty() && status.leader_id == change.node_id;
  const auto member = std::ranges::find(status.members, change.node_id, &consensus::Status::MemberStatus::id);
  if (member == status.members.end()) return false;
  switch (change.kind) {
    case MembershipKind::add_voter:
      return member->address == change.address && member->type != MemberType::observer;
    case MembershipKind::add_observer:
      return member->address == change.address && member->type == MemberType::observer;
    case MembershipKind::promote:
      return member->type == MemberType::voter;
    case MembershipKind::demote:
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
  if (change.kind == MembershipKind::promote) CO_TRYV(check_new_voter_key(services, change.node_id));
  auto result = co_await submit_membership_change(services, ctx, change);
  record_audit(services, ctx, ctx.caller->name, action, target, result ? nullptr : &result.error());
  co_return result;
}

}  // namespace cc::service
