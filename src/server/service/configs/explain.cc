#include "server/service/configs/explain.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "base/system/ip_address.h"
#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/configs/blame.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/errors.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::service {
namespace {

// --- the instance ---

struct IdentifiedInstance {
  InstanceIdentity who{};
  std::optional<contract::ExplainedInstance> described{};
  std::string protocol{};
  std::set<std::string> configs{};  // the keys of those that it has got
};

// People know the name or the address of an instance, but rarely all that it sends. So its latest request is preferred.
Task<Result<IdentifiedInstance>> identify_instance(Context& context, const Call& call,
                                                   const contract::KeyToExplain& wanted) {
  constexpr std::size_t kMaxRecords = 20'000;
  if (!wanted.address.empty() && !parse_ip(wanted.address))
    co_return fail(errors::ExplainAddressInvalid{.address = wanted.address});
  IdentifiedInstance assumed{
      .who = identify(wanted.instance, wanted.labels, wanted.address),
      .described = contract::ExplainedInstance{.name = wanted.instance, .address = wanted.address}};
  if (assumed.who.application.empty()) assumed.who.application = wanted.application;
  if (!wanted.labels.empty() || !wanted.address.empty()) co_return assumed;
  if (wanted.instance.empty()) co_return IdentifiedInstance{};

  InstanceRange range{.key = wanted.environment + "/" + wanted.application + "/", .is_prefix = true};
  CO_TRY(const InstanceListing listing, co_await list_instances(context, call, range, kMaxRecords));
  const auto address = parse_ip(wanted.instance);
  const Instance* latest = nullptr;
  for (const Instance& each : listing.items) {
    const bool matches = address ? each.who.address == *address : each.name == wanted.instance;
    if (matches && each.who.sees == InstanceIdentity::Sees::own && (latest == nullptr || each.seen > latest->seen))
      latest = &each;
  }
  if (latest == nullptr) co_return assumed;
  IdentifiedInstance found{
      .who = latest->who,
      .described = contract::ExplainedInstance{.name = latest->name, .address = latest->address, .seen = latest->seen},
      .protocol = latest->protocol};
  // It may also read other applications, such as a second group of Nacos.
  range.key = wanted.environment + "/";
  CO_TRY(const InstanceListing others, co_await list_instances(context, call, range, kMaxRecords));
  for (const InstanceListing* const part : {&listing, &others}) {
    for (const Instance& each : part->items) {
      if (each.owner == latest->owner && each.member_name() == latest->member_name() &&
          each.who.application == latest->who.application && each.version != 0)
        found.configs.insert(each.key);
    }
  }
  co_return found;
}

// Whether the instance reads other configs than `selected`, which the request has not chosen.
bool reads_other_configs(const IdentifiedInstance& instance, const contract::KeyToExplain& wanted,
                         const PropertySources& selected) {
  if (instance.configs.empty() || wanted.configs || wanted.profiles || !wanted.apollo_namespace.empty()) return false;
  return instance.protocol == "nacos" || std::ranges::none_of(selected, [&](const PropertySource& each) {
           return instance.configs.contains(each.config->release->key_text);
         });
}

// The server does not know in which order the instance merges them: those of the application come first, by name.
// Configs without keys are left out.
Task<Result<ClientSources>> select_configs_of_instance(Context& context, const Call& call,
                                                       const contract::KeyToExplain& wanted,
                                                       const std::set<std::string>& configs) {
  constexpr std::size_t kMaxConfigs = 100;
  std::vector<std::string> keys(configs.begin(), configs.end());
  std::ranges::sort(keys, {}, [&](const std::string& key) {
    return std::pair(parts_of(key).application != wanted.application, std::string_view(key));
  });
  keys.resize(std::min(keys.size(), kMaxConfigs));
  ClientSources found;
  for (const std::string& key : keys) {
    ReleasePtr release = context.view.find(key, call.instance);
    if (!release || release->deleted) continue;
    const Result<FlatConfigPtr> config = co_await inspect_config(context, call, std::move(release));
    if (!config && config.error().code != Code::invalid_argument) co_return fail(config.error());
    if (!config) continue;
    for (const FlatDocument& document : std::views::reverse((*config)->documents)) {
      if (document.on_profile.empty()) found.sources.push_back({.config = *config, .document = &document, .name = key});
    }
  }
  found.merge = [all = found.sources] { return merged_keys(all); };
  co_return found;
}

// --- the key in the sources ---

// Sources that the instance would get without its gray releases, or in the cluster `default`.
struct ReplacedSources {
  const char* by;  // contract::KeySource::overridden_by
  PropertySources sources;
};

std::size_t document_number(const PropertySource& source) {
  return static_cast<std::size_t>(source.document - source.config->documents.data());
}

// Finds the key in documents, in each only once.
class KeyLocator {
 public:
  KeyLocator(const Call& call, std::string_view key) : call_(call), key_(key) {}

  Result<std::optional<contract::KeySource>> find(const PropertySource& source) {
    const Release& release = *source.config->release;
    const FlatKeys& keys = source.document->keys;
    const auto found = std::ranges::find(keys, key_, &FlatKey::key);
    if (found == keys.end() || !seen_.emplace(release.key_text, release.gray_name, document_number(source)).second)
      return std::nullopt;
    TRY(contract::KeySource located, locate(source, static_cast<std::size_t>(found - keys.begin())));
    return std::optional(std::move(located));
  }

  // For any key of the document, by its index.
  Result<contract::KeySource> locate(const PropertySource& source, std::size_t index) {
    const Release& release = *source.config->release;
    const std::string& value = source.document->keys.at(index).value;
    if (parsed_ != source.config) {  // the documents of a config usually follow each other
      TRY(with_lines_, flatten_with_lines(release.format, open_content(call_, release)));
      parsed_ = source.config;
    }
    return contract::KeySource{.config = release.key_text,
                               .line = with_lines_.at(document_number(source)).lines.at(index),
                               .version = release.version,
                               .gray = release.gray_name,
                               .value = value,
                               .secret = release.secret || sealing::has_sealed_values(value)};
  }

 private:
  const Call& call_;
  std::string_view key_;
  std::set<std::tuple<std::string, std::string, std::size_t>> seen_;  // config, gray release, document
  FlatConfigPtr parsed_;
  FlatDocuments with_lines_;
};

// As Spring Boot compares names.
std::string relaxed_key_name(std::string_view key) {
  std::string name;
  for (const char c : key) {
    if (c != '-' && c != '_') name.push_back(lower(c));
  }
  return name;
}

// The key that is nearest to a mistyped one, if there is one. The limits keep the work small.
std::vector<std::string> keys_with_other_spelling(std::string_view key, const FlatKeys& merged) {
  constexpr std::size_t kLongestKey = 100, kMaxCompared = 1000, kMaxMistakes = 2;
  if (key.size() > kLongestKey) return {};
  std::vector<std::string_view> candidates;
  for (const FlatKey& one : merged) {
    if (one.key != key && one.key.size() <= key.size() + kMaxMistakes && key.size() <= one.key.size() + kMaxMistakes)
      candidates.push_back(one.key);
    if (candidates.size() == kMaxCompared) break;
  }
  const std::string_view near = closest_match(key, candidates);
  if (near.empty()) return {};
  return {std::string(near)};
}

std::vector<std::string> keys_similar_to(std::string_view key, const FlatKeys& merged, bool also_containing) {
  constexpr std::size_t kMaxSimilar = 20;
  const std::string wanted = relaxed_key_name(key);
  std::vector<std::string> similar;
  for (const FlatKey& one : merged) {
    const std::string name = relaxed_key_name(one.key);
    if (one.key != key && (also_containing ? name.contains(wanted) : name == wanted)) similar.push_back(one.key);
    if (similar.size() == kMaxSimilar) break;
  }
  if (similar.empty() && also_containing) return keys_with_other_spelling(key, merged);
  return similar;
}

bool has_sealed_directive(const FlatDocument& document) {
  return std::ranges::any_of(document.directives, sealing::has_sealed_values, &FlatKey::value) ||
         std::ranges::any_of(document.on_profile, sealing::has_sealed_values);
}

void list_merged_configs(const PropertySources& sources, contract::Explanation& into) {
  std::set<const FlatConfig*> listed;
  for (const PropertySource& source : sources) {
    if (!listed.insert(source.config.get()).second) continue;
    const Release& release = *source.config->release;
    into.configs.push_back(release.key_text);
    if (is_masked(release)) {
      into.unread.push_back({.name = release.key_text, .reason = contract::kUnreadSecret});
    } else if (std::ranges::any_of(source.config->documents, has_sealed_directive)) {
      into.unread.push_back({.name = release.key_text, .reason = contract::kUnreadDirective});
    }
  }
}

// Fills in all that needs no history. Returns the source of the value; null if the key has none. Blocks.
Result<const PropertySource*> locate_key(const Call& call, const ClientSources& given,
                                         const std::vector<ReplacedSources>& replaced, const Deadline& until,
                                         contract::Explanation& into) {
  const FlatKeys merged = given.merge();
  const auto value = std::ranges::find(merged, into.key, &FlatKey::key);
  const bool has_value = value != merged.end();
  into.similar = keys_similar_to(into.key, merged, !has_value);
  list_merged_configs(given.sources, into);

  KeyLocator locator(call, into.key);
  const PropertySource* winner = nullptr;
  const auto add = [&](const PropertySource& source, const char* overridden_by) -> Result<> {
    if (until.passed()) return fail(errors::ExplainTimeout{});
    TRY(std::optional<contract::KeySource> found, locator.find(source));
    if (!found) return {};
    if (has_value && winner == nullptr && found->value == value->value) {
      winner = &source;
      into.source = std::move(found);
    } else {
      found->overridden_by = overridden_by;
      into.overridden.push_back(*std::move(found));
    }
    return {};
  };
  for (const PropertySource& source : given.sources)
    TRYV(add(source, has_value ? contract::kByPriority : contract::kByList));
  for (const auto& [by, sources] : replaced) {
    for (const PropertySource& source : sources)
      TRYV(add(source, by));
  }
  return winner;
}

// Fills in all keys, in place of one. The source that it returns is always null. Blocks.
Result<const PropertySource*> list_all_keys(const Call& call, const ClientSources& given, std::string_view application,
                                            const Deadline& until, contract::Explanation& into) {
  const FlatKeys merged = given.merge();
  std::set<std::string_view> with_value;
  for (const FlatKey& each : merged)
    with_value.insert(each.key);
  list_merged_configs(given.sources, into);

  KeyLocator locator(call, {});
  std::map<std::string_view, contract::ListedKey> rows;
  for (const PropertySource& source : given.sources) {
    if (until.passed()) return fail(errors::ExplainTimeout{});
    const bool is_own = source.config->release->key.application == application;
    const FlatKeys& keys = source.document->keys;
    for (std::size_t index = 0; index < keys.size(); ++index) {
      const std::string& name = keys[index].key;
      const bool is_first = !rows.contains(name);
      if (is_first && rows.size() == contract::Explanation::kMaxKeys) {
        into.has_more_keys = true;
        continue;
      }
      contract::ListedKey& row = rows[name];
      std::optional<contract::KeySource>& side = is_own ? row.own : row.inherited;
      if (side) continue;
      row.key = name;
      TRY(side, locator.locate(source, index));
      side->overridden_by = !with_value.contains(name) ? contract::kByList : is_first ? "" : contract::kByPriority;
    }
  }
  for (auto& [name, row] : rows)
    into.keys.push_back(std::move(row));
  return static_cast<const PropertySource*>(nullptr);
}

// Removes a secret value, or decrypts it.
void hide_or_reveal(const Context& context, const Call& call, bool reveal, contract::KeySource& source) {
  const ConfigKey key = ConfigKey::of(parts_of(source.config));
  source.secret = source.secret || is_secret(context, key);
  if (!source.secret) return;
  if (!reveal || !try_open(call, source.config, source.version)) return source.value.reset();
  if (context.keyring) source.value = sealing::open_values(*context.keyring, key, Format::text, *source.value);
}

// What cannot be selected is left out: the instance does not depend on it.
Task<std::vector<ReplacedSources>> select_replaced(Context& context, Call call, contract::KeyToExplain wanted,
                                                   SelectClientSources select) {
  std::vector<ReplacedSources> replaced;
  if (std::exchange(call.instance, {}) != InstanceIdentity{}) {
    if (auto published = co_await select(context, call, wanted))
      replaced.push_back({.by = contract::kByGrayRelease, .sources = std::move(published->sources)});
  }
  if (wanted.cluster != kDefaultCluster || !wanted.data_center.empty()) {
    wanted.cluster = kDefaultCluster;
    wanted.data_center.clear();
    if (auto fallback = co_await select(context, call, wanted))
      replaced.push_back({.by = contract::kByCluster, .sources = std::move(fallback->sources)});
  }
  co_return replaced;
}

}  // namespace

Task<Result<ClientSources>> select_merged_sources(Context& context, const Call& call,
                                                  const contract::KeyToExplain& wanted) {
  SourcesRequest request{
      .environment = wanted.environment, .applications = {wanted.application}, .cluster = wanted.cluster};
  if (wanted.profiles) request.profiles = source_names_in(*wanted.profiles);
  std::vector<std::string> left_out = choose_configs(context, call, wanted.configs, request);
  CO_TRYV(authorize_sources(context, call, request));
  CO_TRY(PropertySources sources, co_await inspect_sources(context, call, request));
  const std::string& shared = context.directory->policy().shared_application;
  ClientSources found{
      .sources = sources,
      .lacks_shared = !shared.empty() && !call.caller->may(Permission::read, wanted.environment, shared),
      .left_out = without_sources(std::move(left_out), sources)};
  found.merge = [all = std::move(sources)] { return merged_keys(all); };
  co_return found;
}

Task<Result<contract::Explanation>> explain_key(Context& context, Call call, const contract::KeyToExplain& wanted,
                                                SelectClientSources select) {
  CO_TRYV(check_name(wanted.environment, "environment", context.limits.name));
  CO_TRYV(check_name(wanted.application, "application", context.limits.name));
  CO_TRYV(check_name(wanted.cluster, "cluster", context.limits.name));
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_read,
                    wanted.environment + "/" + wanted.application, wanted.environment, wanted.application));
  CO_TRY(IdentifiedInstance instance, co_await identify_instance(context, call, wanted));
  call.instance = std::move(instance.who);
  CO_TRY(ClientSources given, co_await select(context, call, wanted));
  std::vector<ReplacedSources> replaced;
  if (reads_other_configs(instance, wanted, given.sources)) {
    CO_TRY(given, co_await select_configs_of_instance(context, call, wanted, instance.configs));
    Call without_gray = call;
    without_gray.instance = {};
    if (auto published = co_await select_configs_of_instance(context, without_gray, wanted, instance.configs))
      replaced.push_back({.by = contract::kByGrayRelease, .sources = std::move(published->sources)});
  } else if (!wanted.key.empty()) {
    replaced = co_await select_replaced(context, call, wanted, select);
  }

  contract::Explanation explanation{.key = wanted.key, .instance = std::move(instance.described)};
  CO_TRY(const PropertySource* const winner, co_await on_worker(context, call, Work::parse, [&](const Deadline& until) {
           return wanted.key.empty() ? list_all_keys(call, given, wanted.application, until, explanation)
                                     : locate_key(call, given, replaced, until, explanation);
         }));
  explanation.left_out = std::move(given.left_out);
  if (given.lacks_shared) {
    explanation.unread.push_back({.name = wanted.environment + "/" + context.directory->policy().shared_application,
                                  .reason = contract::kUnreadShared});
  }
  if (winner != nullptr) {
    CO_TRY(KeyHistory past, co_await blame_key(context, call, *winner->config, document_number(*winner), wanted.key));
    explanation.changed = std::move(past.changed);
    explanation.origin = std::move(past.origin);
    hide_or_reveal(context, call, wanted.reveal, *explanation.source);
    if (!explanation.source->secret && past.previous && !sealing::has_sealed_values(*past.previous))
      explanation.previous = std::move(past.previous);
  }
  for (contract::KeySource& each : explanation.overridden)
    hide_or_reveal(context, call, wanted.reveal, each);
  for (contract::ListedKey& each : explanation.keys) {
    if (each.own) hide_or_reveal(context, call, wanted.reveal, *each.own);
    if (each.inherited) hide_or_reveal(context, call, wanted.reveal, *each.inherited);
  }
  co_return explanation;
}

}  // namespace cc::service
