#include "server/service/configs/mappings.h"

#include <string>
#include <utility>

#include "contract/configs/mappings.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

Result<contract::Mappings> list_mappings(service::Context& context, const service::Call& call, contract::Nothing) {
  TRY(const std::vector<Mapping> mappings, service::list_mappings(context, call));
  contract::Mappings shown;
  for (const Mapping& each : mappings)
    shown.items.push_back(contract::shown_mapping(each));
  return shown;
}

// Completes the response. `after`: as for service::preview_mapping().
template <class Body>
Task<Result<Reply<Body>>> mapping_reply(service::Context& context, const service::Call& call, Mapping after, Body body,
                                        ReplyHead head) {
  if (call.dry_run) {
    CO_TRY(body.preview, co_await service::preview_mapping(context, call, std::move(after)));
    head = {.also_after_dry_run = !body.preview.empty()};
  }
  co_return Reply<Body>{std::move(body), std::move(head)};
}

Task<Result<Reply<contract::SavedMapping>>> put_mapping(service::Context& context, const service::Call& call,
                                                        Mapping mapping) {
  CO_TRY(const auto done, co_await service::put_mapping(context, call, mapping));
  const contract::SavedMapping saved{contract::shown_mapping(mapping), done.revision};
  co_return co_await mapping_reply(context, call, mapping, saved, head_of(done));
}

Task<Result<Reply<contract::RemovedMapping>>> delete_mapping(service::Context& context, const service::Call& call,
                                                             contract::MappedName which) {
  CO_TRY(const auto done, co_await service::delete_mapping(context, call, which.kind, which.name));
  const contract::RemovedMapping removed{std::string(to_string(which.kind)), which.name, done.revision};
  const Mapping none{.kind = which.kind, .name = which.name, .target = {}};
  co_return co_await mapping_reply(context, call, none, removed, head_of(done));
}

}  // namespace

void add_mapping_routes(Routes& routes) {
  routes.serve(contract::kListMappings, list_mappings);
  routes.serve(contract::kPutMapping, put_mapping);
  routes.serve(contract::kDeleteMapping, delete_mapping);
}

}  // namespace cc::api::native
