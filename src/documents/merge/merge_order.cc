#include "documents/merge/merge_order.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/stages.h"
#include "documents/keys/value_kind.h"
#include "documents/merge/declared_order.h"

namespace cc {
namespace {

constexpr std::string_view kMainStem = "application", kDotenv = ".env", kDefaultProfile = "default",
                           kNameSeparators = "-._", kCommonNames = "default base common .env",
                           kWholeNames = "config settings app appsettings";

bool is_sample_word(std::string_view word) {
  return is_in_word_list(word, "example sample template dist");
}

bool names_whole_environment(std::string_view word) {
  return !find_stage(word).empty() || equals_ignore_case(word, "local");
}

// Returns true if `words` begin with the name of an environment.
bool names_environment(std::string_view words) {
  return names_whole_environment(words) ||
         names_whole_environment(words.substr(0, words.find_first_of(kNameSeparators)));
}

bool strip_suffix(std::string_view& text, std::string_view suffix) {
  if (text.size() <= suffix.size() || !equals_ignore_case(text.substr(text.size() - suffix.size()), suffix))
    return false;
  text.remove_suffix(suffix.size());
  return true;
}

// Tells which layer a part of a name, such as "Production", selects.
class ProfileLayers {
 public:
  explicit ProfileLayers(std::span<const std::string> profiles) {
    for (const std::string& profile : profiles) {
      by_profile_[to_ascii_lower(profile)] = ++top_;
      if (!find_stage(profile).empty()) by_stage_[find_stage(profile)] = top_;
    }
  }

  // Returns 0 if it selects none.
  std::size_t find(std::string_view word) const {
    if (const auto found = by_stage_.find(find_stage(word)); found != by_stage_.end()) return found->second;
    const auto found = by_profile_.find(to_ascii_lower(word));
    return found == by_profile_.end() ? 0 : found->second;
  }
  std::size_t count() const { return top_ + 1; }

 private:
  std::size_t top_ = 0;
  std::map<std::string, std::size_t> by_profile_;
  std::map<std::string_view, std::size_t> by_stage_;
};

// The parts of a name such as "db/pool.prod.yaml".
struct ConfigName {
  std::string_view text;
  std::string_view directory{};  // "db/"
  std::string_view stem{};       // "pool.prod"; without the parts that the flags below stand for
  std::string_view extension{};  // ".yaml"; empty for ".env.production"
  bool is_local = false;         // .env.local, or node-config's local.json
  bool is_defaults = false;      // .env.defaults, config.default.yaml
  // The stem without the active profiles at its end: "pool". It is empty if the stem has nothing else.
  std::string_view base{};
  std::size_t layer = 0;                 // of the last of these profiles, or 0
  std::size_t position = 0;              // of the name or its base in an explicit list
  bool has_stage_prefix = false;         // prod-app.yml, where that stage is active
  bool is_in_profile_directory = false;  // prod/app.yml or review/app.yml, of which only an active one has a layer

  bool is_dotenv() const { return stem == kDotenv || stem.starts_with(".env."); }
  bool is_main() const { return directory.empty() && stem.substr(0, stem.find_first_of("-.")) == kMainStem; }
  // The base of names that are only a profile, such as production.json or prod.env.
  bool is_common() const { return is_in_word_list(stem, kCommonNames); }

  // "prod" for "config/prod/app.yml".
  std::string_view last_directory() const {
    const std::string_view path = directory.substr(0, directory.size() - 1);
    return path.substr(path.rfind('/') + 1);
  }
  // The name with {profile} in the place of last_directory().
  std::string directory_pattern() const {
    return std::string(text).replace(directory.size() - last_directory().size() - 1, last_directory().size(),
                                     MergeDeclaration::kProfilePlaceholder);
  }

  // "prod" for "prod-app.yml", and "pre-prod" for "pre-prod-app.yml". It is empty if the stem is one word.
  std::string_view first_word() const {
    const std::size_t end = stem.find_first_of(kNameSeparators);
    if (end == std::string_view::npos || !find_stage(stem).empty()) return {};
    const std::string_view pair = stem.substr(0, stem.find_first_of(kNameSeparators, end + 1));
    return find_stage(pair).empty() ? stem.substr(0, end) : pair;
  }
  // The name with {profile} in the place of first_word().
  std::string prefix_pattern() const {
    return std::string(text).replace(directory.size(), first_word().size(), MergeDeclaration::kProfilePlaceholder);
  }

  // A stem sorts before the stems that extend it, so an overlay wins over its base within a layer too.
  auto sort_key() const {
    return std::tuple(layer, position, is_main(), text.substr(0, directory.size() + stem.size()), !is_defaults,
                      is_spring_application_config(text), text);
  }
};

ConfigName parse_config_name(std::string_view text) {
  ConfigName name{.text = text, .directory = text.substr(0, text.rfind('/') + 1)};  // npos + 1 is 0
  name.stem = text.substr(name.directory.size());
  const std::size_t dot = name.stem.rfind('.');
  const bool ends_with_profile = name.is_dotenv() && format_from_extension(text) == ConfigFormat::env;
  if (dot != std::string_view::npos && dot != 0 && !ends_with_profile && !is_sample_word(name.stem.substr(dot + 1))) {
    name.extension = name.stem.substr(dot);
    name.stem = name.stem.substr(0, dot);
  }
  name.is_local = name.is_dotenv() && strip_suffix(name.stem, ".local");
  name.is_defaults = strip_suffix(name.stem, ".default") || strip_suffix(name.stem, ".defaults");
  name.base = name.stem;
  return name;
}

// Where a name has, or may have, the name of a profile that is not active.
struct Variant {
  std::size_t offset = 0;  // In its stem.
  bool is_certain = false;
  std::size_t size = std::string_view::npos;  // By default, it is the rest of the stem.
};

// Orders configs by their names.
class ConfigSorter {
 public:
  ConfigSorter(const MergeOrderQuery& query, std::span<const std::string> active_profiles)
      : query_(query),
        layers_(active_profiles),
        has_profiles_(
            std::ranges::any_of(query.profiles, [](const std::string& name) { return name != kDefaultProfile; })) {
    if (!query.is_explicit) known_.insert(MergeDeclaration::kConfigName);
    for (const std::string& text : query.names) {
      if (!known_.insert(text).second) continue;
      ConfigName& name = names_.emplace_back(parse_config_name(text));
      if (query.is_explicit) name.position = names_.size();
      if (name.is_common()) common_directories_.insert(name.directory);
      if (name.stem == kDefaultProfile && !equals_ignore_case(name.extension, kDotenv))
        node_config_directories_.insert(name.directory);
    }
    for (ConfigName& name : names_)
      if (!query.is_explicit) find_layer(name);
    if (!query.is_explicit) {
      find_profile_directories();
      find_stage_prefixes();
    }
    // A config that is left out must not affect the others, because it reaches no program and so skips a rollout's
    // steps. A name depends only on bases that are shorter than its own, so those are decided first.
    std::ranges::stable_sort(names_, {}, [](const ConfigName& name) {
      return name.base.empty() ? 0 : name.directory.size() + name.base.size();
    });
    for (const ConfigName& name : names_) {
      const std::optional<Variant> variant = query.is_explicit ? std::nullopt : find_variant(name);
      if (variant) variants_.emplace(name.text, *variant);
      if (!variant || !variant->is_certain) add_base(name);
    }
  }

  MergeOrder sort() {
    MergeOrder order;
    std::vector<ConfigName> merged;
    for (const ConfigName& name : names_) {
      const auto variant = variants_.find(name.text);
      if (variant == variants_.end() || !variant->second.is_certain) {
        merged.push_back(name);
      } else if (is_sample(name)) {
        order.left_out.push_back({std::string(name.text), LeftOutConfig::Reason::sample});
      } else {
        order.left_out.push_back(
            {.name = std::string(name.text),
             .profile = std::string(name.is_in_profile_directory && name.layer == 0
                                        ? name.last_directory()
                                        : name.base.substr(variant->second.offset, variant->second.size))});
      }
    }
    add_optional_overlays(merged);
    for (ConfigName& name : merged)
      if (name.is_local && !query_.is_explicit) name.layer += layers_.count();
    std::ranges::sort(merged, {}, &ConfigName::sort_key);
    std::ranges::sort(order.left_out, {}, &LeftOutConfig::name);
    for (const ConfigName& name : merged)
      order.configs.push_back({name.text, name.layer, variants_.contains(name.text)});
    return order;
  }

  // Returns the patterns that merge the same configs in any environment, except those whose place is unclear.
  std::vector<std::string> propose_patterns() const {
    std::vector<std::pair<ConfigName, std::string>> proposed;
    for (ConfigName name : names_) {
      const auto variant = variants_.find(name.text);
      if (variant != variants_.end() && is_sample(name)) continue;
      const std::size_t offset = variant != variants_.end() ? variant->second.offset
                                 : name.layer == 0          ? std::string::npos
                                 : name.base.empty()        ? 0
                                                            : name.base.size() + 1;
      std::string pattern(name.text);
      if (name.is_in_profile_directory) {
        pattern = name.directory_pattern();
      } else if (variant == variants_.end() ? name.has_stage_prefix : variant->second.size != std::string_view::npos) {
        pattern = name.prefix_pattern();
      } else if (offset != std::string::npos) {
        pattern.replace(name.directory.size() + offset, name.stem.size() - offset,
                        MergeDeclaration::kProfilePlaceholder);
      }
      name.layer = (offset != std::string::npos ? 1 : 0) + (name.is_local ? 2 : 0);
      proposed.emplace_back(name, std::move(pattern));
    }
    std::ranges::sort(proposed, {}, [](const auto& entry) { return entry.first.sort_key(); });
    std::vector<std::string> patterns;
    std::set<std::string_view> seen;
    for (const auto& [name, pattern] : proposed)
      if (seen.insert(pattern).second) patterns.push_back(pattern);
    return patterns;
  }

 private:
  static bool is_sample(const ConfigName& name) { return is_sample_word(name.stem.substr(name.stem.rfind('.') + 1)); }

  void add_base(const ConfigName& name) {
    bases_.emplace(name.text.substr(0, name.directory.size() + name.base.size()));
    positions_.emplace(std::tuple(name.directory, name.base, to_ascii_lower(name.extension)), name.position);
    if (name.base.empty()) {
      bare_overlays_.emplace(name.directory, to_ascii_lower(name.extension));
    } else if (name.layer != 0) {
      overlay_prefixes_.insert(name.text.substr(0, name.directory.size() + name.base.size() + 1));
    }
  }

  // Takes the active profiles off the end of the name.
  void find_layer(ConfigName& name) const {
    // Elsewhere, `local` is usually the profile of a developer's machine.
    if (node_config_directories_.contains(name.directory) && (name.stem == "local" || name.stem.starts_with("local-")))
      name.is_local = true;
    for (std::size_t at = 0; (at = name.base.find_first_of(kNameSeparators, at + 1)) != std::string_view::npos;) {
      const std::string_view words = name.base.substr(at + 1);
      const std::size_t layer = layers_.find(words);
      // "pre-prod" is not "prod".
      if (layer == 0 && !find_stage(words).empty()) return;
      if (layer == 0 || (name.layer == 0 && !find_stage(name.base).empty())) continue;
      name.layer = std::max(name.layer, layer);
      name.base = name.base.substr(0, at);
      at = 0;
    }
    const bool can_be_profile =
        names_environment(name.base) || common_directories_.contains(name.directory) || !name.directory.empty();
    for (const std::string_view whole : {name.stem, name.base}) {
      const std::size_t layer = can_be_profile && !name.is_common() && !name.is_local ? layers_.find(whole) : 0;
      if (layer == 0) continue;
      name.layer = std::max(name.layer, layer);
      name.base = {};
    }
  }

  // A directory stands for a profile if it is named after an environment, or has the files of an active one that is.
  void find_profile_directories() {
    std::set<std::string> active;
    for (const bool is_named : {true, false}) {
      for (ConfigName& name : names_) {
        const std::string_view word = name.last_directory();
        if (name.directory.empty() || name.is_in_profile_directory || is_in_word_list(word, kCommonNames) ||
            !(is_named ? names_whole_environment(word) : active.contains(name.directory_pattern())))
          continue;
        name.is_in_profile_directory = true;
        name.layer = layers_.find(word) == 0 ? 0 : std::max(name.layer, layers_.find(word));
        if (name.layer != 0) active.insert(name.directory_pattern());
      }
    }
  }

  void find_stage_prefixes() {
    for (ConfigName& name : names_) {
      const std::string_view word = name.first_word();
      if (name.layer != 0 || name.is_in_profile_directory || find_stage(word).empty() || layers_.find(word) == 0)
        continue;
      name.layer = layers_.find(word);
      name.has_stage_prefix = true;
      active_prefix_patterns_.insert(name.prefix_pattern());
    }
  }

  std::optional<Variant> find_variant(const ConfigName& name) const {
    if (name.is_in_profile_directory && name.layer == 0) return Variant{0, true};
    if (name.base.empty() || (name.is_local && name.base == "local")) return std::nullopt;
    const std::optional<Variant> suffix = find_profile_suffix(name);
    if ((suffix && suffix->is_certain) || name.is_common() || name.is_main() || name.is_dotenv()) return suffix;
    // The whole name may be a profile, as it is beside default.json, and in settings/ beside settings.yml.
    const bool has_overlay = bare_overlays_.contains({name.directory, to_ascii_lower(name.extension)});
    const bool is_env_file = equals_ignore_case(name.extension, kDotenv);
    const bool is_among_profiles = (node_config_directories_.contains(name.directory) && !is_env_file) ||
                                   (has_overlay && !name.directory.empty() &&
                                    bases_.contains(name.directory.substr(0, name.directory.size() - 1)));
    const bool is_environment = names_whole_environment(name.base) || (has_overlay && names_environment(name.base));
    if (is_among_profiles || is_environment || (is_env_file && is_sample_word(name.base))) return Variant{0, true};
    if (suffix || name.layer != 0 || is_in_word_list(name.stem, kWholeNames)) return suffix;
    if (const std::optional<Variant> prefix = find_profile_prefix(name)) return prefix;
    return has_overlay ? std::optional(Variant{0, false}) : std::nullopt;
  }

  // test-config.yaml is for a stage, but test-data.yaml may be for all of them.
  std::optional<Variant> find_profile_prefix(const ConfigName& name) const {
    const std::string_view word = name.first_word();
    if (word.empty()) return std::nullopt;
    const std::string_view rest = name.stem.substr(word.size() + 1);
    const bool is_stage = !find_stage(word).empty(), has_twin = active_prefix_patterns_.contains(name.prefix_pattern());
    const bool is_certain = (names_whole_environment(word) && (has_twin || is_in_word_list(rest, kWholeNames))) ||
                            (is_stage && bases_.contains(std::string(name.directory).append(rest)));
    if (!is_certain && !is_stage && !has_twin) return std::nullopt;
    return Variant{0, is_certain, word.size()};
  }

  // A dot sets a profile apart. A dash also joins the words of a name, so it takes more evidence.
  std::optional<Variant> find_profile_suffix(const ConfigName& name) const {
    const auto prefix = [&](std::size_t size) { return name.text.substr(0, name.directory.size() + size); };
    std::optional<Variant> unclear;
    for (std::size_t at = 0; (at = name.base.find_first_of(kNameSeparators, at + 1)) != std::string_view::npos;) {
      const std::string_view base = name.base.substr(0, at), words = name.base.substr(at + 1);
      const char separator = name.base[at];
      const bool has_base = bases_.contains(prefix(at));
      const bool is_convention = (base == kDotenv && separator == '.') || (name.is_local && base == "local") ||
                                 (prefix(at) == kMainStem && separator == '-');
      const bool has_evidence = separator == '.' || names_environment(words) ||
                                overlay_prefixes_.contains(prefix(at + 1)) || (separator == '-' && has_profiles_);
      if (is_convention || (has_base ? has_evidence : separator == '.' && names_environment(words)))
        return Variant{at + 1, true};
      if (!unclear && (has_base || !find_stage(words).empty())) unclear = Variant{at + 1, false};
    }
    return unclear;
  }

  void add_optional_overlays(std::vector<ConfigName>& names) {
    for (const std::string& text : query_.optional_names) {
      if (!known_.insert(text).second) continue;
      ConfigName name = parse_config_name(text);
      if (name.is_local) continue;
      find_layer(name);
      const bool is_for_all = !query_.is_explicit && is_spring_application_config(text);
      const auto base = positions_.find({name.directory, name.base, to_ascii_lower(name.extension)});
      if (is_for_all ? name.base != kMainStem : base == positions_.end() || name.layer == 0) continue;
      if (!is_for_all) name.position = base->second;
      names.push_back(name);
    }
  }

  const MergeOrderQuery& query_;
  const ProfileLayers layers_;
  const bool has_profiles_;
  std::vector<ConfigName> names_;
  std::map<std::string_view, Variant> variants_;  // By name.
  std::set<std::string_view> known_, common_directories_, node_config_directories_;
  // Of the merged configs, with their directories: "db/pool", and for its active overlay "db/pool.".
  std::set<std::string_view> bases_, overlay_prefixes_;
  std::set<std::string> active_prefix_patterns_;  // "{profile}-db.yaml" for an active prod-db.yaml
  // The directories and extensions of the overlays whose names are only profiles, such as production.json.
  std::set<std::pair<std::string_view, std::string>> bare_overlays_;
  // By directory, stem and extension of a base.
  std::map<std::tuple<std::string_view, std::string_view, std::string>, std::size_t> positions_;
};

}  // namespace

bool MergeOrder::contains(std::string_view name) const {
  return std::ranges::find(configs, name, &OrderedConfig::name) != configs.end();
}

MergeOrder order_configs(const MergeOrderQuery& query) {
  std::vector<std::string> profiles(query.active_profiles.begin(), query.active_profiles.end());
  if (profiles.empty())
    profiles = add_environment_profiles(query.profiles, query.is_explicit ? "" : query.environment, query.declaration);
  if (!query.is_explicit && query.declaration != nullptr && !query.declaration->patterns.empty())
    return order_declared_configs(query, profiles);
  return ConfigSorter(query, profiles).sort();
}

std::vector<std::string> add_environment_profiles(std::span<const std::string> requested, std::string_view environment,
                                                  const MergeDeclaration* declaration) {
  std::vector<std::string> profiles(requested.begin(), requested.end()), added;
  const std::vector<std::string>* const declared =
      declaration != nullptr ? declaration->find_profiles(environment) : nullptr;
  if (declared != nullptr) added = *declared;
  const auto names_other_stage = [&](const std::string& name) {
    return !find_stage(name).empty() && std::ranges::count(added, find_stage(name), find_stage) == 0;
  };
  if (environment.empty() || std::ranges::any_of(requested, names_other_stage)) return profiles;
  if (declared == nullptr) {
    // prod-eu and eu-prod are for the stage prod, but pre-prod-eu is not.
    const std::vector<std::string_view> words = split(environment, '-');
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::string_view pair(words[i].begin(), words[std::min(i + 1, words.size() - 1)].end());
      for (const std::string_view spelling : list_stage_spellings(find_stage(pair).empty() ? words[i] : pair))
        if (spelling != environment) added.emplace_back(spelling);
      if (!find_stage(pair).empty()) ++i;
    }
    added.emplace_back(environment);
  }
  std::erase_if(added, [&](const std::string& name) { return std::ranges::count(requested, name) != 0; });
  const bool has_default = !profiles.empty() && profiles.front() == kDefaultProfile;
  profiles.insert(profiles.begin() + (has_default ? 1 : 0), added.begin(), added.end());
  return profiles;
}

MergeDeclaration propose_merge_declaration(std::span<const std::string> names, std::string_view environment) {
  const MergeOrderQuery query{.names = names, .environment = environment};
  return {.patterns = ConfigSorter(query, add_environment_profiles({}, environment, nullptr)).propose_patterns()};
}

bool names_whole_configuration(std::string_view name) {
  const std::string_view stem = parse_config_name(name).stem;
  return stem == kDotenv || stem == kDefaultProfile || is_in_word_list(stem, kWholeNames);
}

bool is_order_intended(std::string_view name, std::string_view other) {
  const ConfigName a = parse_config_name(name), b = parse_config_name(other);
  return (is_spring_application_config(name) && is_spring_application_config(other)) ||
         (a.directory == b.directory && a.stem == b.stem && a.is_defaults != b.is_defaults);
}

bool is_stored_as_text(std::string_view name, ConfigFormat format) {
  return format == ConfigFormat::text && can_flatten(format_from_extension(name));
}

std::optional<std::string_view> config_name_stem(std::string_view name) {
  for (const std::string_view extension : kSpringExtensions) {
    if (name.size() >= extension.size() && equals_ignore_case(name.substr(name.size() - extension.size()), extension))
      return name.substr(0, name.size() - extension.size());
  }
  return std::nullopt;
}

bool is_spring_application_config(std::string_view name) {
  const std::optional<std::string_view> stem = config_name_stem(name);
  return stem && stem->substr(0, stem->find('-')) == kMainStem;
}

}  // namespace cc
