#include "server/service/configs/mappings.h"

#include <utility>

#include <fmt/format.h>

#include "model/name_check.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

Result<> authorize_mapping(Context& context, const Call& call, AuditAction action, MappingKind kind,
                           std::string_view name) {
  return authorize(context, call, Permission::manage_environments, action, fmt::format("{}/{}", to_string(kind), name));
}

}  // namespace

Result<std::vector<Mapping>> list_mappings(Context& context, const Call& call) {
  TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::mapping_list));
  std::vector<Mapping> mappings = context.mappings->all();
  std::erase_if(mappings, [&](const Mapping& each) {
    // It could be the name of a secret config.
    if (each.kind == MappingKind::nacos_data_id && call.caller->kind == identity::Caller::Kind::anonymous) return true;
    const auto target_if = [&](MappingKind kind) { return each.kind == kind ? std::string_view(each.target) : ""; };
    return !call.caller->may_somewhere(Permission::read, target_if(MappingKind::nacos_namespace),
                                       target_if(MappingKind::nacos_group));
  });
  return mappings;
}

Task<Result<CommitResult>> put_mapping(Context& context, const Call& call, Mapping mapping) {
  CO_TRYV(authorize_mapping(context, call, AuditAction::mapping_put, mapping.kind, mapping.name));
  CO_TRYV(check(mapping));
  CO_TRYV(check_nfc(mapping.target, "target"));
  log::Command command;
  log::PutMapping& what = *command.mutable_put_mapping();
  what.set_kind(std::string(to_string(mapping.kind)));
  what.set_name(std::move(mapping.name));
  what.set_target(std::move(mapping.target));
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> delete_mapping(Context& context, const Call& call, MappingKind kind, std::string name) {
  CO_TRYV(authorize_mapping(context, call, AuditAction::mapping_delete, kind, name));
  CO_TRYV(check_mapped_name(kind, name));
  log::Command command;
  log::DeleteMapping& what = *command.mutable_delete_mapping();
  what.set_kind(std::string(to_string(kind)));
  what.set_name(std::move(name));
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
