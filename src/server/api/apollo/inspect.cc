#include "server/api/apollo/inspect.h"

#include <ranges>
#include <utility>
#include <vector>

#include "server/api/apollo/authentication.h"
#include "server/api/apollo/namespace.h"

namespace cc::api::apollo {
namespace {

// Clients parse a namespace such as rules.yaml themselves. They use all its documents, and the last one wins.
FlatKeys keys_of_text_namespace(const service::PropertySources& sources) {
  FlatDocuments unconditional;
  for (const service::PropertySource& source : std::views::reverse(sources))
    unconditional.push_back({.keys = source.document->keys});
  FlatKeys keys;
  merge(keys, unconditional, service::kNoProfile);
  return keys;
}

}  // namespace

Task<Result<service::ClientSources>> select_namespace_sources(service::Context& context, const service::Call& call,
                                                              const contract::KeyToExplain& wanted) {
  const Place place = place_of(wanted.environment, wanted.application, wanted.cluster, wanted.data_center);
  const Namespace name = Namespace::parse(wanted.apollo_namespace);
  const bool with_shared = reads_shared(context, *call.caller, wanted.environment);
  const Found given = given_of(find_namespace(context, place, name, with_shared), call.instance);

  service::ClientSources found;
  found.lacks_shared = !with_shared && !context.directory->policy().shared_application.empty() &&
                       !(given.own && name.is_text) &&
                       applications_of(context, place, name, true) != applications_of(context, place, name, false);
  std::vector<service::FlatConfigPtr> configs;
  for (const ReleasePtr& release : in_merge_order(given)) {
    CO_TRY(service::FlatConfigPtr config, co_await service::inspect_config(context, call, release));
    configs.push_back(std::move(config));
  }
  for (const service::FlatConfigPtr& config : std::views::reverse(configs)) {
    for (const FlatDocument& document : std::views::reverse(config->documents)) {
      if (name.is_text || is_merged(document, service::kNoProfile))
        found.sources.push_back({.config = config, .document = &document, .name = config->release->key_text});
    }
  }
  if (name.is_text) {
    found.merge = [sources = found.sources] { return keys_of_text_namespace(sources); };
  } else {
    found.merge = [all = std::move(configs)] { return merged_items(all); };
  }
  co_return found;
}

}  // namespace cc::api::apollo
