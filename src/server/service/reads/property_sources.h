// The configs of an application in Spring Boot's order of precedence (documents/merge/source_selection.h), as the
// caller may read them: from the application's cluster or otherwise from `default`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "documents/merge/merged_document.h"
#include "documents/merge/source_selection.h"
#include "server/service/context.h"

namespace cc::service {

// Spring Boot's profile when the application sets none.
inline const std::vector<std::string> kDefaultProfiles{"default"};

struct PropertySourcesRequest {
  std::string environment;
  // the last one wins; the shared application is added with the lowest precedence
  std::vector<std::string> applications;
  std::string cluster;                                   // "": `default`
  std::vector<std::string> profiles = kDefaultProfiles;  // the last one wins
  std::vector<std::string> config_stems{"application"};  // without profile and extension; the last one wins
  std::vector<std::string> config_names{};               // see SourceQuery
};

// The names in "dev, eu". A repeated name counts once, at its first place.
std::vector<std::string> parse_name_list(std::string_view list);

// The configs that the caller's instance gets from the last application of a request, in its cluster and in `default`.
struct ConfigInventory {
  std::vector<std::string> names;  // of those with keys
  Revision latest_revision = 0;    // the latest change of any config there, also a deletion
  bool is_complete = true;         // false: there are too many to list
};
// Empty for a request that authorize_sources() refuses for its profiles or for that application.
ConfigInventory get_config_inventory(ServiceContext& services, const RequestContext& ctx,
                                     const PropertySourcesRequest& request);
// PropertySourcesRequest::names for all of them.
std::vector<std::string> mergeable_config_names(const ConfigInventory& inventory,
                                                const PropertySourcesRequest& request);

// Sets the configs of a request from a person's list: stems as for Spring, or whole names. Without a list it keeps
// `application`, unless the application has only other configs. Returns the names that it leaves out by itself.
std::vector<std::string> apply_config_selection(ServiceContext& services, const RequestContext& ctx,
                                                const std::optional<std::string>& config_list,
                                                PropertySourcesRequest& request);

// One document of a config.
struct PropertySource {
  FlatConfigPtr config;
  const FlatDocument* document = nullptr;
  // "prod/shop/default/application-dev.yml", with " (document #1)" when there are several. Unique within a list.
  std::string name;
};
using PropertySources = std::vector<PropertySource>;  // the first wins

// Whether resolve_sources() could search too long for an I/O thread: see http::Request::try_defer_to_background(). That
// also depends on what the configs import, so it is true for each new search of an owner whose CpuBudget is used up.
bool is_selection_expensive(ServiceContext& services, const RequestContext& ctx, const PropertySourcesRequest& request);

// "" if there is none, or if the caller may not read it.
std::string_view readable_shared_application(const ServiceContext& services, const RequestContext& ctx,
                                             std::string_view environment);
// A number that increases with each change of a config that the request could select, and sometimes with others.
std::uint64_t sources_generation(const ServiceContext& services, const RequestContext& ctx,
                                 const PropertySourcesRequest& request);

// Requires the permission to read all of the applications; a refusal is audited. Also refuses invalid names, and more
// names than allowed in one request.
Result<> authorize_sources(ServiceContext& services, const RequestContext& ctx, const PropertySourcesRequest& request);

struct SelectedSources {
  PropertySources sources;
  // All configs that the request can refer to, in order of precedence: also those without a source, because they were
  // deleted, have no keys, are for other profiles, or are replaced by a config of the cluster.
  std::vector<ConfigPrecedence> config_ranks;
  // Each config that is used, once, in order of precedence. One without a source has no keys, or none for the profiles.
  std::vector<ReleasePtr> releases;
  ResponseCacheKey cache_key;      // of `sources` and `config_ranks`
  std::uint64_t parsed_bytes = 0;  // of the parsed configs
  bool has_placeholders = false;   // not searched for if `parsed_bytes` is kLargeResponseBytes or more
  // The configs that the selection has looked at and that differ between callers, with the release that it has used.
  std::vector<std::pair<std::string, ReleasePtr>> caller_specific_releases;
};
using SelectedSourcesPtr = std::shared_ptr<const SelectedSources>;
// Fails if the caller may not see a secret config among them, because an application must not start without it.
// requires: authorize_sources()
Task<Result<SelectedSourcesPtr>> resolve_sources(ServiceContext& services, const RequestContext& ctx,
                                                 const PropertySourcesRequest& request);

// A release as keys, for a person who looks at what a client gets. It is not recorded as a read, and encrypted values
// stay encrypted. A secret config that the caller may not see is masked (is_masked()), and has one empty document.
// requires: the caller may read the config
Task<Result<FlatConfigPtr>> load_config_for_display(ServiceContext& services, const RequestContext& ctx,
                                                    ReleasePtr release);
// The sources of resolve_sources(), as load_config_for_display() returns them. requires: authorize_sources()
Task<Result<PropertySources>> load_sources_for_display(ServiceContext& services, const RequestContext& ctx,
                                                       const PropertySourcesRequest& request);

// The work of merging the sources, for get_or_build_response(). `expand_placeholders`: placeholders will be replaced.
std::uint64_t estimate_merge_bytes(const SelectedSources& selected, bool expand_placeholders);
// See merge_documents().
FlatKeyValues merge_sources(std::span<const PropertySource> sources);
// `keys`, the result of merge_sources(), after resolve_placeholders().
Result<FlatKeyValues> resolve_source_placeholders(const PropertySources& sources, const FlatKeyValues& keys);
// For render_merged_document(). Valid as long as the sources are.
std::vector<MergeInput> to_merge_inputs(const RequestContext& ctx, const PropertySources& sources);
// Whether one of them is a secret config, or has decrypted values.
bool has_secrets(const PropertySources& sources);
// Those of `names` that are not among the sources: a config can import others.
std::vector<std::string> remove_selected_names(std::vector<std::string> names, const PropertySources& sources);
// The latest revision among them; 0 when there is none.
Revision max_source_revision(const PropertySources& sources);

}  // namespace cc::service
