#include "server/service/configs/transaction.h"

#include <utility>

#include "contract/configs/configs.h"
#include "server/api/native/errors.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

Task<Result<Reply<contract::Committed>>> write_all(service::Context& context, const service::Call& call,
                                                   contract::ConfigWrites writes) {
  service::Transaction transaction{.writes = {}, .comment = std::move(writes.comment), .reads = {}};
  for (contract::ConfigWrite& write : writes.configs) {
    if (write.remove && call.caller->may(Permission::read, write.key.environment, write.key.application)) {
      const std::string key = write.key.to_string();
      const view::PackedRelease* const release = context.view.look_up(key);
      if (release == nullptr || release->deleted()) co_return fail(errors::ConfigToDeleteNotFound{.key = key});
    }
    transaction.writes.push_back({.key = std::move(write.key),
                                  .remove = write.remove,
                                  .content = std::move(write.content).value_or(""),
                                  .format = write.format,
                                  .flags = {},
                                  .expected = write.if_match,
                                  .draft = write.draft_revision,
                                  .may_be_empty = write.may_be_empty.value_or(false)});
  }
  CO_TRY(const service::Change change, co_await service::write_configs(context, call, std::move(transaction)));
  co_return committed_reply(change);
}

}  // namespace

void add_transaction_routes(Routes& routes) {
  routes.serve(contract::kWriteConfigs, write_all,
               {.limits = {.bytes = routes.context().limits.transfer, .values = 10 * contract::ConfigWrites::kMax}});
}

}  // namespace cc::api::native
