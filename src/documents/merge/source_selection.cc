#include "documents/merge/source_selection.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/keys/errors.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

// Limits on the work of one selection.
constexpr std::size_t kMaxActiveProfiles = 200;
constexpr std::size_t kMaxSearchedConfigs = 40'000;
constexpr std::size_t kMaxSelectedDocuments = 10'000;
constexpr std::size_t kMaxImportDepth = 10;
constexpr std::size_t kMaxDirectiveBytes = 16u << 10;  // in bytes, with its placeholders replaced
constexpr std::size_t kMaxDirectiveSteps = 2'000'000;  // bytes of directives, and keys compared with placeholders
constexpr std::size_t kStepsPerNode = 200;             // to search for a config, or to add a document
constexpr std::size_t kStepsPerName = 8;               // to copy or evaluate one, apart from its bytes

constexpr std::string_view kIncludeKey = "spring.profiles.include";
constexpr std::string_view kGroupKey = "spring.profiles.group";
constexpr std::string_view kImportKey = "spring.config.import";
constexpr std::string_view kOptional = "optional:";

// A config that is searched for: in all formats if `extension` is empty.
struct SourceLocation {
  const ConfigAddressPrefixes* prefixes = nullptr;
  std::string stem, extension{};
};

// A document with what it imports, or a marker for a config's position, after its documents. The root is neither.
struct SourceNode {
  SelectedDocument selected{};  // the document is null for a marker
  const ConfigAddressPrefixes* prefixes = nullptr;
  std::string directory{};   // of the config below its directory: "" or "db/"
  bool for_profile = false;  // found by a name with a profile
  bool is_imported = false, is_hidden = false, moved_up = false;
  // Imported after and before the profiles are known; the first wins.
  std::vector<SourceNode> late_imports{}, early_imports{};
};

// Calls `visit` in the order of precedence: what a document imports wins over it.
template <class Visit>
void visit_sources(const SourceNode& node, const Visit& visit) {
  for (const SourceNode& child : node.late_imports)
    visit_sources(child, visit);
  for (const SourceNode& child : node.early_imports)
    visit_sources(child, visit);
  if (!node.selected.address.empty()) visit(node);
}

// "prod" for "spring.profiles.group.prod[0]" and "spring.profiles.group[prod]"; "" for other keys.
std::string_view profile_group_name(std::string_view key) {
  key = merged_unit(key);
  if (!key.starts_with(kGroupKey) || key.size() == kGroupKey.size()) return {};
  key.remove_prefix(kGroupKey.size());
  if (key.starts_with('.')) key.remove_prefix(1);
  return key.starts_with('[') && key.ends_with(']') ? key.substr(1, key.size() - 2) : key;
}

// The config that one location of spring.config.import names, below the directory of an application.
Result<std::optional<SourceLocation>> resolve_import_location(std::string_view location, const SourceNode& from) {
  const bool is_optional = location.starts_with(kOptional);
  if (is_optional) location.remove_prefix(kOptional.size());
  if (location.empty() || location.starts_with('/') || location.contains(':')) return std::nullopt;
  if (location.contains('*')) {
    return fail(errors::SpringImportHasWildcard{.key = kImportKey, .location = location});
  }
  const std::size_t hint = location.ends_with(']') ? location.rfind("[.") : std::string_view::npos;
  std::string name =
      std::filesystem::path(from.directory + std::string(location.substr(0, hint))).lexically_normal().string();
  if (name.starts_with("../") || name == "..") return std::nullopt;
  if (name == "." || name == "./") name.clear();
  if (name.empty() || name.ends_with('/'))
    return SourceLocation{.prefixes = from.prefixes, .stem = name + "application"};
  if (const auto stem = config_name_stem(name))
    return SourceLocation{
        .prefixes = from.prefixes, .stem = std::string(*stem), .extension = name.substr(stem->size())};
  if (is_optional && hint == std::string_view::npos) return std::nullopt;
  return fail(errors::SpringImportNotSupported{.key = kImportKey, .location = location});
}

// Follows the phases of Spring Boot: it reads the configs without a profile and what they import, finds the active
// profiles, and then reads the configs for these profiles.
class SourceSelector {
 public:
  SourceSelector(const PropertySourceQuery& query, const DocumentLookup& lookup,
                 const ContinuePredicate& should_continue)
      : query_(query), lookup_(lookup), should_continue_(should_continue), requested_profiles_(query.profiles) {
    add_extensions(query.other_names);
    if (!query.named_configs) return;
    add_extensions(query.named_configs->names);
    add_extensions(query.named_configs->optional_names);
  }

  bool is_aborted() const { return aborted_; }  // the result of select() then has no meaning

  Result<PropertySourceSelection> select() {
    read_declaration();
    TRYV(read_main_configs());
    TRYV(run_phases());
    // Profiles that other configs add may have deactivated an import. Its name then decides about that config.
    while (std::erase_if(imported_, [&](const std::string& address) { return !exists_.contains(address); }) != 0) {
      reset_phases();
      TRYV(run_phases());
    }
    PropertySourceSelection selection{.documents = {}, .searched_configs = declaration_places_, .profiles = profiles_};
    selection.declaration = declaration_;
    selection.main_profiles = main_profiles_;
    selection.left_out = std::move(left_out_);
    for (const std::string& address : searched_earlier_ | std::views::keys)
      if (!exists_.contains(address)) selection.probed_addresses.push_back(address);
    visit_sources(root_, [&](const SourceNode& node) {
      if (node.selected.document == nullptr) {
        selection.searched_configs.push_back({.address = node.selected.address,
                                              .cumulative_document_count = selection.documents.size(),
                                              .is_hidden = node.is_hidden});
      } else if (is_active(node)) {
        selection.documents.push_back(node.selected);
      }
    });
    std::erase_if(selection.left_out, [&](const LeftOutConfig& config) { return was_read(config.name); });
    return selection;
  }

 private:
  using Names = std::vector<std::string>;

  void add_extensions(const Names& names) {
    for (const std::string_view name : names) {
      const std::string_view extension = name.substr(config_name_stem(name).value_or(name).size());
      if (!extension.empty() && std::ranges::count(extensions_, extension) == 0) extensions_.push_back(extension);
    }
  }

  // The first of the agent's directories stands in the place of the shared application, but its names are listed.
  void read_declaration() {
    if (!lists_all_configs()) return;
    const NamedConfigs& named = *query_.named_configs;
    ConfigAddressPrefixes prefixes;
    for (const ConfigAddressPrefixes& application : std::views::reverse(query_.application_prefixes))
      prefixes.insert(prefixes.end(), application.begin(), application.end());
    const bool is_listed = std::ranges::count(named.names, MergeDeclaration::kConfigName) != 0;
    const std::size_t own_count = prefixes.size();
    prefixes.insert(prefixes.end(), query_.shared_prefixes.begin(), query_.shared_prefixes.end());
    const FlatDocuments* documents = nullptr;
    for (std::size_t i = 0; i < prefixes.size(); ++i) {
      if (i != 0 && i == own_count && (documents != nullptr || !is_listed)) break;
      std::string address = prefixes[i] + std::string(MergeDeclaration::kConfigName);
      declaration_places_.push_back({.address = address, .is_hidden = documents != nullptr});
      if (documents == nullptr) documents = lookup_(address);
    }
    if (documents != nullptr) {
      if (auto parsed = parse_merge_declaration(*documents)) declaration_ = *std::move(parsed);
    }
    requested_profiles_ =
        add_environment_profiles(query_.profiles, named.environment, declaration_ ? &*declaration_ : nullptr);
  }

  bool has_declared_order() const { return declaration_ && !declaration_->patterns.empty(); }

  Result<> run_phases() {
    TRYV(import_all(root_, 0));
    TRY(profiles_, active_profiles());
    profiles_known_ = true;
    return import_all(root_, 0);
  }

  void reset_phases() {
    only_main_configs_ = profiles_known_ = false;
    root_ = {};
    profiles_.clear();
    searched_earlier_.merge(exists_);
    exists_.clear();
    documents_ = searches_ = 0;
  }

  bool was_read(const std::string& name) const {
    const ConfigAddressPrefixes& own =
        query_.application_prefixes.empty() ? query_.shared_prefixes : query_.application_prefixes.back();
    return std::ranges::any_of(own, [&](const std::string& prefix) {
      const auto found = exists_.find(prefix + name);
      return found != exists_.end() && found->second;
    });
  }

  bool lists_all_configs() const { return query_.named_configs && !query_.named_configs->is_explicit; }

  // A config that `application` imports must rank where Spring Boot puts it, and not where its name would. And the
  // profiles that `application` adds decide which of the other configs are overlays, before any of those is read.
  Result<> read_main_configs() {
    if (!lists_all_configs()) return {};
    only_main_configs_ = true;
    TRYV(run_phases());
    visit_sources(root_, [&](const SourceNode& node) {
      if (node.is_imported && node.selected.document != nullptr) imported_.insert(node.selected.address);
    });
    main_profiles_ = profiles_;
    reset_phases();
    return {};
  }

  Result<> charge(std::size_t steps) {
    other_steps_ += steps;
    aborted_ = aborted_ || !should_continue_(steps_ + other_steps_);
    if (aborted_) return fail(errors::SpringDirectivesTooLarge{});
    return {};
  }

  // For one pass over the conditions and directives. Their number comes first, because adding their sizes is work, too.
  Result<> charge_document(const FlatDocument& document) {
    TRYV(charge(kStepsPerName * (document.profile_expressions.size() + document.import_directives.size())));
    std::size_t steps = 0;
    for (const std::string& expression : document.profile_expressions)
      steps += (expression.size() + 1) * (1 + profiles_.size() / 8);
    for (const FlatKeyValue& entry : document.import_directives)
      steps += entry.key.size() + entry.value.size();
    return charge(steps);
  }

  bool is_active(const SourceNode& node) {
    const FlatDocument* const document = node.selected.document;
    return document != nullptr && (profiles_known_ || document->profile_expressions.empty()) &&
           charge_document(*document) && matches_profiles(*document, profiles_);
  }

  static Error source_error(const SourceNode& node, Error error) {
    error.code = Code::invalid_argument;
    return std::move(error).with_context(format_property_source_name(node.selected));
  }

  // --- values of directives ---

  const FlatKeyValue* find_key(std::string_view key) {
    const FlatKeyValue* found = nullptr;
    visit_sources(root_, [&](const SourceNode& node) {
      ++steps_;
      if (found != nullptr || node.selected.document == nullptr) return;
      for (const std::string& expression : node.selected.document->profile_expressions)
        steps_ += (expression.size() + 1) * (1 + profiles_.size() / 8);
      if (steps_ > kMaxDirectiveSteps || !is_active(node)) return;
      const FlatKeyValues& keys = node.selected.document->keys;
      steps_ += keys.size();
      if (!charge(0)) return;
      if (const auto at = std::ranges::find(keys, key, &FlatKeyValue::key); at != keys.end()) found = &*at;
    });
    return charge(found == nullptr ? 0 : found->value.size()) ? found : nullptr;
  }

  // Adds the names in one key: "a, b" or an item of a list.
  Result<> add_names(Names& names, const SourceNode& node, const FlatKeyValue& entry) {
    const auto lookup = [this](std::string_view key) {
      return aborted_ || steps_ > kMaxDirectiveSteps ? nullptr : find_key(key);
    };
    auto value = resolve_text_placeholders(entry.value, lookup, kMaxDirectiveBytes);
    if (!value) return fail(source_error(node, std::move(value).error().with_context(entry.key)));
    steps_ += value->size();
    if (steps_ > kMaxDirectiveSteps) {
      return fail(source_error(node, errors::SpringDirectivesTooLarge{}));
    }
    TRYV(charge(kStepsPerName * value->size()));
    for (const std::string_view name : split(*value, ',')) {
      if (!trim(name).empty()) names.emplace_back(trim(name));
    }
    return {};
  }

  Result<Names> read_names(const SourceNode& node, std::string_view key) {
    Names names;
    for (const FlatKeyValue& entry : node.selected.document->import_directives) {
      if (merged_unit(entry.key) == key) TRYV(add_names(names, node, entry));
    }
    return names;
  }

  // --- profiles ---

  using Groups = std::map<std::string, Names, std::less<>>;

  // Keeps the groups that are already known.
  Result<> add_groups(Groups& groups, const SourceNode& node) {
    Groups new_groups;
    for (const FlatKeyValue& entry : node.selected.document->import_directives) {
      const std::string_view group = profile_group_name(entry.key);
      if (!group.empty() && !groups.contains(group)) TRYV(add_names(new_groups[std::string(group)], node, entry));
    }
    groups.merge(new_groups);
    return {};
  }

  // The requested profiles, then the included ones; each is followed by the members of its group.
  Result<Names> active_profiles() {
    std::vector<const SourceNode*> nodes;
    visit_sources(root_, [&](const SourceNode& node) {
      if (node.selected.document != nullptr) nodes.push_back(&node);
    });
    Names pending = requested_profiles_;
    Groups groups;
    for (const SourceNode* node : nodes) {
      TRY(const Names included, read_names(*node, kIncludeKey));
      pending.insert(pending.end(), included.begin(), included.end());
      TRYV(add_groups(groups, *node));
    }
    std::ranges::reverse(pending);
    Names active;
    std::set<std::string> known;
    while (!pending.empty()) {
      std::string profile = std::move(pending.back());
      pending.pop_back();
      if (!known.insert(profile).second) continue;
      if (known.size() > kMaxActiveProfiles) {
        return fail(errors::TooManyActiveProfiles{
            .limit = kMaxActiveProfiles, .include_key = kIncludeKey, .group_key = kGroupKey});
      }
      if (profile.contains("${")) {
        return fail(errors::ProfileHasUnknownPlaceholder{.profile = profile});
      }
      if (const auto group = groups.find(profile); group != groups.end())
        pending.insert(pending.end(), group->second.rbegin(), group->second.rend());
      active.push_back(std::move(profile));
    }
    return active;
  }

  // --- configs ---

  Result<> check_document(const SourceNode& node) {
    const FlatDocument& document = *node.selected.document;
    TRYV(charge(kStepsPerNode));
    TRYV(charge_document(document));
    if (auto valid = check_profile_expressions(document); !valid)
      return fail(source_error(node, std::move(valid).error()));
    if (std::ranges::any_of(document.profile_expressions,
                            [](const std::string& expression) { return expression.contains("${"); }))
      return fail(source_error(node, errors::ProfileExpressionHasPlaceholder{}));
    const bool includes = std::ranges::any_of(
        document.import_directives, [](const FlatKeyValue& entry) { return merged_unit(entry.key) == kIncludeKey; });
    if (!includes || !(node.for_profile || (!profiles_known_ && !is_active(node)))) return {};
    return fail(
        source_error(node, errors::ProfileIncludeNotAllowed{.include_key = kIncludeKey, .group_key = kGroupKey}));
  }

  // Adds the documents of a config and its position marker, or only the marker if `hidden`. Returns whether it exists.
  Result<bool> load_config(std::vector<SourceNode>& out, SourceNode marker, bool hidden) {
    if (++searches_ > kMaxSearchedConfigs) {
      return fail(errors::SpringTooManyPossibleConfigs{.limit = kMaxSearchedConfigs});
    }
    TRYV(charge(kStepsPerNode + marker.selected.address.size()));
    if (marker.selected.address.size() > SizeLimits{}.max_address_bytes()) return false;
    const auto [known, is_new] = exists_.try_emplace(marker.selected.address, false);
    if (!is_new) return known->second;
    const FlatDocuments* const documents = hidden ? nullptr : lookup_(marker.selected.address);
    known->second = documents != nullptr;
    documents_ += documents == nullptr ? 0 : documents->size();
    if (documents_ > kMaxSelectedDocuments) {
      return fail(errors::SpringTooManyDocuments{.limit = kMaxSelectedDocuments});
    }
    for (std::size_t i = documents == nullptr ? 0 : documents->size(); i-- > 0;) {
      SourceNode& node = out.emplace_back(marker);
      node.selected.document = &(*documents)[i];
      node.selected.document_index = i;
      node.selected.document_count = documents->size();
      TRYV(check_document(node));
    }
    marker.is_hidden = hidden;
    out.push_back(std::move(marker));
    return known->second;
  }

  // `profile`: empty for the config without one. An import also searches the shared application.
  Result<> load_location(std::vector<SourceNode>& out, const SourceLocation& location, std::string_view profile,
                         bool is_import) {
    std::set<std::string_view> found;  // endings
    std::vector<const ConfigAddressPrefixes*> applications{location.prefixes};
    if (is_import && location.prefixes != &query_.shared_prefixes) applications.push_back(&query_.shared_prefixes);
    for (const ConfigAddressPrefixes* prefixes : applications) {
      for (const std::string& prefix : *prefixes) {
        for (const std::string_view extension : extensions_) {
          if (!location.extension.empty() && extension != location.extension) continue;
          // The shared application may import its hidden config itself.
          if (prefixes != location.prefixes && found.contains(extension)) continue;
          SourceNode marker{.selected = {.address = fmt::format("{}{}{}{}{}", prefix, location.stem,
                                                                profile.empty() ? "" : "-", profile, extension)},
                            .prefixes = location.prefixes,
                            .directory = location.stem.substr(0, location.stem.rfind('/') + 1),
                            .for_profile = !profile.empty(),
                            .is_imported = is_import};
          TRY(const bool exists, load_config(out, std::move(marker), found.contains(extension)));
          if (exists) found.insert(extension);
        }
      }
    }
    return {};
  }

  // The configs of `locations`, of which the last one wins. Those for a later profile win over all for earlier ones.
  Result<> load(std::vector<SourceNode>& out, const std::vector<SourceLocation>& locations, bool is_import) {
    for (const std::string& profile : std::views::reverse(profiles_)) {
      for (const SourceLocation& location : std::views::reverse(locations))
        TRYV(load_location(out, location, profile, is_import));
    }
    for (const SourceLocation& location : std::views::reverse(locations))
      TRYV(load_location(out, location, {}, is_import));
    return {};
  }

  Result<> load_named_config(std::vector<SourceNode>& out, const ConfigAddressPrefixes& prefixes,
                             const OrderedConfig& config) {
    // Among the formats and clusters of its own configs, Spring Boot's order applies.
    const bool is_main = is_spring_application_config(config.name);
    if (lists_all_configs() && is_main && !has_declared_order()) {
      const std::string_view stem = *config_name_stem(config.name);
      const std::size_t dash = std::min(stem.find('-'), stem.size());
      return load_location(out, {.prefixes = &prefixes, .stem = std::string(stem.substr(0, dash))},
                           stem.substr(std::min(dash + 1, stem.size())), false);
    }
    if (only_main_configs_ && !is_main) return {};
    bool is_hidden = false;
    for (const std::string& prefix : prefixes) {
      SourceNode marker{.selected = {.address = prefix + std::string(config.name)},
                        .prefixes = &prefixes,
                        .directory = std::string(config.name.substr(0, config.name.rfind('/') + 1))};
      // An imported config gets its place from the import, and still hides those in later directories.
      bool exists = imported_.contains(marker.selected.address);
      if (!exists) {
        TRY(exists, load_config(out, std::move(marker), is_hidden));
      }
      is_hidden = is_hidden || exists;
    }
    return {};
  }

  Result<> load_layer(std::vector<SourceNode>& out, const ConfigAddressPrefixes& prefixes,
                      std::span<const OrderedConfig> configs) {
    const std::size_t peer_group = lists_all_configs() && !has_declared_order() ? ++last_peer_group_ : 0;
    for (const OrderedConfig& config : configs) {
      const std::size_t first = out.size();
      TRYV(load_named_config(out, prefixes, config));
      for (SourceNode& node : std::span(out).subspan(first)) {
        const FlatDocument* const document = node.selected.document;
        if (document != nullptr && document->profile_expressions.empty()) node.selected.peer_group = peer_group;
        node.selected.is_unclear = config.is_unclear;
      }
    }
    return {};
  }

  Result<> load_named_configs(std::vector<SourceNode>& out, const NamedConfigs& named) {
    TRYV(charge(kStepsPerNode * (named.names.size() + named.optional_names.size())));
    MergeOrder order = order_configs({.names = named.names,
                                      .is_explicit = named.is_explicit,
                                      .optional_names = named.optional_names,
                                      .environment = named.environment,
                                      .profiles = query_.profiles,
                                      .active_profiles = profiles_known_ ? profiles_ : main_profiles_,
                                      .declaration = declaration_ ? &*declaration_ : nullptr});
    left_out_ = std::move(order.left_out);
    std::ranges::reverse(order.configs);
    for (auto begin = order.configs.begin(), end = begin; begin != order.configs.end(); begin = end) {
      end = std::find_if(begin, order.configs.end(), [&](const auto& config) { return config.layer != begin->layer; });
      if (begin->layer != 0 && !profiles_known_) continue;
      for (const ConfigAddressPrefixes& prefixes : std::views::reverse(query_.application_prefixes))
        TRYV(load_layer(out, prefixes, {begin, end}));
      TRYV(load_layer(out, query_.shared_prefixes, {begin, end}));
    }
    return {};
  }

  Result<> load_requested(std::vector<SourceNode>& out) {
    if (query_.named_configs) return load_named_configs(out, *query_.named_configs);
    std::vector<SourceLocation> locations;
    for (const std::string& config : query_.config_base_names) {
      locations.push_back({.prefixes = &query_.shared_prefixes, .stem = config});
      for (const ConfigAddressPrefixes& prefixes : query_.application_prefixes)
        locations.push_back({.prefixes = &prefixes, .stem = config});
    }
    return load(out, locations, false);
  }

  Result<> load_imports(std::vector<SourceNode>& out, const SourceNode& node) {
    TRY(const Names imports, read_names(node, kImportKey));
    for (const std::string& group : std::views::reverse(imports)) {
      std::vector<SourceLocation> locations;
      for (const std::string_view location : split(group, ';')) {
        TRYV(charge(kStepsPerNode));
        auto named = resolve_import_location(trim(location), node);
        if (!named) return fail(source_error(node, std::move(named).error()));
        if (*named) locations.push_back(**std::move(named));
      }
      if (!locations.empty()) TRYV(load(out, locations, true));
    }
    return {};
  }

  // What the early imports of `node` have found for a profile wins over all its other imports.
  static std::vector<SourceNode> take_configs_for_profiles(SourceNode& node) {
    std::vector<SourceNode> taken;
    for (SourceNode& child : node.early_imports) {
      std::vector<SourceNode> remaining;
      for (SourceNode& imported : child.late_imports)
        (imported.for_profile && !std::exchange(imported.moved_up, true) ? taken : remaining)
            .push_back(std::move(imported));
      child.late_imports = std::move(remaining);
    }
    return taken;
  }

  // One phase for `node` and all below it.
  Result<> import_all(SourceNode& node, std::size_t depth) {
    if (profiles_known_) {
      for (SourceNode& child : node.early_imports)
        TRYV(import_all(child, depth + 1));
    }
    if (depth > 0 && (!is_active(node) || node.selected.document->import_directives.empty())) return {};
    std::vector<SourceNode> loaded;
    TRYV(depth == 0 ? load_requested(loaded) : load_imports(loaded, node));
    if (depth > kMaxImportDepth && !loaded.empty()) {
      return fail(source_error(node, errors::SpringImportsTooDeep{.limit = kMaxImportDepth}));
    }
    std::vector<SourceNode>& children = profiles_known_ ? node.late_imports : node.early_imports;
    if (profiles_known_) children = take_configs_for_profiles(node);
    const std::size_t first = children.size();
    std::ranges::move(loaded, std::back_inserter(children));
    for (std::size_t i = first; i < children.size(); ++i)
      TRYV(import_all(children[i], depth + 1));
    return {};
  }

  const PropertySourceQuery& query_;
  const DocumentLookup& lookup_;
  const ContinuePredicate& should_continue_;
  Names requested_profiles_;  // With those of the environment.
  std::vector<std::string_view> extensions_{kSpringExtensions.begin(), kSpringExtensions.end()};
  std::optional<MergeDeclaration> declaration_;
  std::vector<SearchedConfig> declaration_places_;
  std::size_t last_peer_group_ = 0;
  SourceNode root_;
  Names profiles_;       // empty until they are known
  Names main_profiles_;  // see read_main_configs()
  bool profiles_known_ = false, only_main_configs_ = false;
  std::set<std::string> imported_;  // see read_main_configs()
  std::vector<LeftOutConfig> left_out_;
  std::map<std::string, bool> exists_;            // by address, of all configs that were searched for
  std::map<std::string, bool> searched_earlier_;  // likewise, before reset_phases()
  std::size_t documents_ = 0, searches_ = 0;
  std::size_t steps_ = 0, other_steps_ = 0;  // those that kMaxDirectiveSteps limits, and the rest
  bool aborted_ = false;
};

}  // namespace

std::vector<std::string> list_required_imports(const FlatKeyValue& entry, std::string_view config_name) {
  std::vector<std::string> names;
  if (merged_unit(entry.key) != kImportKey || entry.value.contains("${")) return names;
  const SourceNode from{.directory = std::string(config_name.substr(0, config_name.rfind('/') + 1))};
  for (const std::string_view group : split(entry.value, ',')) {
    for (const std::string_view location : split(group, ';')) {
      if (trim(location).starts_with(kOptional)) continue;
      const auto named = resolve_import_location(trim(location), from).value_or(std::nullopt);
      if (named && !named->extension.empty()) names.push_back(named->stem + named->extension);
    }
  }
  return names;
}

std::string_view enclosing_list_key(std::string_view key) {
  const std::size_t at = find_list_index_offset(key);
  return at == std::string_view::npos ? std::string_view() : key.substr(0, at);
}

std::string_view merged_unit(std::string_view key) {
  const std::string_view list = enclosing_list_key(key);
  return list.empty() ? key : list;
}

std::string format_property_source_name(const SelectedDocument& selected) {
  return selected.document_count == 1 ? selected.address
                                      : fmt::format("{} (document #{})", selected.address, selected.document_index);
}

Result<PropertySourceSelection> select_property_sources(const PropertySourceQuery& query,
                                                        const DocumentLookup& lookup) {
  return *select_property_sources_interruptible([](std::size_t) { return true; }, query, lookup);
}

std::optional<Result<PropertySourceSelection>> select_property_sources_interruptible(
    const ContinuePredicate& should_continue, const PropertySourceQuery& query, const DocumentLookup& lookup) {
  SourceSelector selector(query, lookup, should_continue);
  Result<PropertySourceSelection> selection = selector.select();
  if (selector.is_aborted()) return std::nullopt;
  return selection;
}

FlatKeyValues merge_documents(std::span<const FlatDocument* const> documents, Spelling spelling) {
  KeyReader reader(spelling);
  std::vector<const FlatKeyValues*> lowest_first;
  for (const FlatDocument* document : std::views::reverse(documents))
    lowest_first.push_back(&reader.read(*document));
  std::set<std::string_view> known, lists;
  std::vector<FlatKeyValues> parts;
  for (const FlatKeyValues* document : std::views::reverse(lowest_first)) {
    FlatKeyValues& part = parts.emplace_back();
    std::vector<std::string_view> new_lists;
    for (const FlatKeyValue& entry : *document) {
      if (is_legacy_spring_profile_key(entry.key)) continue;
      const std::string_view list = enclosing_list_key(entry.key);
      const bool hidden = list.empty() ? lists.contains(entry.key) : lists.contains(list) || known.contains(list);
      if (hidden || !known.insert(entry.key).second) continue;
      if (!list.empty()) new_lists.push_back(list);
      part.push_back(entry);
    }
    lists.insert(new_lists.begin(), new_lists.end());
  }
  FlatKeyValues keys;
  for (FlatKeyValues& part : std::views::reverse(parts))
    std::ranges::move(part, std::back_inserter(keys));
  return keys;
}

}  // namespace cc
