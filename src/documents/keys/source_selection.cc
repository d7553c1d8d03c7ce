#include "documents/keys/source_selection.h"

#include <algorithm>
#include <array>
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
#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

// Limits on the work of one selection.
constexpr std::size_t kMaxActiveProfiles = 200;
constexpr std::size_t kMaxSearchedConfigs = 10'000;
constexpr std::size_t kMaxSelectedDocuments = 10'000;
constexpr std::size_t kDeepestImport = 10;
constexpr std::size_t kLargestDirective = 16u << 10;   // in bytes, with its placeholders replaced
constexpr std::size_t kMaxDirectiveSteps = 2'000'000;  // bytes of directives, and keys compared with placeholders
constexpr std::size_t kStepsOfNode = 200;              // to search for a config, or to add a document
constexpr std::size_t kStepsOfName = 8;                // to copy or evaluate one, apart from its bytes

// In Spring Boot's order of precedence.
constexpr std::array<std::string_view, 5> kSourceEndings{".properties", ".yml", ".yaml", ".json", ".toml"};

constexpr std::string_view kIncludeKey = "spring.profiles.include";
constexpr std::string_view kGroupKey = "spring.profiles.group";
constexpr std::string_view kImportKey = "spring.config.import";

// A config that is searched for: in all formats if `ending` is empty.
struct SourceLocation {
  const ConfigFolders* folders = nullptr;
  std::string stem, ending{};
  bool is_whole_name = false;  // only `ending`, whatever it is
};

// {"db/pool", ".yml"}. The dot at the beginning of ".env" is a part of the stem.
std::pair<std::string_view, std::string_view> stem_and_ending(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos || dot <= name.rfind('/') + 1) return {name, {}};  // npos + 1 is 0
  return {name.substr(0, dot), name.substr(dot)};
}

constexpr std::string_view kMainStem = "application";

bool is_main_stem(std::string_view stem) {
  return stem.substr(0, stem.find('-')) == kMainStem;
}

// The offset of the first '-' for which `is_wanted` is true, or npos.
std::size_t find_dash(std::string_view text, const std::function<bool(std::size_t)>& is_wanted) {
  std::size_t dash = text.find('-');
  while (dash != std::string_view::npos && !is_wanted(dash))
    dash = text.find('-', dash + 1);
  return dash;
}

// A document with what it imports, or the place of a config after its documents. The root is neither.
struct SourceNode {
  SelectedDocument selected{};  // the document is null for a place
  const ConfigFolders* folders = nullptr;
  std::string directory{};   // of the config below its folder: "" or "db/"
  bool for_profile = false;  // found by a name with a profile
  bool moved_up = false;
  std::vector<SourceNode> late{}, early{};  // imported after and before the profiles are known; the first wins
};

// Calls `visit` in the order of precedence: what a document imports wins over it.
template <class Visit>
void visit_sources(const SourceNode& node, const Visit& visit) {
  for (const SourceNode& child : node.late)
    visit_sources(child, visit);
  for (const SourceNode& child : node.early)
    visit_sources(child, visit);
  if (!node.selected.config.empty()) visit(node);
}

// "hosts" for "hosts[1].name"; "" when the key is not in a list.
std::string_view list_of_key(std::string_view key) {
  for (std::size_t at = key.find('['); at != std::string_view::npos; at = key.find('[', at + 1)) {
    const std::size_t end = key.find_first_not_of("0123456789", at + 1);
    if (end != std::string_view::npos && end != at + 1 && key[end] == ']') return key.substr(0, at);
  }
  return {};
}

std::string_view without_index(std::string_view key) {
  const std::string_view list = list_of_key(key);
  return list.empty() ? key : list;
}

// "prod" for "spring.profiles.group.prod[0]" and "spring.profiles.group[prod]"; "" for other keys.
std::string_view group_of_key(std::string_view key) {
  key = without_index(key);
  if (!key.starts_with(kGroupKey) || key.size() == kGroupKey.size()) return {};
  key.remove_prefix(kGroupKey.size());
  if (key.starts_with('.')) key.remove_prefix(1);
  return key.starts_with('[') && key.ends_with(']') ? key.substr(1, key.size() - 2) : key;
}

// The configs that one location of spring.config.import names, below the folder of an application.
Result<std::vector<SourceLocation>> locations_of_import(std::string_view location, const SourceNode& from) {
  constexpr std::string_view kOptional = "optional:";
  const bool is_optional = location.starts_with(kOptional);
  if (is_optional) location.remove_prefix(kOptional.size());
  std::vector<SourceLocation> none;
  if (location.empty() || location.starts_with('/') || location.contains(':')) return none;
  if (location.contains('*')) {
    return fail(errors::SpringImportHasWildcard{.key = kImportKey, .location = location});
  }
  const std::size_t hint = location.ends_with(']') ? location.rfind("[.") : std::string_view::npos;
  std::string name =
      std::filesystem::path(from.directory + std::string(location.substr(0, hint))).lexically_normal().string();
  if (name.starts_with("../") || name == "..") return none;
  if (name == "." || name == "./") name.clear();
  if (name.empty() || name.ends_with('/'))
    return std::vector<SourceLocation>{{.folders = from.folders, .stem = name + "application"}};
  for (const std::string_view ending : kSourceEndings) {
    if (!name.ends_with(ending)) continue;
    name.resize(name.size() - ending.size());
    return std::vector<SourceLocation>{{.folders = from.folders, .stem = name, .ending = std::string(ending)}};
  }
  if (is_optional && hint == std::string_view::npos) return none;
  return fail(errors::SpringImportNotSupported{.key = kImportKey, .location = location});
}

// Follows the phases of Spring Boot: it reads the configs without a profile and what they import, finds the active
// profiles, and then reads the configs for these profiles.
class SourceSelector {
 public:
  SourceSelector(const SourceQuery& query, const FindDocuments& find, const MayGoOn& may_go_on)
      : query_(query), find_(find), may_go_on_(may_go_on) {}

  bool has_given_up() const { return has_given_up_; }  // the result of select() then has no meaning

  Result<SourceSelection> select() {
    TRYV(import_all(root_, 0));
    TRY(profiles_, active_profiles());
    profiles_known_ = true;
    TRYV(import_all(root_, 0));
    SourceSelection selection{.documents = {}, .configs = {}, .profiles = profiles_};
    visit_sources(root_, [&](const SourceNode& node) {
      if (node.selected.document == nullptr) {
        selection.configs.push_back({.key = node.selected.config, .end = selection.documents.size()});
      } else if (is_active(node)) {
        selection.documents.push_back(node.selected);
      }
    });
    return selection;
  }

 private:
  using Names = std::vector<std::string>;

  Result<> spend(std::size_t steps) {
    other_steps_ += steps;
    has_given_up_ = has_given_up_ || !may_go_on_(steps_ + other_steps_);
    if (has_given_up_) return fail(errors::SpringDirectivesTooLarge{});
    return {};
  }

  // For one pass over the conditions and directives. Their number comes first, because adding their sizes is work, too.
  Result<> spend_on(const FlatDocument& document) {
    TRYV(spend(kStepsOfName * (document.on_profile.size() + document.directives.size())));
    std::size_t steps = 0;
    for (const std::string& expression : document.on_profile)
      steps += (expression.size() + 1) * (1 + profiles_.size() / 8);
    for (const FlatKey& one : document.directives)
      steps += one.key.size() + one.value.size();
    return spend(steps);
  }

  bool is_active(const SourceNode& node) {
    const FlatDocument* const document = node.selected.document;
    return document != nullptr && (profiles_known_ || document->on_profile.empty()) && spend_on(*document) &&
           applies(*document, profiles_);
  }

  static Error error_in(const SourceNode& node, Error error) {
    error.code = Code::invalid_argument;
    return std::move(error).with_context(source_name(node.selected));
  }

  // --- values of directives ---

  const FlatKey* find_key(std::string_view key) {
    const FlatKey* found = nullptr;
    visit_sources(root_, [&](const SourceNode& node) {
      ++steps_;
      if (found != nullptr || node.selected.document == nullptr) return;
      for (const std::string& expression : node.selected.document->on_profile)
        steps_ += (expression.size() + 1) * (1 + profiles_.size() / 8);
      if (steps_ > kMaxDirectiveSteps || !is_active(node)) return;
      const FlatKeys& keys = node.selected.document->keys;
      steps_ += keys.size();
      if (!spend(0)) return;
      if (const auto at = std::ranges::find(keys, key, &FlatKey::key); at != keys.end()) found = &*at;
    });
    return spend(found == nullptr ? 0 : found->value.size()) ? found : nullptr;
  }

  // Adds the names in one key: "a, b" or an item of a list.
  Result<> add_names(Names& names, const SourceNode& node, const FlatKey& one) {
    const auto find = [this](std::string_view key) {
      return has_given_up_ || steps_ > kMaxDirectiveSteps ? nullptr : find_key(key);
    };
    auto value = resolve_placeholders_in(one.value, find, kLargestDirective);
    if (!value) return fail(error_in(node, std::move(value).error().with_context(one.key)));
    steps_ += value->size();
    if (steps_ > kMaxDirectiveSteps) {
      return fail(error_in(node, errors::SpringDirectivesTooLarge{}));
    }
    TRYV(spend(kStepsOfName * value->size()));
    for (const std::string_view name : split(*value, ',')) {
      if (!trim(name).empty()) names.emplace_back(trim(name));
    }
    return {};
  }

  Result<Names> names_in(const SourceNode& node, std::string_view key) {
    Names names;
    for (const FlatKey& one : node.selected.document->directives) {
      if (without_index(one.key) == key) TRYV(add_names(names, node, one));
    }
    return names;
  }

  // --- profiles ---

  using Groups = std::map<std::string, Names, std::less<>>;

  // Keeps the groups that are already known.
  Result<> add_groups(Groups& groups, const SourceNode& node) {
    Groups here;
    for (const FlatKey& one : node.selected.document->directives) {
      const std::string_view group = group_of_key(one.key);
      if (!group.empty() && !groups.contains(group)) TRYV(add_names(here[std::string(group)], node, one));
    }
    groups.merge(here);
    return {};
  }

  // The requested profiles, then the included ones; each is followed by the members of its group.
  Result<Names> active_profiles() {
    std::vector<const SourceNode*> nodes;
    visit_sources(root_, [&](const SourceNode& node) {
      if (node.selected.document != nullptr) nodes.push_back(&node);
    });
    Names pending = query_.profiles;
    Groups groups;
    for (const SourceNode* node : nodes) {
      TRY(const Names included, names_in(*node, kIncludeKey));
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
    TRYV(spend(kStepsOfNode));
    TRYV(spend_on(document));
    if (auto valid = check_profile_expressions(document); !valid) return fail(error_in(node, std::move(valid).error()));
    if (std::ranges::any_of(document.on_profile, [](const std::string& one) { return one.contains("${"); }))
      return fail(error_in(node, errors::ProfileExpressionHasPlaceholder{}));
    const bool includes = std::ranges::any_of(document.directives,
                                              [](const FlatKey& one) { return without_index(one.key) == kIncludeKey; });
    if (!includes || !(node.for_profile || (!profiles_known_ && !is_active(node)))) return {};
    return fail(error_in(node, errors::ProfileIncludeNotAllowed{.include_key = kIncludeKey, .group_key = kGroupKey}));
  }

  // Adds the documents of the config `key`, and its place. Returns whether it exists. `hidden`: only adds the place.
  Result<bool> load_config(std::vector<SourceNode>& into, SourceNode place, bool hidden) {
    if (++searches_ > kMaxSearchedConfigs) {
      return fail(errors::SpringTooManyPossibleConfigs{.limit = kMaxSearchedConfigs});
    }
    TRYV(spend(kStepsOfNode + place.selected.config.size()));
    if (place.selected.config.size() > Limits{}.key()) return false;
    const auto [known, is_new] = exists_.try_emplace(place.selected.config, false);
    if (!is_new) return known->second;
    const FlatDocuments* const documents = hidden ? nullptr : find_(place.selected.config);
    known->second = documents != nullptr;
    documents_ += documents == nullptr ? 0 : documents->size();
    if (documents_ > kMaxSelectedDocuments) {
      return fail(errors::SpringTooManyDocuments{.limit = kMaxSelectedDocuments});
    }
    for (std::size_t i = documents == nullptr ? 0 : documents->size(); i-- > 0;) {
      SourceNode& node = into.emplace_back(place);
      node.selected.document = &(*documents)[i];
      node.selected.number = i;
      node.selected.of = documents->size();
      TRYV(check_document(node));
    }
    into.push_back(std::move(place));
    return known->second;
  }

  // `profile`: empty for the config without one.
  Result<> load_location(std::vector<SourceNode>& into, const SourceLocation& location, std::string_view profile,
                         bool or_shared) {
    std::set<std::string_view> found;  // endings
    const std::string_view own_ending = location.ending;
    const auto endings =
        location.is_whole_name ? std::span(&own_ending, 1) : std::span<const std::string_view>(kSourceEndings);
    std::vector<const ConfigFolders*> applications{location.folders};
    if (or_shared && location.folders != &query_.shared) applications.push_back(&query_.shared);
    for (const ConfigFolders* folders : applications) {
      for (const std::string& folder : *folders) {
        for (const std::string_view ending : endings) {
          if (!location.ending.empty() && ending != location.ending) continue;
          // The shared application may import its hidden config itself.
          if (folders != location.folders && found.contains(ending)) continue;
          SourceNode place{.selected = {.config = fmt::format("{}{}{}{}{}", folder, location.stem,
                                                              profile.empty() ? "" : "-", profile, ending)},
                           .folders = location.folders,
                           .directory = location.stem.substr(0, location.stem.rfind('/') + 1),
                           .for_profile = !profile.empty()};
          TRY(const bool exists, load_config(into, std::move(place), found.contains(ending)));
          if (exists) found.insert(ending);
        }
      }
    }
    return {};
  }

  // The configs of `locations`, of which the last one wins. Those for a later profile win over all for earlier ones.
  Result<> load(std::vector<SourceNode>& into, const std::vector<SourceLocation>& locations, bool or_shared) {
    for (const std::string& profile : std::views::reverse(profiles_)) {
      for (const SourceLocation& location : std::views::reverse(locations))
        TRYV(load_location(into, location, profile, or_shared));
    }
    for (const SourceLocation& location : std::views::reverse(locations))
      TRYV(load_location(into, location, {}, or_shared));
    return {};
  }

  Result<> load_requested(std::vector<SourceNode>& into) {
    std::vector<SourceLocation> locations;
    for (const std::string& config : query_.configs) {
      locations.push_back({.folders = &query_.shared, .stem = config});
      for (const ConfigFolders& folders : query_.applications)
        locations.push_back({.folders = &folders, .stem = config});
    }
    if (!query_.names.empty()) {
      std::vector<SourceLocation> named;
      for (const std::string& name : query_.names) {
        const auto [stem, ending] = stem_and_ending(name);
        SourceLocation location{&query_.shared, std::string(stem), std::string(ending), true};
        named.push_back(location);
        for (const ConfigFolders& folders : query_.applications) {
          location.folders = &folders;
          named.push_back(location);
        }
      }
      locations.insert(locations.begin(), named.begin(), named.end());
      std::ranges::stable_partition(locations, [&](const auto& each) { return each.folders == &query_.shared; });
    }
    return load(into, locations, false);
  }

  Result<> load_imports(std::vector<SourceNode>& into, const SourceNode& node) {
    TRY(const Names imports, names_in(node, kImportKey));
    for (const std::string& group : std::views::reverse(imports)) {
      std::vector<SourceLocation> locations;
      for (const std::string_view location : split(group, ';')) {
        TRYV(spend(kStepsOfNode));
        auto named = locations_of_import(trim(location), node);
        if (!named) return fail(error_in(node, std::move(named).error()));
        std::ranges::move(*named, std::back_inserter(locations));
      }
      if (!locations.empty()) TRYV(load(into, locations, true));
    }
    return {};
  }

  // What the early imports of `node` have found for a profile wins over all its other imports.
  static std::vector<SourceNode> take_configs_for_profiles(SourceNode& node) {
    std::vector<SourceNode> taken;
    for (SourceNode& child : node.early) {
      std::vector<SourceNode> kept;
      for (SourceNode& one : child.late)
        (one.for_profile && !std::exchange(one.moved_up, true) ? taken : kept).push_back(std::move(one));
      child.late = std::move(kept);
    }
    return taken;
  }

  // One phase for `node` and all below it.
  Result<> import_all(SourceNode& node, std::size_t depth) {
    if (profiles_known_) {
      for (SourceNode& child : node.early)
        TRYV(import_all(child, depth + 1));
    }
    if (depth > 0 && (!is_active(node) || node.selected.document->directives.empty())) return {};
    std::vector<SourceNode> loaded;
    TRYV(depth == 0 ? load_requested(loaded) : load_imports(loaded, node));
    if (depth > kDeepestImport && !loaded.empty()) {
      return fail(error_in(node, errors::SpringImportsTooDeep{.limit = kDeepestImport}));
    }
    std::vector<SourceNode>& children = profiles_known_ ? node.late : node.early;
    if (profiles_known_) children = take_configs_for_profiles(node);
    const std::size_t first = children.size();
    std::ranges::move(loaded, std::back_inserter(children));
    for (std::size_t i = first; i < children.size(); ++i)
      TRYV(import_all(children[i], depth + 1));
    return {};
  }

  const SourceQuery& query_;
  const FindDocuments& find_;
  const MayGoOn& may_go_on_;
  SourceNode root_;
  Names profiles_;  // empty until they are known
  bool profiles_known_ = false;
  std::map<std::string, bool> exists_;  // by key, of all configs that were searched for
  std::size_t documents_ = 0, searches_ = 0;
  std::size_t steps_ = 0, other_steps_ = 0;  // those that kMaxDirectiveSteps limits, and the rest
  bool has_given_up_ = false;
};

}  // namespace

std::optional<std::string_view> source_stem(std::string_view name) {
  for (const std::string_view ending : kSourceEndings)
    if (name.ends_with(ending)) return name.substr(0, name.size() - ending.size());
  return std::nullopt;
}

bool is_main_config(std::string_view name) {
  const std::optional<std::string_view> stem = source_stem(name);
  return stem && is_main_stem(*stem);
}

std::vector<std::string> names_to_merge(std::span<const std::string> configs, std::span<const std::string> profiles) {
  const std::set<std::string_view> active(profiles.begin(), profiles.end());
  std::set<std::string> names, main_names;
  std::set<std::string_view> stems;
  for (const std::string& name : configs) {
    if (is_main_config(name)) continue;
    auto [stem, ending] = stem_and_ending(name);
    if (is_main_stem(stem)) {
      main_names.insert(fmt::format("{}{}", kMainStem, ending));
      continue;
    }
    stem = stem.substr(0, find_dash(stem, [&](std::size_t dash) { return active.contains(stem.substr(dash + 1)); }));
    stems.insert(stem);
    names.insert(fmt::format("{}{}", stem, ending));
  }
  std::vector<std::string> merged;
  for (const std::string& name : names) {
    const std::string_view stem = stem_and_ending(name).first;
    const auto follows_stem = [&](std::size_t dash) { return stems.contains(stem.substr(0, dash)); };
    if (active.empty() || find_dash(stem, follows_stem) == std::string_view::npos) merged.push_back(name);
  }
  merged.insert(merged.end(), main_names.begin(), main_names.end());
  return merged;
}

std::string source_name(const SelectedDocument& selected) {
  return selected.of == 1 ? selected.config : fmt::format("{} (document #{})", selected.config, selected.number);
}

Result<SourceSelection> select_sources(const SourceQuery& query, const FindDocuments& find) {
  return *select_sources_while([](std::size_t) { return true; }, query, find);
}

std::optional<Result<SourceSelection>> select_sources_while(const MayGoOn& may_go_on, const SourceQuery& query,
                                                            const FindDocuments& find) {
  SourceSelector selector(query, find, may_go_on);
  Result<SourceSelection> selection = selector.select();
  if (selector.has_given_up()) return std::nullopt;
  return selection;
}

FlatKeys merge_documents(std::span<const FlatDocument* const> documents) {
  std::set<std::string_view> known, lists;
  std::vector<FlatKeys> parts;
  for (const FlatDocument* document : documents) {
    FlatKeys& part = parts.emplace_back();
    std::vector<std::string_view> here;
    for (const FlatKey& one : document->keys) {
      if (is_old_profile_key(one.key)) continue;
      const std::string_view list = list_of_key(one.key);
      const bool hidden = list.empty() ? lists.contains(one.key) : lists.contains(list) || known.contains(list);
      if (hidden || !known.insert(one.key).second) continue;
      if (!list.empty()) here.push_back(list);
      part.push_back(one);
    }
    lists.insert(here.begin(), here.end());
  }
  FlatKeys keys;
  for (FlatKeys& part : std::views::reverse(parts))
    std::ranges::move(part, std::back_inserter(keys));
  return keys;
}

}  // namespace cc
