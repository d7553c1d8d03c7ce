#include "server/service/configs/mappings.h"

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

Task<Result<Reply<contract::SavedMapping>>> put_mapping(service::Context& context, const service::Call& call,
                                                        Mapping mapping) {
  CO_TRY(const auto done, co_await service::put_mapping(context, call, mapping));
  co_return Reply{contract::SavedMapping{contract::shown_mapping(mapping), done.revision}, head_of(done)};
}

Task<Result<Reply<contract::RemovedMapping>>> delete_mapping(service::Context& context, const service::Call& call,
                                                             contract::MappedName which) {
  CO_TRY(const auto done, co_await service::delete_mapping(context, call, which.kind, which.name));
  co_return Reply{contract::RemovedMapping{std::string(to_string(which.kind)), which.name, done.revision},
                  head_of(done)};
}

}  // namespace

void add_mapping_routes(Routes& routes) {
  routes.serve(contract::kListMappings, list_mappings);
  routes.serve(contract::kPutMapping, put_mapping);
  routes.serve(contract::kDeleteMapping, delete_mapping);
}

}  // namespace cc::api::native
