#include "documents/merge/merge_order.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/text/lower_case.h"
#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

constexpr std::string_view kMainStem = "application", kDotenv = ".env", kDefaultProfile = "default";

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view other) { return equals_ignore_case(word, other); });
}

bool is_sample_word(std::string_view word) {
  return is_one_of(word, {"example", "sample", "template", "dist"});
}

// Returns one name for all usual spellings of a stage, and "" for any other word.
std::string_view stage_of(std::string_view word) {
  if (is_one_of(word, {"dev", "develop", "development"})) return "dev";
  if (is_one_of(word, {"test", "testing"})) return "test";
  if (is_one_of(word, {"qa"})) return "qa";
  if (is_one_of(word, {"uat"})) return "uat";
  if (is_one_of(word, {"stg", "stage", "staging"})) return "staging";
  if (is_one_of(word, {"prd", "prod", "production"})) return "prod";
  return {};
}

bool strip_suffix(std::string_view& text, std::string_view suffix) {
  if (text.size() <= suffix.size() || !equals_ignore_case(text.substr(text.size() - suffix.size()), suffix))
    return false;
  text.remove_suffix(suffix.size());
  return true;
}

// Tells which layer the end of a name, such as "Production", selects.
class ProfileLayers {
 public:
  explicit ProfileLayers(const MergeOrderQuery& query) {
    for (const std::string& profile : query.active_profiles.empty() ? query.profiles : query.active_profiles) {
      by_profile_[to_ascii_lower(profile)] = ++top_;
      if (!stage_of(profile).empty()) by_stage_[stage_of(profile)] = top_;
    }
    if (query.is_explicit || !by_stage_.empty()) return;
    environment_ = query.environment;
    for (const std::string_view word : split(environment_, '-'))
      if (!stage_of(word).empty()) by_stage_[stage_of(word)] = kEnvironmentLayer;
  }

  // These return 0 if the word selects none. Spring knows only profiles, and no other spellings of them.
  std::size_t find_for_spring(std::string_view word) const {
    const auto found = by_profile_.find(to_ascii_lower(word));
    return found == by_profile_.end() ? 0 : found->second;
  }
  std::size_t find(std::string_view word) const {
    if (const std::size_t layer = find_for_spring(word); layer != 0) return layer;
    if (const auto found = by_stage_.find(stage_of(word)); found != by_stage_.end()) return found->second;
    return !word.empty() && equals_ignore_case(word, environment_) ? kEnvironmentLayer : 0;
  }
  std::size_t count() const { return top_ + 1; }

 private:
  static constexpr std::size_t kEnvironmentLayer = 1;
  std::size_t top_ = kEnvironmentLayer;
  std::map<std::string, std::size_t> by_profile_;
  std::map<std::string_view, std::size_t> by_stage_;
  std::string_view environment_;
};

// The parts of a name such as "db/pool.prod.yaml".
struct ConfigName {
  std::string_view text;
  std::string_view directory{};  // "db/"
  std::string_view stem{};       // "pool.prod"; without the parts that the flags below stand for
  std::string_view extension{};  // ".yaml"; empty for ".env.production"
  bool is_local = false;         // .env.local, or node-config's local.json
  bool is_defaults = false;      // .env.defaults, config.default.yaml
  // Set for the overlay of an active profile. `base` is "pool", or empty if the stem is only the profile.
  std::size_t layer = 0;
  std::string_view base{};
  std::size_t position = 0;  // of the name or its base in an explicit list

  bool is_dotenv() const { return stem == kDotenv || stem.starts_with(".env."); }
  bool is_main() const { return directory.empty() && stem.substr(0, stem.find_first_of("-.")) == kMainStem; }
  bool is_spring_overlay() const { return directory.empty() && stem.starts_with("application-"); }
  // The base of names that are only a profile, such as production.json or prod.env.
  bool is_common() const { return is_one_of(stem, {kDefaultProfile, "base", "common", kDotenv}); }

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
  return name;
}

// Calls `test(base, separator, profile)` for each way to read `stem` as an overlay, until it returns true.
template <class Test>
bool any_split(std::string_view stem, const Test& test) {
  constexpr std::string_view kSeparators = "-._";
  for (auto at = stem.find_first_of(kSeparators, 1); at != std::string_view::npos;
       at = stem.find_first_of(kSeparators, at + 1)) {
    if (test(stem.substr(0, at), stem[at], stem.substr(at + 1))) return true;
  }
  return false;
}

class ConfigSorter {
 public:
  explicit ConfigSorter(const MergeOrderQuery& query)
      : query_(query), layers_(query), has_profiles_(std::ranges::any_of(query.profiles, [](const std::string& name) {
          return name != kDefaultProfile;
        })) {}

  MergeOrder sort() {
    std::vector<ConfigName> names;
    for (const std::string& text : query_.names) {
      if (!known_.insert(text).second) continue;
      ConfigName& name = names.emplace_back(parse_config_name(text));
      if (query_.is_explicit) name.position = names.size();
      if (name.is_common()) bases_.emplace(name.directory, "");
      if (name.stem == kDefaultProfile) node_config_directories_.insert(name.directory);
    }
    for (ConfigName& name : names) {
      if (!query_.is_explicit) find_layer(name);
      if (name.layer != 0 && name.base.empty()) add_base(name, name.base);
    }
    // A config that is left out must not affect the others, because it reaches no program and so skips a rollout's
    // steps. A name depends only on bases that are shorter than its own, so those are decided first.
    const auto base_of = [](const ConfigName& name) { return name.layer != 0 ? name.base : name.stem; };
    std::ranges::stable_sort(names, {}, [&](const ConfigName& name) { return base_of(name).size(); });
    MergeOrder order;
    std::vector<ConfigName> merged;
    for (const ConfigName& name : names) {
      if (auto left_out = query_.is_explicit ? std::nullopt : find_reason_to_leave_out(name)) {
        order.left_out.push_back(*std::move(left_out));
        continue;
      }
      add_base(name, base_of(name));
      merged.push_back(name);
    }
    names = std::move(merged);
    add_optional_overlays(names);
    for (ConfigName& name : names)
      if (name.is_local && !query_.is_explicit) name.layer += layers_.count();
    std::ranges::sort(names, {}, &ConfigName::sort_key);
    std::ranges::sort(order.left_out, {}, &LeftOutConfig::name);
    for (const ConfigName& name : names)
      order.configs.push_back({name.text, name.layer});
    return order;
  }

 private:
  void add_base(const ConfigName& name, std::string_view base) {
    bases_.emplace(name.directory, base);
    positions_.emplace(std::tuple(name.directory, base, name.extension), name.position);
  }

  bool is_other_stage(std::string_view word) const { return !stage_of(word).empty() && layers_.find(word) == 0; }

  void find_layer(ConfigName& name) const {
    if (name.is_spring_overlay()) {
      name.base = kMainStem;
      name.layer = layers_.find_for_spring(name.stem.substr(kMainStem.size() + 1));
      return;
    }
    // Elsewhere, `local` is usually the profile of a developer's machine.
    if (node_config_directories_.contains(name.directory) && (name.stem == "local" || name.stem.starts_with("local-")))
      name.is_local = true;
    const bool has_base = any_split(name.stem, [&](std::string_view base, char, std::string_view profile) {
      name.base = base;
      name.layer = layers_.find(profile);
      return name.layer != 0;
    });
    if (has_base) return;
    name.base = {};
    if (!stage_of(name.stem).empty() || (!name.is_common() && bases_.contains({name.directory, ""})))
      name.layer = layers_.find(name.stem);
  }

  // For the overlay of an active profile, such as `eu`: the other stage that it belongs to, as staging-eu.json and
  // appsettings.Staging.eu.json do in `prod`. Empty if there is none.
  std::string_view find_other_stage(const ConfigName& name) const {
    if (name.base.empty() || layers_.find(name.stem) != 0 || !stage_of(name.stem.substr(name.base.size() + 1)).empty())
      return {};
    std::string_view stage;
    const auto is_stage_of_base = [&](std::string_view base, char, std::string_view word) {
      if (is_other_stage(word) && bases_.contains({name.directory, base})) stage = word;
      return !stage.empty();
    };
    if (!is_stage_of_base("", '-', name.base)) any_split(name.base, is_stage_of_base);
    return stage;
  }

  // Apart from Spring's names and dotenv's samples, a name counts as an overlay only beside its base or an active
  // overlay. Otherwise load-test.yaml would be left out everywhere but in `test`.
  std::optional<LeftOutConfig> find_reason_to_leave_out(const ConfigName& name) const {
    using enum LeftOutConfig::Reason;
    const auto because = [&](LeftOutConfig::Reason reason, std::string_view profile = {}) {
      return LeftOutConfig{std::string(name.text), reason, std::string(profile)};
    };
    if (name.layer != 0) {
      const std::string_view stage = find_other_stage(name);
      return stage.empty() ? std::nullopt : std::optional(because(other_stage, stage));
    }
    if (name.is_spring_overlay()) return because(spring_profile, name.stem.substr(kMainStem.size() + 1));
    const bool is_sample = is_sample_word(name.stem.substr(name.stem.rfind('.') + 1));
    if (is_sample && name.is_dotenv()) return because(sample);
    if (bases_.contains({name.directory, ""})) {
      if (!stage_of(name.stem).empty()) return because(other_stage, name.stem);
      if (is_sample && name.extension == kDotenv) return because(sample);
    }
    std::optional<LeftOutConfig> left_out;
    any_split(name.stem, [&](std::string_view base, char separator, std::string_view profile) {
      if (!bases_.contains({name.directory, base})) {
        // The sample or stage of a name that would be left out, such as config-dev.example.yaml, is left out too. So
        // is any overlay of another stage's config, such as staging-eu.json.
        if (!is_other_stage(base) && stage_of(profile).empty() && !(separator == '.' && is_sample_word(profile)))
          return false;
        ConfigName shorter = name;
        shorter.stem = base;
        if (!find_reason_to_leave_out(shorter)) return false;
      }
      if (is_sample && separator == '.') {
        left_out = because(sample);
      } else if (!stage_of(profile).empty()) {
        left_out = because(other_stage, profile);
      } else if (has_profiles_ && separator != '_') {
        left_out = because(other_profile, profile);
      }
      return left_out.has_value();
    });
    return left_out;
  }

  void add_optional_overlays(std::vector<ConfigName>& names) {
    for (const std::string& text : query_.optional_names) {
      if (!known_.insert(text).second) continue;
      ConfigName name = parse_config_name(text);
      if (name.is_local) continue;
      find_layer(name);
      const bool is_for_all = !query_.is_explicit && is_spring_application_config(text);
      const auto base = positions_.find({name.directory, name.base, name.extension});
      if (!is_for_all && base == positions_.end()) continue;
      if (name.layer == 0 && (!is_for_all || name.is_spring_overlay())) continue;
      if (!is_for_all) name.position = base->second;
      names.push_back(name);
    }
  }

  const MergeOrderQuery& query_;
  const ProfileLayers layers_;
  const bool has_profiles_;
  std::set<std::string_view> known_, node_config_directories_;
  std::set<std::pair<std::string_view, std::string_view>> bases_;  // directory and stem
  // By directory, stem and extension of a base.
  std::map<std::tuple<std::string_view, std::string_view, std::string_view>, std::size_t> positions_;
};

}  // namespace

bool MergeOrder::contains(std::string_view name) const {
  return std::ranges::find(configs, name, &OrderedConfig::name) != configs.end();
}

MergeOrder order_configs(const MergeOrderQuery& query) {
  return ConfigSorter(query).sort();
}

bool is_stored_as_text(std::string_view name, ConfigFormat format) {
  return format == ConfigFormat::text && can_flatten(format_from_extension(name));
}

std::optional<std::string_view> config_name_stem(std::string_view name) {
  for (const std::string_view extension : kSpringExtensions)
    if (name.ends_with(extension)) return name.substr(0, name.size() - extension.size());
  return std::nullopt;
}

bool is_spring_application_config(std::string_view name) {
  const std::optional<std::string_view> stem = config_name_stem(name);
  return stem && stem->substr(0, stem->find('-')) == kMainStem;
}

}  // namespace cc
