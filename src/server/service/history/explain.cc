#include "server/service/history/explain.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "base/system/ip_address.h"
#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/history/blame.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"

namespace cc::service {
namespace {

// --- the instance ---

struct IdentifiedInstance {
  InstanceIdentity identity{};
  std::optional<contract::InstanceSummary> described{};
  std::string protocol{};
  std::set<std::string> configs{};  // addresses of the configs that it has received
  bool is_spring_client = false;    // it uses no other protocol
};

// People know the name or the address of an instance, but rarely all that it sends. So its latest request is preferred.
Task<Result<IdentifiedInstance>> identify_instance(ServiceContext& services, const RequestContext& ctx,
                                                   const contract::ExplainKeyRequest& query) {
  constexpr std::size_t kMaxRecords = 20'000;
  if (!query.ip.empty() && !parse_ip(query.ip)) co_return fail(errors::ExplainAddressInvalid{.address = query.ip});
  IdentifiedInstance assumed{.identity = make_instance_identity(query.instance, query.labels, query.ip),
                             .described = contract::InstanceSummary{.name = query.instance, .ip = query.ip}};
  if (assumed.identity.application.empty()) assumed.identity.application = query.application;
  if (!query.labels.empty() || !query.ip.empty()) co_return assumed;
  if (query.instance.empty()) co_return IdentifiedInstance{};

  InstanceQueryRange range{.address = query.environment + "/" + query.application + "/", .is_prefix = true};
  CO_TRY(const InstancePage listing, co_await list_instances(services, ctx, range, kMaxRecords));
  const auto address = parse_ip(query.instance);
  const ClientInstance* latest = nullptr;
  for (const ClientInstance& item : listing.items) {
    const bool matches = address ? item.identity.ip == *address : item.name == query.instance;
    if (matches && item.identity.visibility == InstanceIdentity::Visibility::matching &&
        (latest == nullptr || item.last_seen_at > latest->last_seen_at))
      latest = &item;
  }
  if (latest == nullptr) co_return assumed;
  IdentifiedInstance found{
      .identity = latest->identity,
      .described =
          contract::InstanceSummary{.name = latest->name, .ip = latest->ip, .last_seen_at = latest->last_seen_at},
      .protocol = latest->protocol};
  found.is_spring_client = found.protocol == "spring";
  // It may also read other applications, such as a second group of Nacos.
  range.address = query.environment + "/";
  CO_TRY(const InstancePage others, co_await list_instances(services, ctx, range, kMaxRecords));
  for (const InstancePage* const part : {&listing, &others}) {
    for (const ClientInstance& item : part->items) {
      if (item.principal_name == latest->principal_name && item.name_or_ip() == latest->name_or_ip() &&
          item.identity.application == latest->identity.application && item.release_number != 0) {
        found.configs.insert(item.config_address);
        found.is_spring_client = found.is_spring_client && item.protocol == "spring";
      }
    }
  }
  co_return found;
}

// Whether the instance reads other configs than `selected`, which the request has not chosen.
bool reads_other_configs(const IdentifiedInstance& instance, const contract::ExplainKeyRequest& query,
                         const PropertySources& selected) {
  if (instance.configs.empty() || query.configs || query.profiles || !query.apollo_namespace.empty()) return false;
  return instance.protocol == "nacos" || std::ranges::none_of(selected, [&](const PropertySource& item) {
           return instance.configs.contains(item.config->release->address_text);
         });
}

// The server does not know in which order the instance merges them: those of the application come first, by name.
// Configs without keys are left out.
Task<Result<ClientPropertySources>> select_instance_configs(ServiceContext& services, const RequestContext& ctx,
                                                            const contract::ExplainKeyRequest& query,
                                                            const std::set<std::string>& configs) {
  constexpr std::size_t kMaxConfigs = 100;
  std::vector<std::string> keys(configs.begin(), configs.end());
  std::ranges::sort(keys, {}, [&](const std::string& key) {
    return std::pair(split_config_address(key).application != query.application, std::string_view(key));
  });
  keys.resize(std::min(keys.size(), kMaxConfigs));
  ClientPropertySources found;
  for (const std::string& key : keys) {
    ReleasePtr release = services.view.find(key, ctx.instance);
    if (!release || release->deleted) continue;
    const Result<FlatConfigPtr> config = co_await load_config_for_display(services, ctx, std::move(release));
    if (!config && config.error().code != Code::invalid_argument) co_return fail(config.error());
    if (!config) continue;
    for (const FlatDocument& document : std::views::reverse((*config)->documents)) {
      if (document.profile_expressions.empty())
        found.sources.push_back({.config = *config, .document = &document, .name = key});
    }
  }
  found.merge_properties = [all = found.sources](const auto&) {
    return MergedKeys{merge_spring_sources(all, Spelling::written)};
  };
  co_return found;
}

// --- the key in the sources ---

// Sources that the instance would get without the changes in progress, or in the cluster `default`.
struct ReplacedSources {
  const char* overridden_by;  // contract::KeySource::overridden_by
  PropertySources sources;
};

std::size_t document_index(const PropertySource& source) {
  return static_cast<std::size_t>(source.document - source.config->documents.data());
}

ChangeNumber candidate_change(const Release& release) {
  return release.is_candidate ? release.change_number : 0;
}

// Finds the key in documents, in each only once.
class KeyLocator {
 public:
  explicit KeyLocator(const RequestContext& ctx) : ctx_(ctx) {}

  Result<std::optional<contract::KeySource>> find(const PropertySource& source, std::string_view key) {
    const Release& release = *source.config->release;
    const FlatKeyValues& keys = source.document->keys;
    const auto found = std::ranges::find(keys, key, &FlatKeyValue::key);
    if (found == keys.end() ||
        !seen_.emplace(release.address_text, candidate_change(release), document_index(source)).second)
      return std::nullopt;
    TRY(contract::KeySource located, locate(source, static_cast<std::size_t>(found - keys.begin())));
    return std::optional(std::move(located));
  }

  // For any key of the document, by its index.
  Result<contract::KeySource> locate(const PropertySource& source, std::size_t index) {
    const Release& release = *source.config->release;
    const std::string& value = source.document->keys.at(index).value;
    if (parsed_ != source.config) {  // the documents of a config usually follow each other
      TRY(with_lines_, flatten_config_with_lines(release.format, reveal_content(ctx_, release)));
      parsed_ = source.config;
    }
    return contract::KeySource{.config = release.address_text,
                               .line = with_lines_.at(document_index(source)).line_numbers.at(index),
                               .release_number = release.number,
                               .change_number = candidate_change(release),
                               .value = value,
                               .secret = release.is_secret || encryption::has_encrypted_values(value)};
  }

 private:
  const RequestContext& ctx_;
  std::set<std::tuple<std::string, ChangeNumber, std::size_t>> seen_;  // config, change, document
  FlatConfigPtr parsed_;
  FlatDocuments with_lines_;
};

// Normalizes a key like Spring Boot's relaxed binding.
std::string relaxed_key_name(std::string_view key) {
  std::string name;
  for (const char c : key) {
    if (c != '-' && c != '_') name.push_back(to_ascii_lower(c));
  }
  return name;
}

// The key that is nearest to a mistyped one, if there is one. The limits keep the work small.
std::vector<std::string> find_misspelled_keys(std::string_view key, const FlatKeyValues& merged) {
  constexpr std::size_t kMaxKey = 100, kMaxCompared = 1000, kMaxEditDistance = 2;
  if (key.size() > kMaxKey) return {};
  std::vector<std::string_view> candidates;
  for (const FlatKeyValue& entry : merged) {
    if (entry.key != key && entry.key.size() <= key.size() + kMaxEditDistance &&
        key.size() <= entry.key.size() + kMaxEditDistance)
      candidates.push_back(entry.key);
    if (candidates.size() == kMaxCompared) break;
  }
  const std::string_view closest = find_closest_match(key, candidates);
  if (closest.empty()) return {};
  return {std::string(closest)};
}

std::vector<std::string> find_similar_keys(std::string_view key, const FlatKeyValues& merged, bool match_substring) {
  constexpr std::size_t kMaxSimilar = 20;
  const std::string relaxed = relaxed_key_name(key);
  std::vector<std::string> similar;
  for (const FlatKeyValue& entry : merged) {
    const std::string name = relaxed_key_name(entry.key);
    if (entry.key != key && (match_substring ? name.contains(relaxed) : name == relaxed)) similar.push_back(entry.key);
    if (similar.size() == kMaxSimilar) break;
  }
  if (similar.empty() && match_substring) return find_misspelled_keys(key, merged);
  return similar;
}

bool has_encrypted_directive(const FlatDocument& document) {
  return std::ranges::any_of(document.import_directives, encryption::has_encrypted_values, &FlatKeyValue::value) ||
         std::ranges::any_of(document.profile_expressions, encryption::has_encrypted_values);
}

void list_merged_configs(const PropertySources& sources, contract::ExplainKeyResponse& out) {
  std::set<const FlatConfig*> listed;
  for (const PropertySource& source : sources) {
    if (!listed.insert(source.config.get()).second) continue;
    const Release& release = *source.config->release;
    out.configs.push_back(release.address_text);
    if (is_content_masked(release)) {
      out.unreadable_sources.push_back({.name = release.address_text, .reason = contract::kUnreadableReasonSecret});
    } else if (std::ranges::any_of(source.config->documents, has_encrypted_directive)) {
      out.unreadable_sources.push_back(
          {.name = release.address_text, .reason = contract::kUnreadableReasonEncryptedDirective});
    }
  }
}

// The source that has the value of a key, and how it spells that key.
struct WinningKey {
  const PropertySource* source = nullptr;  // Null if the key has no value.
  std::string key{};
};

// Fills in all that needs no history. Blocks.
Result<WinningKey> locate_key(const RequestContext& ctx, const ClientPropertySources& client_sources,
                              const std::vector<ReplacedSources>& replaced, const Deadline& deadline,
                              contract::ExplainKeyResponse& out) {
  TRY(const MergedKeys merged, client_sources.merge_properties(ctx));
  const auto find_index = [&](const auto& range, const auto& projection) {
    return static_cast<std::size_t>(std::ranges::find(range, out.key, projection) - range.begin());
  };
  std::size_t index = find_index(merged.keys, &FlatKeyValue::key);
  if (index == merged.keys.size() && !merged.origins.empty())
    index = find_index(merged.origins, &MergedKeys::Origin::key);
  const bool has_value = index != merged.keys.size();
  out.similar_keys = find_similar_keys(out.key, merged.keys, !has_value);
  list_merged_configs(client_sources.sources, out);

  KeyLocator locator(ctx);
  WinningKey winner{.key = out.key};
  if (has_value && !merged.origins.empty()) {
    winner = {&client_sources.sources.at(merged.origins[index].input), merged.origins[index].key};
    TRY(out.source, locator.find(*winner.source, winner.key));
    if (!out.source) winner.source = nullptr;
  }
  const auto add = [&](const PropertySource& source, const char* overridden_by) -> Result<> {
    if (deadline.is_expired()) return fail(errors::ExplainTimeout{});
    TRY(std::optional<contract::KeySource> found, locator.find(source, has_value ? merged.keys[index].key : out.key));
    if (!found) return {};
    if (has_value && winner.source == nullptr) {
      winner = {&source, merged.keys[index].key};
      out.source = std::move(found);
    } else {
      found->overridden_by = overridden_by;
      out.overridden.push_back(*std::move(found));
    }
    return {};
  };
  for (const PropertySource& source : client_sources.sources)
    TRYV(add(source, has_value ? contract::kOverriddenByPriority : contract::kOverriddenByListReplacement));
  for (const auto& [cause, sources] : replaced) {
    for (const PropertySource& source : sources)
      TRYV(add(source, cause));
  }
  return winner;
}

// Fills in all keys, in place of one. The source that it returns is always null. Blocks.
Result<WinningKey> list_all_keys(const RequestContext& ctx, const ClientPropertySources& client_sources,
                                 std::string_view application, const Deadline& deadline,
                                 contract::ExplainKeyResponse& out) {
  TRY(const MergedKeys merged, client_sources.merge_properties(ctx));
  std::map<std::string_view, const PropertySource*> with_value;  // Null if the first source that has the key wins.
  for (std::size_t i = 0; i < merged.keys.size(); ++i) {
    const PropertySource* const winner =
        merged.origins.empty() ? nullptr : &client_sources.sources.at(merged.origins[i].input);
    with_value[merged.keys[i].key] = winner;
  }
  // An overlay's key is listed in the spelling of the merge, unless it also keeps its own, as a variable does.
  std::map<std::string_view, std::string_view> respelled;
  for (std::size_t i = 0; i < merged.origins.size(); ++i)
    if (!with_value.contains(merged.origins[i].key)) respelled.try_emplace(merged.origins[i].key, merged.keys[i].key);
  list_merged_configs(client_sources.sources, out);

  KeyLocator locator(ctx);
  std::map<std::string_view, contract::KeyInheritance> rows;
  for (const PropertySource& source : client_sources.sources) {
    if (deadline.is_expired()) return fail(errors::ExplainTimeout{});
    const bool is_own = source.config->release->address.application == application;
    const FlatKeyValues& keys = source.document->keys;
    for (std::size_t index = 0; index < keys.size(); ++index) {
      const auto spelling = respelled.find(keys[index].key);
      const std::string_view name = spelling == respelled.end() ? std::string_view(keys[index].key) : spelling->second;
      const bool is_first = !rows.contains(name);
      if (is_first && rows.size() == contract::ExplainKeyResponse::kMaxKeys) {
        out.has_more_keys = true;
        continue;
      }
      contract::KeyInheritance& row = rows[name];
      std::optional<contract::KeySource>& side = is_own ? row.local : row.inherited;
      if (side) continue;
      row.key = name;
      TRY(side, locator.locate(source, index));
      const auto winner = with_value.find(name);
      side->overridden_by = winner == with_value.end() ? contract::kOverriddenByListReplacement
                            : (winner->second == nullptr ? is_first : winner->second == &source)
                                ? ""
                                : contract::kOverriddenByPriority;
    }
  }
  for (auto& [name, row] : rows)
    out.keys.push_back(std::move(row));
  return WinningKey();
}

// Removes a secret value, or decrypts it.
void hide_or_reveal(const ServiceContext& services, const RequestContext& ctx, bool reveal,
                    contract::KeySource& source) {
  const ConfigAddress address = ConfigAddress::from_parts(split_config_address(source.config));
  source.secret = source.secret || is_secret(services, address);
  if (!source.secret) return;
  if (!reveal || !authorize_secret_reveal(ctx, source.config, source.release_number)) return source.value.reset();
  if (services.keyring)
    source.value = encryption::decrypt_values(*services.keyring, address, ConfigFormat::text, *source.value);
}

// What cannot be selected is left out: the instance does not depend on it.
Task<std::vector<ReplacedSources>> select_replaced(ServiceContext& services, RequestContext ctx,
                                                   contract::ExplainKeyRequest query, PropertySourceSelector selector) {
  std::vector<ReplacedSources> replaced;
  if (std::exchange(ctx.instance, {}) != InstanceIdentity{}) {
    if (auto published = co_await selector(services, ctx, query))
      replaced.push_back({.overridden_by = contract::kOverriddenByChange, .sources = std::move(published->sources)});
  }
  if (query.cluster != kDefaultCluster || !query.data_center.empty()) {
    query.cluster = kDefaultCluster;
    query.data_center.clear();
    if (auto fallback = co_await selector(services, ctx, query))
      replaced.push_back({.overridden_by = contract::kOverriddenByCluster, .sources = std::move(fallback->sources)});
  }
  co_return replaced;
}

}  // namespace

Task<Result<ClientPropertySources>> select_merged_property_sources(ServiceContext& services, const RequestContext& ctx,
                                                                   const contract::ExplainKeyRequest& query) {
  PropertySourcesRequest request{
      .environment = query.environment, .applications = {query.application}, .cluster = query.cluster};
  if (query.profiles) request.profiles = parse_name_list(*query.profiles);
  CO_TRYV(apply_config_selection(services, ctx, query.configs, request));
  CO_TRYV(authorize_property_sources(services, ctx, request));
  CO_TRY(const ResolvedPropertySourcesPtr selected, co_await load_property_sources_for_display(services, ctx, request));
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  ClientPropertySources found{
      .sources = selected->sources,
      .has_hidden_shared_configs =
          !shared.empty() && !ctx.caller->has_permission(Permission::read, query.environment, shared),
      .omitted_config_names = visible_left_out_names(ctx, *selected)};
  if (const auto& named = request.named_configs; named && !named->is_explicit && named->names.size() > 1 &&
                                                 !selected->declaration && can_list_secret_configs(*ctx.caller))
    found.proposed_declaration = format_merge_declaration(propose_merge_declaration(named->names, query.environment));
  found.merge_properties = [selected, is_spring = !request.named_configs](const RequestContext& merging) {
    return is_spring ? MergedKeys{merge_spring_sources(selected->sources, Spelling::written)}
                     : merge_property_sources(merging, selected->sources);
  };
  co_return found;
}

Task<Result<contract::ExplainKeyResponse>> explain_key(ServiceContext& services, RequestContext ctx,
                                                       const contract::ExplainKeyRequest& query,
                                                       PropertySourceSelector selector) {
  CO_TRYV(validate_name(query.environment, "environment"));
  CO_TRYV(validate_name(query.application, "application"));
  CO_TRYV(validate_name(query.cluster, "cluster"));
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_read,
                    query.environment + "/" + query.application, query.environment, query.application));
  CO_TRY(IdentifiedInstance instance, co_await identify_instance(services, ctx, query));
  ctx.instance = std::move(instance.identity);
  contract::ExplainKeyRequest selection = query;
  if (instance.is_spring_client && !query.configs) selection.configs = "application";
  CO_TRY(ClientPropertySources client_sources, co_await selector(services, ctx, selection));
  std::vector<ReplacedSources> replaced;
  if (reads_other_configs(instance, query, client_sources.sources)) {
    CO_TRY(client_sources, co_await select_instance_configs(services, ctx, query, instance.configs));
    RequestContext published_ctx = ctx;
    published_ctx.instance = {};
    if (auto published = co_await select_instance_configs(services, published_ctx, query, instance.configs))
      replaced.push_back({.overridden_by = contract::kOverriddenByChange, .sources = std::move(published->sources)});
  } else if (!query.key.empty()) {
    replaced = co_await select_replaced(services, ctx, selection, selector);
  }

  contract::ExplainKeyResponse explanation{.key = query.key, .instance = std::move(instance.described)};
  CO_TRY(const WinningKey winner, co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline& deadline) {
           return query.key.empty() ? list_all_keys(ctx, client_sources, query.application, deadline, explanation)
                                    : locate_key(ctx, client_sources, replaced, deadline, explanation);
         }));
  explanation.omitted_configs = std::move(client_sources.omitted_config_names);
  explanation.proposed_declaration = std::move(client_sources.proposed_declaration);
  if (client_sources.has_hidden_shared_configs) {
    explanation.unreadable_sources.push_back(
        {.name = query.environment + "/" + services.user_directory->auth_policy().shared_application,
         .reason = contract::kUnreadableReasonSharedApplication});
  }
  if (winner.source != nullptr) {
    CO_TRY(KeyBlame key_history,
           co_await blame_key(services, ctx, *winner.source->config, document_index(*winner.source), winner.key));
    explanation.last_change = std::move(key_history.last_change);
    explanation.origin = std::move(key_history.restored_change);
    hide_or_reveal(services, ctx, query.reveal, *explanation.source);
    if (!explanation.source->secret && key_history.previous_value &&
        !encryption::has_encrypted_values(*key_history.previous_value))
      explanation.previous_value = std::move(key_history.previous_value);
  }
  for (contract::KeySource& item : explanation.overridden)
    hide_or_reveal(services, ctx, query.reveal, item);
  for (contract::KeyInheritance& item : explanation.keys) {
    if (item.local) hide_or_reveal(services, ctx, query.reveal, *item.local);
    if (item.inherited) hide_or_reveal(services, ctx, query.reveal, *item.inherited);
  }
  co_return explanation;
}

}  // namespace cc::service
