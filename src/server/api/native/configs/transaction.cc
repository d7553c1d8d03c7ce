#include <utility>

#include "contract/configs/configs.h"
#include "server/api/native/errors.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/configs.h"

namespace cc::api::native {
namespace {

Task<Result<Reply<contract::CommitResponse>>> handle_write_configs(service::ServiceContext& services,
                                                                   const service::RequestContext& ctx,
                                                                   contract::WriteConfigsRequest writes) {
  service::Transaction transaction{.comment = std::move(writes.comment)};
  for (contract::ConfigWrite& write : writes.configs) {
    if (write.remove &&
        ctx.caller->has_permission(Permission::read, write.address.environment, write.address.application)) {
      const std::string address = write.address.to_string();
      const view::PackedRelease* const release = services.view.find_packed(address);
      if (release == nullptr || release->is_deleted()) co_return fail(errors::ConfigToDeleteNotFound{.key = address});
    }
    service::ProposedEdit& edit = transaction.writes.emplace_back(service::ProposedEdit{
        .address = std::move(write.address), .base_release = write.base_release, .expected_revision = write.if_match});
    if (write.remove) {
      edit.source = service::Removal{};
    } else if (write.draft_revision) {
      edit.source = service::FromDraft{*write.draft_revision};
    } else {
      edit.source = service::NewContent{*std::move(write.content), write.format, write.allow_empty.value_or(false)};
    }
  }
  CO_TRY(const service::PublishResult change,
         co_await service::commit_transaction(services, ctx, std::move(transaction)));
  co_return make_commit_reply(change);
}

}  // namespace

void add_transaction_routes(RouteRegistry& routes) {
  routes.add_route(contract::kWriteConfigs, handle_write_configs,
                   {.json_limits = {.max_bytes = routes.services().limits.max_transfer_bytes,
                                    .max_values = 10 * contract::WriteConfigsRequest::kMaxWrites}});
}

}  // namespace cc::api::native
