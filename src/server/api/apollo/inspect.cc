#include "server/api/apollo/inspect.h"

#include <ranges>
#include <utility>
#include <vector>

#include "server/api/apollo/authentication.h"
#include "server/api/apollo/namespace.h"

namespace cc::api::apollo {
namespace {

// Clients parse a namespace such as rules.yaml themselves. They use all its documents, and the last one wins.
FlatKeyValues merge_text_namespace(const service::PropertySources& sources) {
  FlatDocuments unconditional;
  for (const service::PropertySource& source : std::views::reverse(sources))
    unconditional.push_back({.keys = source.document->keys});
  FlatKeyValues keys;
  merge_documents_into(keys, unconditional, service::kDefaultSpringProfiles, Spelling::spring);
  return keys;
}

}  // namespace

Task<Result<service::ClientPropertySources>> select_namespace_sources(service::ServiceContext& services,
                                                                      const service::RequestContext& ctx,
                                                                      const contract::ExplainKeyRequest& request) {
  const NamespaceSearchScope scope =
      make_search_scope(request.environment, request.application, request.cluster, request.data_center);
  const NamespaceName name = NamespaceName::parse(request.apollo_namespace);
  const bool include_shared = can_read_shared_application(services, *ctx.caller, request.environment);
  const NamespaceReleases served = find_namespace_releases(services, scope, name, include_shared, ctx.instance);

  service::ClientPropertySources found;
  found.has_hidden_shared_configs =
      !include_shared && !services.user_directory->auth_policy().shared_application.empty() &&
      !(served.application_release && name.is_text) &&
      applications_to_search(services, scope, name, true) != applications_to_search(services, scope, name, false);
  std::vector<service::FlatConfigPtr> configs;
  for (const ReleasePtr& release : releases_in_merge_order(served)) {
    CO_TRY(service::FlatConfigPtr config, co_await service::load_config_for_display(services, ctx, release));
    configs.push_back(std::move(config));
  }
  for (const service::FlatConfigPtr& config : std::views::reverse(configs)) {
    for (const FlatDocument& document : std::views::reverse(config->documents)) {
      if (name.is_text || should_merge_document(document, service::kDefaultSpringProfiles))
        found.sources.push_back({.config = config, .document = &document, .name = config->release->address_text});
    }
  }
  if (name.is_text) {
    found.merge_properties = [sources = found.sources](const auto&) {
      return MergedKeys{merge_text_namespace(sources)};
    };
  } else {
    found.merge_properties = [parsed = std::move(configs)](const auto&) { return MergedKeys{merge_items(parsed)}; };
  }
  co_return found;
}

}  // namespace cc::api::apollo
