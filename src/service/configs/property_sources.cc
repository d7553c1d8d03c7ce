#include "service/configs/property_sources.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "service/authorization.h"
#include "service/configs/config_lookup.h"
#include "service/response_work.h"
#include "service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMostNames = 100;         // maximum number of applications, profiles and configs in one request
constexpr std::size_t kMostCombinations = 250;  // of these names; each is looked up in all formats

// In Spring Boot's order of precedence.
constexpr std::array<std::string_view, 5> kFlatEndings{".properties", ".yml", ".yaml", ".json", ".toml"};

// Highest precedence first; with the shared application, if the caller may read it.
std::vector<std::string> applications_of(const Context& context, const Call& call, const SourcesRequest& request) {
  std::vector<std::string> applications(request.applications.rbegin(), request.applications.rend());
  const std::string& shared = context.directory->policy().shared_application;
  if (!shared.empty() && std::ranges::find(applications, shared) == applications.end() &&
      call.caller->may(Permission::read, request.environment, shared))
    applications.push_back(shared);
  return applications;
}

// Config names without extension, highest precedence first: "application-dev", "application".
std::vector<std::string> stems_of(const SourcesRequest& request) {
  std::vector<std::string> stems;
  for (auto profile = request.profiles.rbegin(); profile != request.profiles.rend(); ++profile) {
    for (auto config = request.configs.rbegin(); config != request.configs.rend(); ++config)
      stems.push_back(fmt::format("{}-{}", *config, *profile));
  }
  stems.insert(stems.end(), request.configs.rbegin(), request.configs.rend());
  return stems;
}

// A config of the cluster replaces the config with the same name in `default`.
std::vector<ReleasePtr> find_formats(const Context& context, const Call& call, const SourcesRequest& request,
                                     const std::string& application, const std::string& stem) {
  const std::array<std::string_view, 1> cluster_asked{request.cluster};
  std::vector<ReleasePtr> found;
  for (const std::string& cluster : clusters_to_search(cluster_asked)) {
    for (const std::string_view ending : kFlatEndings) {
      const std::string name = stem + std::string(ending);
      if (std::ranges::any_of(found, [&](const ReleasePtr& other) { return other->key_text.ends_with("/" + name); }))
        continue;
      ReleasePtr release = find_config(context.view, request.environment, application, cluster, name, call.instance);
      if (release && has_flat_keys(release->format)) found.push_back(std::move(release));
    }
  }
  return found;
}

// "hosts" for "hosts[1].name"; "" when the key is not in a list.
std::string_view list_of_key(std::string_view key) {
  for (std::size_t at = key.find('['); at != std::string_view::npos; at = key.find('[', at + 1)) {
    const std::size_t end = key.find_first_not_of("0123456789", at + 1);
    if (end != std::string_view::npos && end != at + 1 && key[end] == ']') return key.substr(0, at);
  }
  return {};
}

}  // namespace

std::vector<std::string> source_names_in(std::string_view list) {
  const std::vector<std::string_view> given = split(list, ',');
  std::set<std::string_view> known;
  std::vector<std::string> names;
  for (auto each = given.rbegin(); each != given.rend(); ++each) {
    const std::string_view name = trim(*each);
    if (!name.empty() && known.insert(name).second) names.emplace_back(name);
  }
  std::ranges::reverse(names);
  return names;
}

Result<> authorise_sources(Context& context, const Call& call, const SourcesRequest& request) {
  if (request.applications.empty() || request.profiles.empty() || request.configs.empty() ||
      request.applications.size() + request.profiles.size() + request.configs.size() > kMostNames) {
    return fail(Code::invalid_argument,
                fmt::format("Give an application, a profile and a config, and at most {} in total", kMostNames));
  }
  const std::size_t combinations = request.applications.size() * request.profiles.size() * request.configs.size();
  if (combinations > kMostCombinations) {
    return fail(Code::invalid_argument,
                fmt::format("The applications, profiles and configs have {} combinations, and the limit is {}: give "
                            "fewer names",
                            combinations, kMostCombinations));
  }
  TRYV(check_name(request.environment, "environment", context.limits.name));
  for (const std::string& application : request.applications) {
    TRYV(check_name(application, "application", context.limits.name));
    TRYV(authorise(context, call, Permission::read, "config.read", request.environment + "/" + application,
                   request.environment, application));
  }
  return {};
}

Task<Result<PropertySources>> find_sources(Context& context, const Call& call, const SourcesRequest& request) {
  const std::vector<std::string> applications = applications_of(context, call, request);
  PropertySources sources;
  for (const std::string& stem : stems_of(request)) {
    for (const std::string& application : applications) {
      for (ReleasePtr& found : find_formats(context, call, request, application, stem)) {
        CO_TRY(const ReleasePtr release, reveal(context, call, std::move(found)));
        context.gray_reads.note(context.log, context.clock, *release);
        CO_TRY(const FlatConfigPtr config, co_await context.flat.get(context, call, release));
        const FlatDocuments& documents = config->documents;
        for (std::size_t i = documents.size(); i-- > 0;) {
          if (!applies(documents[i], request.profiles)) continue;
          const std::string number = documents.size() == 1 ? "" : fmt::format(" (document #{})", i);
          sources.push_back({.config = config, .document = &documents[i], .name = release->key_text + number});
        }
      }
    }
  }
  if (!sources.empty()) context.reads->add(request.environment);
  co_return sources;
}

std::vector<std::string> source_configs(const Context& context, const Call& call, const SourcesRequest& request) {
  const std::array<std::string_view, 1> cluster_asked{request.cluster};
  const std::vector<std::string> applications = applications_of(context, call, request);
  const std::vector<std::string> clusters = clusters_to_search(cluster_asked);
  std::vector<std::string> configs;
  for (const std::string& stem : stems_of(request)) {
    for (const std::string& application : applications) {
      for (const std::string& cluster : clusters) {
        for (const std::string_view ending : kFlatEndings) {
          std::string key = fmt::format("{}/{}/{}/{}{}", request.environment, application, cluster, stem, ending);
          if (context.view.look_up(key) != nullptr) configs.push_back(std::move(key));
        }
      }
    }
  }
  return configs;
}

std::uint64_t bytes_to_merge(const PropertySources& sources, bool resolves) {
  std::uint64_t bytes = 0;
  const FlatConfig* counted = nullptr;  // the documents of a config follow each other
  for (const PropertySource& source : sources) {
    if (source.config.get() != counted) bytes += source.config->bytes;
    counted = source.config.get();
  }
  if (!resolves || bytes >= kLargeResponse) return bytes;
  // A few placeholders that refer to each other can expand to megabytes.
  for (const PropertySource& source : sources) {
    for (const FlatKey& one : source.document->keys) {
      if (one.value.contains("${")) return kLargeResponse;
    }
  }
  return bytes;
}

FlatKeys merged_keys(const PropertySources& sources) {
  std::set<std::string_view> known, lists;
  std::vector<FlatKeys> parts;
  for (const PropertySource& source : sources) {
    FlatKeys& part = parts.emplace_back();
    std::vector<std::string_view> here;
    for (const FlatKey& one : source.document->keys) {
      const std::string_view list = list_of_key(one.key);
      const bool hidden = list.empty() ? lists.contains(one.key) : lists.contains(list) || known.contains(list);
      if (hidden || !known.insert(one.key).second) continue;
      if (!list.empty()) here.push_back(list);
      part.push_back(one);
    }
    lists.insert(here.begin(), here.end());
  }
  FlatKeys keys;
  for (auto part = parts.rbegin(); part != parts.rend(); ++part)
    std::ranges::move(*part, std::back_inserter(keys));
  return keys;
}

Revision revision_of(const PropertySources& sources) {
  Revision newest = 0;
  for (const PropertySource& source : sources)
    newest = std::max(newest, source.config->release->revision);
  return newest;
}

}  // namespace cc::service
