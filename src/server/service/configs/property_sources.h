// The configs of an application in Spring Boot's order of precedence (documents/keys/source_selection.h), as the caller
// may read them: from the application's cluster or otherwise from `default`.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/source_selection.h"
#include "server/service/context.h"

namespace cc::service {

// Spring Boot's profile when the application sets none.
inline const std::vector<std::string> kNoProfile{"default"};

struct SourcesRequest {
  std::string environment;
  // the last one wins; the shared application is added with the lowest precedence
  std::vector<std::string> applications;
  std::string cluster;                              // "": `default`
  std::vector<std::string> profiles = kNoProfile;   // the last one wins
  std::vector<std::string> configs{"application"};  // without profile and extension; the last one wins
};

// The names in "dev, eu". A repeated name counts once, at its first place.
std::vector<std::string> source_names_in(std::string_view list);

// One document of a config.
struct PropertySource {
  FlatConfigPtr config;
  const FlatDocument* document = nullptr;
  // "prod/shop/default/application-dev.yml", with " (document #1)" when there are several. Unique within a list.
  std::string name;
};
using PropertySources = std::vector<PropertySource>;  // the first wins

// Whether find_sources() could search too long for an I/O thread: see http::Request::defer(). That also depends on what
// the configs import, so it is true for each new search of an owner whose ThreadTime is used up.
bool is_slow_to_select(Context& context, const Call& call, const SourcesRequest& request);

// Requires the permission to read all of the applications; a refusal is audited. Also refuses invalid names, and more
// names than allowed in one request.
Result<> authorize_sources(Context& context, const Call& call, const SourcesRequest& request);

struct SelectedSources {
  PropertySources sources;
  // All configs that the request can refer to, in order of precedence: also those without a source, because they were
  // deleted, have no keys, are for other profiles, or are replaced by a config of the cluster.
  std::vector<ConfigPlace> configs;
  AnswerKey key;                  // of both
  std::uint64_t bytes = 0;        // of the parsed configs
  bool has_placeholders = false;  // not searched for if `bytes` is kLargeResponse or more
  // The configs that the selection has looked at and that differ between callers, with the release that it has used.
  std::vector<std::pair<std::string, ReleasePtr>> by_caller;
};
using SelectedSourcesPtr = std::shared_ptr<const SelectedSources>;
// Fails if the caller may not see a secret config among them, because an application must not start without it.
// requires: authorize_sources()
Task<Result<SelectedSourcesPtr>> find_sources(Context& context, const Call& call, const SourcesRequest& request);

// A release as keys, for a person who looks at what a client gets. It is not recorded as a read, and encrypted values
// stay encrypted. A secret config that the caller may not see is masked (is_masked()), and has one empty document.
// requires: the caller may read the config
Task<Result<FlatConfigPtr>> inspect_config(Context& context, const Call& call, ReleasePtr release);
// The sources of find_sources(), as inspect_config() returns them. requires: authorize_sources()
Task<Result<PropertySources>> inspect_sources(Context& context, const Call& call, const SourcesRequest& request);

// The work of merging the sources, for shared_answer(). `resolves`: placeholders will be replaced.
std::uint64_t bytes_to_merge(const SelectedSources& selected, bool resolves);
// See merge_documents().
FlatKeys merged_keys(std::span<const PropertySource> sources);
// The newest revision among them; 0 when there is none.
Revision revision_of(const PropertySources& sources);

}  // namespace cc::service
