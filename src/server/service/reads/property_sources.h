// Selects an application's configs in their order of precedence (see documents/merge/source_selection.h), as the
// caller may read them. Each comes from the requested cluster, or else from `default`.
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
#include "server/service/instances/merge_selection.h"

namespace cc::service {

// Spring Boot's profile when the application sets none.
inline const std::vector<std::string> kDefaultSpringProfiles{"default"};

struct PropertySourcesRequest {
  std::string environment;
  // The last one wins. The shared application is added with the lowest precedence.
  std::vector<std::string> applications;
  std::string cluster;                                         // empty means `default`
  std::vector<std::string> profiles = kDefaultSpringProfiles;  // the last one wins
  std::vector<std::string> config_base_names{"application"};   // without profile and extension; the last one wins
  // If set, these are merged in place of `config_base_names`. Only `names` and `is_explicit` are used.
  std::optional<NamedConfigs> named_configs{};
};

// Splits a list such as "dev, eu". Keeps only the first occurrence of each name.
std::vector<std::string> parse_name_list(std::string_view list);

// Returns true if an instance gets `served`, which may be null, from a change in progress that takes the keys of a
// config away: by deleting it, or by making it text.
bool withdraws_keys(const view::PackedRelease& published, const ReleasePtr& served);

// The configs that the caller's instance gets from the last application of a request, in its cluster and in `default`.
struct ConfigNameList {
  std::vector<std::string> names;       // only configs that can be flattened
  Revision latest_revision = 0;         // the latest change of any config there, including deletions
  std::vector<ReleasePtr> deletions{};  // the edits by which changes in progress withdraw such configs
  bool is_complete = true;              // false if a cluster has more than kMaxMergedConfigs
};
// Safe to call before authorize_property_sources(): the result is empty if the caller may not read the application, or
// there are too many profiles.
ConfigNameList list_available_config_names(ServiceContext& services, const RequestContext& ctx,
                                           const PropertySourcesRequest& request);
// Makes `request` select what a library gets by default: all of `available_configs`. Fails if they are too many.
Result<> select_all_configs(const ConfigNameList& available_configs, PropertySourcesRequest& request);
// Sets the configs of `request` from a user's list of Spring-style stems or full names. Without a list, it is like
// select_all_configs().
Result<> apply_config_selection(ServiceContext& services, const RequestContext& ctx,
                                const std::optional<std::string>& config_list, PropertySourcesRequest& request);

// A release whose encrypted values the caller may see.
struct EncryptedSource {
  ReleasePtr release;  // with the tokens
  DecryptedValues values;
};
using EncryptedSourcePtr = std::shared_ptr<const EncryptedSource>;
// REQUIRES: reveal_release() has given the caller the `revealed_copy` of `release`.
EncryptedSourcePtr make_encrypted_source(const encryption::Keyring& keyring, const RequestContext& ctx,
                                         const ReleasePtr& release);

// One document of a config.
struct PropertySource {
  FlatConfigPtr config;
  const FlatDocument* document = nullptr;  // points into `config`
  // "prod/shop/default/application-dev.yml", with " (document #1)" when there are several. Unique within a list.
  std::string name;
  std::size_t peer_group = 0;      // See SelectedDocument.
  EncryptedSourcePtr encrypted{};  // set if `config` has decrypted values
};
using PropertySources = std::vector<PropertySource>;  // the first wins

// Returns true if resolve_property_sources() could take too long for an I/O thread (see
// http::Request::try_defer_to_background()). The cost also depends on imports, so any uncached selection counts as
// expensive once the owner's CpuBudget is exhausted.
bool is_property_source_lookup_expensive(ServiceContext& services, const RequestContext& ctx,
                                         const PropertySourcesRequest& request);

// Returns the name of the shared application, or "" if there is none or the caller may not read it.
std::string_view readable_shared_application(const ServiceContext& services, const RequestContext& ctx,
                                             std::string_view environment);

// Checks the permission to read all the applications, and audits a denial. Also rejects invalid or too many names.
Result<> authorize_property_sources(ServiceContext& services, const RequestContext& ctx,
                                    const PropertySourcesRequest& request);

struct ResolvedPropertySources {
  PropertySources sources;
  // All configs that the request can refer to, in order of precedence: also those without a source, because they were
  // deleted, have no keys, are for other profiles, or are replaced by a config of the cluster.
  std::vector<SearchedConfig> config_precedences;
  std::vector<view::PackedReleasePtr> searched_releases;  // the release or tombstone of each of them
  // Each config that is used, once, in order of precedence. One without a source has no keys, or none for the profiles.
  std::vector<ReleasePtr> releases;
  // The names of the configs that select_all_configs() does not merge, although a user might expect it: overlays other
  // than Spring's, samples, and files that are stored as text. See visible_left_out_names().
  std::vector<std::string> left_out_names;
  // Where the request looks for configs, such as "prod/shop/default/", and which new ones it would use there.
  std::vector<std::string> directories;
  MergeSelectionPtr selection;
  std::optional<MergeDeclaration> declaration;
  ResponseCacheKey cache_key;      // covers `sources` and `config_precedences`
  std::uint64_t parsed_bytes = 0;  // memory used by the parsed configs
  bool has_placeholders = false;   // not searched for if `parsed_bytes` is kLargeResponseThresholdBytes or more
  // The examined configs that differ between callers, with the release or tombstone of each, before reveal_release(). A
  // cached selection is only reused for callers that get the same releases.
  std::vector<std::pair<std::string, ReleasePtr>> caller_specific_releases;
};
using ResolvedPropertySourcesPtr = std::shared_ptr<const ResolvedPropertySources>;
// Selects and parses the sources, or returns them from the cache. They are those of the revision that the view has at
// the call, however long parsing takes. Fails if reveal_release() withholds one from a program,
// because an application must not start without it. Call authorize_property_sources() first.
Task<Result<ResolvedPropertySourcesPtr>> resolve_property_sources(ServiceContext& services, const RequestContext& ctx,
                                                                  const PropertySourcesRequest& request);

// Returns true if the caller may see the secrets of all applications that the request merges.
bool can_reveal_property_sources(const ServiceContext& services, const RequestContext& ctx,
                                 const PropertySourcesRequest& request);
// Like resolve_property_sources(), for a person. The values that the caller may not see stay encrypted, and such a
// secret config is masked and has one empty document. Caches no selection.
Task<Result<ResolvedPropertySourcesPtr>> resolve_property_sources_for_person(ServiceContext& services,
                                                                             const RequestContext& ctx,
                                                                             const PropertySourcesRequest& request);

// Flattens a release for a user who is inspecting what a client receives. Does not count as a read, and leaves values
// encrypted. A secret config that the caller may not see is masked (see is_masked()) and has one empty document. The
// caller must be allowed to read the config.
Task<Result<FlatConfigPtr>> load_config_for_display(ServiceContext& services, const RequestContext& ctx,
                                                    ReleasePtr release);
// Like resolve_property_sources(), but loads the configs with load_config_for_display(). Call
// authorize_property_sources() first.
Task<Result<ResolvedPropertySourcesPtr>> load_property_sources_for_display(ServiceContext& services,
                                                                           const RequestContext& ctx,
                                                                           const PropertySourcesRequest& request);

// merge_property_sources() costs this much more than estimate_merge_bytes() says, because it parses.
inline constexpr std::uint64_t kMergeCostFactor = 16;
// Estimates the cost of merging the sources, for get_or_build_response().
std::uint64_t estimate_merge_bytes(const ResolvedPropertySources& resolved, bool expand_placeholders);
// Merges as Spring Cloud Config Server does. See merge_documents().
FlatKeyValues merge_spring_sources(std::span<const PropertySource> sources, Spelling spelling = Spelling::spring);
// Like merge_spring_sources(), but leaves the encrypted values as tokens. Parses the configs that have some again.
Result<FlatKeyValues> merge_encrypted_spring_sources(const RequestContext& ctx, const PropertySources& sources);
// Merges for all other readers. See merge_keys(). Parses the configs again, and leaves the encrypted values as tokens.
Result<MergedKeys> merge_property_sources(const RequestContext& ctx, const PropertySources& sources);
// Returns the input for render_merged_document(). It points into `sources`. A masked config is empty, and
// encrypted values are tokens.
std::vector<MergeInput> to_merge_inputs(const RequestContext& ctx, const PropertySources& sources);
// Returns the plaintext of the tokens that the caller may see. It is inserted after placeholders are resolved.
DecryptedValues reveal_encrypted_values(const RequestContext& ctx, const PropertySources& sources);
// Returns true if any source is a secret config or has decrypted values.
bool has_secrets(const PropertySources& sources);
// Returns ResolvedPropertySources::left_out_names, or none for a caller who must not learn the names of secret configs.
std::vector<std::string> visible_left_out_names(const RequestContext& ctx, const ResolvedPropertySources& resolved);
// Returns 0 if there are no sources.
Revision max_source_revision(const PropertySources& sources);

}  // namespace cc::service
