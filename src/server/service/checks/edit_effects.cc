#include "server/service/checks/edit_effects.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/env.h"
#include "documents/merge/source_selection.h"
#include "server/service/checks/compared_merge.h"
#include "server/service/checks/errors.h"
#include "store/encryption/inline_values.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxEffectsPerConfig = 20;

void add_effect(ComparedConfig& config, std::string_view code, std::size_t line, const LocalizedMessage& message) {
  if (config.warnings.size() == kMaxEffectsPerConfig) return;
  config.warnings.push_back({.code = code,
                             .message = format_message(message, MessageLanguage::english),
                             .line = line,
                             .localized_message = message});
}

std::string printable_key(std::string_view key) {
  return escape_unprintable(key, 200);
}

std::size_t line_of(const FlatDocument& document, const FlatKeyValue& entry) {
  const auto index = static_cast<std::size_t>(&entry - document.keys.data());
  return index < document.line_numbers.size() ? document.line_numbers[index] : 1;
}

// --- types ---

enum class ValueShape { unknown, empty, number, boolean, text, list, map };

bool looks_like_number(std::string_view text) {
  if (text.starts_with('+') || text.starts_with('-')) text.remove_prefix(1);
  double value = 0;
  return text.find_first_of("0123456789.") == 0 &&
         std::from_chars(text.data(), text.data() + text.size(), value).ptr == text.data() + text.size();
}

bool is_any_word_of(std::string_view text, std::string_view words) {
  return std::ranges::any_of(split(words, ' '), [&](std::string_view word) { return equals_ignore_case(text, word); });
}

// Whether a boolean field takes the value, although its shape may be another one.
bool fills_boolean(ConfigFormat format, std::string_view text) {
  if (is_key_value_format(format)) return is_any_word_of(trim(text), "true false yes no on off y n t f 1 0");
  return format == ConfigFormat::yaml && is_any_word_of(text, "yes no on off y n");
}

ValueShape shape_of(ConfigFormat format, const FlatKeyValue& entry) {
  const std::string_view text = trim(entry.value);
  if (text.contains("${") || text.starts_with("{cipher}") || text.starts_with("ENC(") ||
      encryption::has_encrypted_values(text))
    return ValueShape::unknown;
  if (entry.type == FlatValueType::empty_list) return ValueShape::list;
  if (entry.type == FlatValueType::empty_map) return ValueShape::map;
  if (entry.type == FlatValueType::null || entry.value.empty()) return ValueShape::empty;
  const bool is_untyped = is_key_value_format(format);
  if (is_untyped ? looks_like_number(text) : entry.type == FlatValueType::number) return ValueShape::number;
  if (is_untyped ? is_any_word_of(text, "true false") : entry.type == FlatValueType::boolean)
    return ValueShape::boolean;
  return ValueShape::text;
}

LocalizedMessage describe_shape(ValueShape shape) {
  switch (shape) {
    case ValueShape::number:
      return errors::ShapeNumber{};
    case ValueShape::boolean:
      return errors::ShapeBoolean{};
    case ValueShape::list:
      return errors::ShapeList{};
    case ValueShape::map:
      return errors::ShapeMap{};
    case ValueShape::empty:
      return errors::ShapeEmpty{};
    case ValueShape::text:
    case ValueShape::unknown:
      break;
  }
  return errors::ShapeText{};
}

// The values that only one version of a document has, with the lists and maps that contain them.
struct ShapedValue {
  ValueShape shape = ValueShape::unknown;
  std::size_t line = 1;
};
using ShapesByKey = std::unordered_map<std::string_view, ShapedValue>;

void add_shapes(ShapesByKey& shapes, std::string_view key, ShapedValue value) {
  shapes.emplace(key, value);
  const std::string_view list = enclosing_list_key(key);
  if (!list.empty()) shapes.emplace(list, ShapedValue{ValueShape::list, value.line});
  const std::string_view unit = list.empty() ? key : list;
  for (std::size_t dot = unit.rfind('.'); dot != std::string_view::npos && dot != 0; dot = unit.rfind('.', dot - 1)) {
    if (!shapes.emplace(unit.substr(0, dot), ShapedValue{ValueShape::map, value.line}).second) break;
  }
}

// Returns the parts of both lists between their equal beginnings and ends. They are short for most edits.
std::pair<std::span<const FlatKeyValue>, std::span<const FlatKeyValue>> trim_equal_keys(
    std::span<const FlatKeyValue> before, std::span<const FlatKeyValue> after) {
  const auto is_equal = [](const FlatKeyValue& a, const FlatKeyValue& b) { return a == b && a.type == b.type; };
  while (!before.empty() && !after.empty() && is_equal(before.front(), after.front())) {
    before = before.subspan(1);
    after = after.subspan(1);
  }
  while (!before.empty() && !after.empty() && is_equal(before.back(), after.back())) {
    before = before.first(before.size() - 1);
    after = after.first(after.size() - 1);
  }
  return {before, after};
}

void compare_document(ConfigFormat old_format, const FlatDocument& before, const FlatDocument& after,
                      ComparedConfig& config) {
  const ConfigFormat format = config.after.format;
  const auto [old_keys, new_keys] = trim_equal_keys(before.keys, after.keys);
  // Most edits keep the order of the keys, so that no lookup is needed.
  const auto in_place = static_cast<std::size_t>(
      std::ranges::mismatch(old_keys, new_keys, {}, &FlatKeyValue::key, &FlatKeyValue::key).in1 - old_keys.begin());
  std::unordered_map<std::string_view, const FlatKeyValue*> unmatched;
  for (const FlatKeyValue& entry : old_keys.subspan(in_place))
    unmatched.emplace(entry.key, &entry);
  ShapesByKey old_shapes, new_shapes;
  std::vector<std::pair<const FlatKeyValue*, const FlatKeyValue*>> changed;
  for (std::size_t i = 0; i < new_keys.size(); ++i) {
    const FlatKeyValue &entry = new_keys[i], *old = i < in_place ? &old_keys[i] : nullptr;
    if (const auto moved = old == nullptr ? unmatched.extract(entry.key) : decltype(unmatched)::node_type())
      old = moved.mapped();
    if (old != nullptr && *old == entry && old->type == entry.type) continue;
    config.changed_keys.push_back({&after, &entry, old == nullptr});
    if (old != nullptr) {
      changed.emplace_back(old, &entry);
    } else if (!before.keys.empty() || !before.empty_maps.empty()) {
      add_shapes(new_shapes, entry.key, {shape_of(format, entry), line_of(after, entry)});
    }
  }
  for (const auto& [key, entry] : unmatched) {
    config.removed_keys.push_back(key);
    add_shapes(old_shapes, key, {shape_of(old_format, *entry)});
  }
  for (const FlatKeyValue& entry : before.empty_maps)
    old_shapes.emplace(entry.key, ShapedValue{ValueShape::map});
  for (const FlatKeyValue& entry : after.empty_maps)
    new_shapes.emplace(entry.key, ShapedValue{ValueShape::map});

  std::map<std::pair<std::size_t, std::string_view>, std::pair<ValueShape, ValueShape>> by_line;
  const auto compare = [&](std::string_view key, ValueShape from, ShapedValue to) {
    // Filling in an empty value is no mistake.
    if (from == to.shape || from == ValueShape::empty || from == ValueShape::unknown || to.shape == ValueShape::unknown)
      return;
    // In a list that grows or shrinks, an index no longer stands for the same item.
    const std::string_view list = enclosing_list_key(key);
    if (list.empty() || (!old_shapes.contains(list) && !new_shapes.contains(list)))
      by_line[{to.line, key}] = {from, to.shape};
  };
  for (const auto& [old, entry] : changed) {
    const ValueShape from = shape_of(old_format, *old), to = shape_of(format, *entry);
    const bool stays_boolean = (from == ValueShape::boolean && fills_boolean(format, entry->value)) ||
                               (to == ValueShape::boolean && fills_boolean(old_format, old->value));
    if (!stays_boolean) compare(entry->key, from, {to, line_of(after, *entry)});
  }
  for (const auto& [key, value] : new_shapes)
    if (const auto old = old_shapes.find(key); old != old_shapes.end()) compare(key, old->second.shape, value);
  for (const auto& [place, shapes] : by_line) {
    if (config.warnings.size() == kMaxEffectsPerConfig) break;
    add_effect(config, "edit-type", place.first,
               errors::EditChangesType{.key = printable_key(place.second),
                                       .before = describe_shape(shapes.first),
                                       .after = describe_shape(shapes.second)});
  }
}

// --- merges ---

using Profiles = std::vector<std::string>;

struct MergedDocumentRef {
  ComparedConfig* config;
  const FlatDocument* document;
};

// Returns the known documents that a library gets; the first wins. Returns none if its request would fail.
std::vector<MergedDocumentRef> select_documents(std::span<ComparedConfig> configs, ComparedSide side,
                                                const ConfigAddress& scope, std::string_view cluster,
                                                const Profiles& profiles) {
  std::unordered_map<std::string, ComparedConfig*> by_address;
  for (ComparedConfig& config : configs)
    by_address.emplace(config.address.to_string(), &config);
  std::vector<MergedDocumentRef> documents;
  for (const SelectedDocument& selected : ComparedMerge(configs, side, scope, cluster).select(profiles).documents)
    documents.push_back({by_address.at(selected.address), selected.document});
  return documents;
}

// A misspelled name or profile in a declaration takes configs away from programs.
void warn_of_declaration(std::span<const ComparedConfig> configs, const ComparedMerge& merge,
                         ComparedConfig& declaration) {
  const ConfigAddress& address = declaration.address;
  const ComparedMerge before(configs, &ComparedConfig::before, address, address.cluster);
  const MergeOrder old_order = before.order();
  const MergeOrder order = merge.order();
  for (const LeftOutConfig& config : order.left_out) {
    if (old_order.contains(config.name))
      add_effect(declaration, "edit-not-merged", 1, errors::EditDeclarationDrops{.name = config.name});
  }
  for (const LeftOutConfig& config : old_order.left_out) {
    if (order.contains(config.name))
      add_effect(declaration, "edit-hidden-key", 1, errors::EditDeclarationAdds{.name = config.name});
  }
}

// Lets a table find a key in each spelling that the merge takes for the same key, without copying it.
struct AnySpelling {
  static auto letters(std::string_view key) {
    return key | std::views::filter([](char c) { return c != '-' && c != '_'; }) |
           std::views::transform([](char c) { return to_ascii_lower(c); });
  }
  std::size_t operator()(std::string_view key) const {
    std::size_t hash = 0;
    for (const char c : letters(key))
      hash = hash * 31 + static_cast<unsigned char>(c);
    return hash;
  }
  bool operator()(std::string_view a, std::string_view b) const { return std::ranges::equal(letters(a), letters(b)); }
};

// The value of a key in a merge. A list is one value.
struct WinningValue {
  const ComparedConfig* config;
  const FlatDocument* document;
  std::vector<std::string_view> texts{};
};
using WinningValues = std::unordered_map<std::string_view, WinningValue, AnySpelling, AnySpelling>;

WinningValues find_winning_values(std::span<const MergedDocumentRef> documents) {
  WinningValues values;
  for (const auto& [config, document] : documents) {
    for (const FlatKeyValue& entry : document->keys) {
      if (entry.type == FlatValueType::null) continue;
      WinningValue& value = values.try_emplace(merged_unit(entry.key), WinningValue{config, document}).first->second;
      if (value.document == document) value.texts.emplace_back(entry.value);
    }
  }
  return values;
}

// Finds the keys of one edited config that compete with those of others.
class HiddenKeyFinder {
 public:
  HiddenKeyFinder(std::span<ComparedConfig> configs, ComparedConfig& edited,
                  const std::unordered_set<const FlatKeyValue*>& all_changed)
      : edited_(edited),
        all_changed_(all_changed),
        merge_(configs, &ComparedConfig::after, edited.address, edited.address.cluster),
        order_(merge_.order()) {
    Profiles profiles;
    const auto left_out = std::ranges::find(order_.left_out, edited.address.name, &LeftOutConfig::name);
    if (left_out != order_.left_out.end() && !left_out->profile.empty()) {
      profiles = {left_out->profile};
      order_ = merge_.order(profiles);
    }
    documents_ = select_documents(configs, &ComparedConfig::after, edited.address, edited.address.cluster, profiles);
  }

  void run() {
    std::unordered_set<const FlatDocument*> merged;
    for (const MergedDocumentRef& ref : documents_)
      merged.insert(ref.document);
    for (const EditedKey& key : edited_.changed_keys) {
      const bool is_directive =
          key.entry->key.starts_with("spring.config.") || key.entry->key.starts_with("spring.profiles");
      if (merged.contains(key.document) && !is_directive) pending_.emplace(merged_unit(key.entry->key), key);
    }
    bool is_above = true;
    for (const auto& [other, document] : documents_) {
      is_above = is_above && other != &edited_;
      if (other == &edited_ || (!is_above && is_overlay_of(edited_, *other))) continue;
      for (const FlatKeyValue& entry : document->keys) {
        if (pending_.empty()) return;
        const auto found = pending_.find(merged_unit(entry.key));
        // Unrelated configs keep their own spellings.
        if (found == pending_.end() ||
            (found->first != merged_unit(entry.key) && !(is_above && is_overlay_of(*other, edited_))))
          continue;
        judge(found->first, found->second, *other, entry, is_above);
        pending_.erase(found);
      }
    }
  }

 private:
  // Whether `upper` is made to override `lower`, and does not just happen to sort after it.
  bool is_overlay_of(const ComparedConfig& upper, const ComparedConfig& lower) const {
    const auto layer_of = [&](const ComparedConfig& config) {
      const auto found = std::ranges::find(order_.configs, config.address.name, &OrderedConfig::name);
      return found == order_.configs.end() ? 0 : found->layer;
    };
    const auto stem_of = [](std::string_view name) { return name.substr(0, name.find('.', 1)); };
    const std::string_view upper_name = upper.address.name, lower_name = lower.address.name;
    const bool extends_name = upper_name.starts_with(stem_of(lower_name)) &&
                              upper_name.substr(0, upper_name.rfind('.')).size() > stem_of(lower_name).size();
    const bool has_imports = std::ranges::any_of(
        *lower.after.documents, [](const FlatDocument& document) { return !document.import_directives.empty(); });
    return upper.address.application != lower.address.application || upper.address.cluster != lower.address.cluster ||
           layer_of(upper) > layer_of(lower) || extends_name || has_imports || merge_.has_declared_order();
  }

  void judge(std::string_view unit, const EditedKey& key, const ComparedConfig& other, const FlatKeyValue& entry,
             bool is_above) {
    // Readers get this value either way.
    if (unit == key.entry->key && merged_unit(entry.key) == entry.key && entry.value == key.entry->value) return;
    const bool is_changed_too = all_changed_.contains(&entry);
    const std::size_t line = line_of(*key.document, *key.entry);
    const std::string other_name = other.address.to_string();
    if (is_above && !(is_changed_too && is_overlay_of(other, edited_))) {
      add_effect(edited_, "edit-hidden-key", line,
                 errors::EditKeyHidden{.key = printable_key(unit), .name = edited_.address.name, .other = other_name});
    } else if (!is_above && key.is_new && !is_changed_too &&
               (unit == key.entry->key || key.entry->key.starts_with(std::string(unit) + "[0]"))) {
      add_effect(edited_, "edit-hidden-key", line,
                 errors::EditKeyHides{.key = printable_key(unit), .other = other_name, .name = edited_.address.name});
    }
  }

  ComparedConfig& edited_;
  const std::unordered_set<const FlatKeyValue*>& all_changed_;
  const ComparedMerge merge_;
  MergeOrder order_;  // points into `merge_`
  std::vector<MergedDocumentRef> documents_;
  std::unordered_map<std::string_view, EditedKey, AnySpelling, AnySpelling> pending_;  // by merged_unit()
};

// --- placeholders ---

using KeyPredicate = std::function<bool(std::string_view key)>;

// Returns the keys without which `text` keeps a placeholder. Defaults are searched unless `has_key` makes them unused.
std::vector<std::string_view> required_keys(std::string_view text, const KeyPredicate& has_key) {
  std::vector<std::string_view> keys;
  for (std::size_t at = text.find("${"); at < text.size(); at = text.find("${", at)) {
    const bool is_escaped = at != 0 && text[at - 1] == '\\';
    const std::size_t begin = at + 2;
    at = text.find_first_of("}:$", begin);
    if (at == std::string_view::npos || is_escaped) continue;
    const std::string_view name = text.substr(begin, at - begin);
    if (text[at] == '}') keys.push_back(name);
    if (text[at] != ':' || !has_key(name)) continue;
    for (std::size_t open = 1; open != 0 && ++at < text.size();) {
      if (text[at] == '{') ++open;
      if (text[at] == '}') --open;
    }
  }
  return keys;
}

// A key that the value of `entry` needs.
struct KeyUse {
  const FlatKeyValue* entry;
  std::string key;
};

std::vector<KeyUse> list_key_uses(ConfigFormat format, const FlatDocument& document, const KeyPredicate& has_key) {
  std::vector<KeyUse> uses;
  std::unordered_map<std::string_view, std::string_view> literals;
  for (const FlatKeyValue& literal : document.env_literals)
    literals[literal.key] = literal.value;
  for (const FlatKeyValue& entry : document.keys) {
    const auto add = [&](std::string_view text) {
      for (const std::string_view key : required_keys(text, has_key))
        uses.push_back({&entry, std::string(key)});
    };
    if (format != ConfigFormat::env) {
      add(entry.value);
    } else if (entry.value.contains('$')) {
      for (const EnvValuePart& part : split_env_value(literals[entry.key]))
        if (part.is_reference) add(part.text.starts_with("${") ? part.text : "${" + part.text.substr(1) + "}");
    }
  }
  return uses;
}

// Each profile that a name or a document has, alone and all together, and no profile.
std::vector<Profiles> list_profile_choices(std::span<const ComparedConfig> configs, const ConfigAddress& scope,
                                           std::string_view cluster) {
  constexpr std::size_t kMaxProfiles = 12;
  std::set<std::string> names;
  for (const ComparedSide side : {&ComparedConfig::before, &ComparedConfig::after}) {
    for (const ComparedMerge merge(configs, side, scope, cluster); const LeftOutConfig& config : merge.order().left_out)
      names.insert(config.profile);
    for (const ComparedConfig& config : configs) {
      const std::string_view name = config.address.name;
      if (is_spring_application_config(name) && name.contains('-'))
        names.emplace(config_name_stem(name)->substr(name.find('-') + 1));
      if ((config.*side).documents == nullptr) continue;
      for (const FlatDocument& document : *(config.*side).documents)
        names.insert(document.profile_expressions.begin(), document.profile_expressions.end());
    }
  }
  std::vector<Profiles> choices(1);
  Profiles all;
  for (const std::string& name : names) {
    if (name.empty() || name.find_first_of("!&|()") != std::string::npos || all.size() == kMaxProfiles) continue;
    choices.push_back({name});
    all.push_back(name);
  }
  if (all.size() > 1) choices.push_back(std::move(all));
  return choices;
}

class LostPlaceholderFinder {
 public:
  LostPlaceholderFinder(std::span<ComparedConfig> configs, const ConfigAddress& scope)
      : configs_(configs), scope_(scope) {
    for (const ComparedConfig& config : configs)
      removed_.insert(config.removed_keys.begin(), config.removed_keys.end());
    // Most publishes end here: no placeholder anywhere names a removed key.
    std::unordered_set<std::string_view> used;
    for (const ComparedConfig& config : configs) {
      if (config.after.documents == nullptr) continue;
      for (const FlatDocument& document : *config.after.documents) {
        for (const KeyUse& use : list_key_uses(config.after.format, document, [](std::string_view) { return false; }))
          if (const auto found = removed_.find(use.key); found != removed_.end()) used.insert(*found);
      }
    }
    removed_ = std::move(used);
  }

  void run() {
    constexpr std::size_t kMaxMerges = 40;
    if (removed_.empty()) return;
    std::vector<std::string_view> clusters{"default"};
    for (const ComparedConfig& config : configs_)
      if (std::ranges::count(clusters, config.address.cluster) == 0) clusters.push_back(config.address.cluster);
    std::size_t merges = 0;
    for (const std::string_view cluster : clusters) {
      for (const Profiles& profiles : list_profile_choices(configs_, scope_, cluster)) {
        if (++merges > kMaxMerges) return;
        check(cluster, profiles);
      }
    }
  }

 private:
  void check(std::string_view cluster, const Profiles& profiles) {
    std::unordered_map<std::string_view, ComparedConfig*> lost;  // with the config that had the key
    for (const auto& [config, document] :
         select_documents(configs_, &ComparedConfig::before, scope_, cluster, profiles)) {
      for (const FlatKeyValue& entry : document->keys)
        if (removed_.contains(entry.key)) lost.emplace(entry.key, config);
    }
    const auto documents = select_documents(configs_, &ComparedConfig::after, scope_, cluster, profiles);
    std::unordered_map<std::string_view, const FlatKeyValue*> merged;
    for (const auto& [config, document] : documents) {
      for (const FlatKeyValue& entry : document->keys)
        merged.emplace(entry.key, &entry);
    }
    std::erase_if(lost, [&](const auto& item) { return merged.contains(item.first); });
    for (const auto& [config, document] : documents) {
      if (lost.empty()) return;
      const auto has_key = [&](std::string_view name) { return merged.contains(name); };
      for (const auto& [entry, key] : list_key_uses(config->after.format, *document, has_key)) {
        if (lost.contains(key) && merged.at(entry->key) == entry && reported_.emplace(entry, key).second)
          report(key, *lost.at(key), *config, *document, *entry);
      }
    }
  }

  void report(std::string_view key, ComparedConfig& owner, ComparedConfig& user, const FlatDocument& document,
              const FlatKeyValue& entry) {
    // An owner that is not edited is replaced by a new config of the cluster.
    const auto replacement = std::ranges::find_if(configs_, [&](const ComparedConfig& config) {
      return config.is_edited && config.address.name == owner.address.name;
    });
    ComparedConfig& target = user.is_edited                                     ? user
                             : owner.is_edited || replacement == configs_.end() ? owner
                                                                                : *replacement;
    add_effect(target, "edit-placeholder", &target == &user ? line_of(document, entry) : 1,
               errors::EditPlaceholderLosesKey{
                   .key = printable_key(key), .user = printable_key(entry.key), .config = user.address.to_string()});
  }

  const std::span<ComparedConfig> configs_;
  const ConfigAddress& scope_;
  std::unordered_set<std::string_view> removed_;
  std::set<std::pair<const FlatKeyValue*, std::string>> reported_;
};

}  // namespace

void compare_keys(const ComparedConfig::State& replaced, ComparedConfig& config) {
  // The keys of a secret config are unknown, but that does not mean that they are new or removed.
  if ((replaced.has_keys && replaced.documents == nullptr) ||
      (config.after.has_keys && config.after.documents == nullptr))
    return;
  static const FlatDocument kEmpty;
  std::multimap<std::vector<std::string>, const FlatDocument*> by_profiles;
  if (replaced.has_keys) {
    for (const FlatDocument& document : *replaced.documents)
      by_profiles.emplace(document.profile_expressions, &document);
  }
  if (config.after.has_keys) {
    for (const FlatDocument& document : *config.after.documents) {
      const auto [old, end] = by_profiles.equal_range(document.profile_expressions);
      compare_document(replaced.format, old == end ? kEmpty : *old->second, document, config);
      if (old != end) by_profiles.erase(old);
    }
  }
  for (const auto& [profiles, document] : by_profiles) {
    for (const FlatKeyValue& entry : document->keys)
      config.removed_keys.push_back(entry.key);
  }
}

void warn_if_not_merged(std::span<const ComparedConfig> configs, ComparedConfig& config) {
  const ConfigAddress& address = config.address;
  if (is_stored_as_text(address.name, config.after.format)) {
    add_effect(
        config, "edit-not-merged", 1,
        errors::EditStoredAsText{.name = address.name, .format = to_string(format_from_extension(address.name))});
  }
  if (!config.after.has_keys) return;
  const ComparedMerge merge(configs, &ComparedConfig::after, address, address.cluster);
  const MergeOrder order = merge.order();
  if (address.name == MergeDeclaration::kConfigName) return warn_of_declaration(configs, merge, config);
  const auto left_out = std::ranges::find(order.left_out, address.name, &LeftOutConfig::name);
  if (left_out == order.left_out.end()) return;
  if (left_out->reason == LeftOutConfig::Reason::sample) {
    add_effect(config, "edit-not-merged", 1, errors::EditIsSample{.name = address.name});
  } else if (left_out->reason == LeftOutConfig::Reason::undeclared) {
    add_effect(config, "edit-not-merged", 1,
               errors::EditIsUndeclared{.name = address.name, .declaration = MergeDeclaration::kConfigName});
  } else if (!left_out->is_for_other_stage() ||
             (!merge.has_declared_order() && !is_spring_application_config(address.name))) {
    add_effect(config, "edit-not-merged", 1,
               errors::EditForOtherStage{
                   .name = address.name, .environment = address.environment, .profile = left_out->profile});
  }
}

void warn_of_moved_keys(std::span<ComparedConfig> configs) {
  for (ComparedConfig& declaration : configs) {
    const ConfigAddress& address = declaration.address;
    if (!declaration.is_edited || address.name != MergeDeclaration::kConfigName) continue;
    const auto values_of = [&](ComparedSide side) {
      return find_winning_values(select_documents(configs, side, address, address.cluster, {}));
    };
    const WinningValues before = values_of(&ComparedConfig::before);
    std::map<std::string_view, std::pair<std::string_view, std::string_view>> moved;  // The names, new and old.
    for (const auto& [key, value] : values_of(&ComparedConfig::after)) {
      const auto old = before.find(key);
      if (old != before.end() && old->second.config != value.config && old->second.texts != value.texts)
        moved.try_emplace(key, value.config->address.name, old->second.config->address.name);
    }
    for (const auto& [key, names] : moved) {
      add_effect(declaration, "edit-hidden-key", 1,
                 errors::EditDeclarationMoves{.key = key, .name = names.first, .other = names.second});
    }
  }
}

bool warn_of_hidden_keys(std::span<ComparedConfig> configs, bool is_for_spring) {
  const auto competes = [&](const ComparedConfig& config) {
    return !is_for_spring || is_spring_application_config(config.address.name);
  };
  std::unordered_set<const FlatKeyValue*> all_changed;
  std::unordered_multimap<std::string_view, ComparedConfig*, AnySpelling, AnySpelling> by_unit;
  for (ComparedConfig& config : configs) {
    if (!competes(config)) continue;
    std::string_view last_unit;
    for (const EditedKey& key : config.changed_keys) {
      all_changed.insert(key.entry);
      const std::string_view unit = merged_unit(key.entry->key);
      if (unit != std::exchange(last_unit, unit)) by_unit.emplace(unit, &config);
    }
  }
  // Most changed keys are in no other config, so that the order does not matter.
  std::set<ComparedConfig*> competing;
  for (const ComparedConfig& other : configs) {
    if (other.after.documents == nullptr || !competes(other)) continue;
    for (const FlatDocument& document : *other.after.documents) {
      for (const FlatKeyValue& entry : document.keys) {
        for (auto [at, end] = by_unit.equal_range(merged_unit(entry.key)); at != end;) {
          if (at->second != &other) competing.insert(at->second);
          at = at->second != &other ? by_unit.erase(at) : std::next(at);
        }
      }
    }
  }
  for (ComparedConfig* const config : competing)
    if (std::ranges::count(config->warnings, "edit-not-merged", &lint::Problem::code) == 0)
      HiddenKeyFinder(configs, *config, all_changed).run();
  return !competing.empty();
}

void warn_of_lost_placeholders(std::span<ComparedConfig> configs, std::string_view application) {
  const auto edited = std::ranges::find_if(configs, [&](const ComparedConfig& config) {
    return !config.removed_keys.empty() && config.address.application == application;
  });
  if (edited != configs.end()) LostPlaceholderFinder(configs, edited->address).run();
}

}  // namespace cc::service
