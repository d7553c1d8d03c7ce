#include "documents/keys/promote_text.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "documents/keys/copy_keys.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/promote_keyless.h"
#include "documents/keys/selected_keys.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

constexpr std::size_t kNoDocument = static_cast<std::size_t>(-1);

// For each document of `from`, the document of `there` for the same profiles.
std::vector<std::size_t> same_documents(const FlatDocuments& from, const FlatDocuments& there) {
  if (from.size() == 1 && there.size() == 1) return {0};
  std::vector<std::size_t> same;
  std::vector<bool> taken(there.size());
  for (const FlatDocument& each : from) {
    std::size_t found = kNoDocument;
    for (std::size_t i = 0; found == kNoDocument && i < there.size(); ++i)
      if (!taken[i] && there[i].on_profile == each.on_profile) found = i;
    if (found != kNoDocument) taken[found] = true;
    same.push_back(found);
  }
  return same;
}

std::string suffix_of(std::size_t document) {
  return document == 0 ? "" : fmt::format(" (document {})", document + 1);
}

using ValuesByKey = std::map<std::string_view, std::string_view>;

ValuesByKey values_by_key(const FlatKeys& keys) {
  ValuesByKey values;
  for (const FlatKey& one : keys)
    values.emplace(one.key, one.value);
  return values;
}

// The value of a key, or the values of a list with commas between them.
std::optional<std::string> value_in(const ValuesByKey& values, const std::string& key) {
  if (const auto own = values.find(key); own != values.end()) return std::string(own->second);
  std::optional<std::string> items;
  const std::string list = key + "[";
  for (auto at = values.lower_bound(list); at != values.end() && at->first.starts_with(list); ++at) {
    if (find_list_index(at->first, key.size()) != key.size()) continue;
    (items ? items->append(", ") : items.emplace()).append(at->second);
  }
  return items;
}

// "env[0].DB_HOST" for the key "env[0].value" of the item {name: DB_HOST, value: db}; otherwise the key itself.
std::string name_for_judging(const ValuesByKey& values, const std::string& key) {
  if (!key.ends_with("].value")) return key;
  const std::string item = key.substr(0, key.rfind('.') + 1);
  for (const char* member : {"name", "key"})
    if (const auto name = values.find(item + member); name != values.end())
      return item + std::string(name->second.substr(0, 200));
  return key;
}

std::string without_list_indexes(std::string_view key) {
  std::string out;
  for (std::size_t at = 0; (at = find_list_index(key)) != std::string_view::npos;) {
    out += key.substr(0, at);
    key.remove_prefix(key.find(']', at) + 1);
  }
  return out.append(key);
}

// Selects the environment-specific keys of two documents. A key that is one in either of them is one in both, and in
// all items of its list: "db" and "db.prod.example.com" are both hosts. The documents must outlive the result.
SelectedKeys::Rule specific_in_either(const ValuesByKey& here, const ValuesByKey& there, const PromotionRules& rules) {
  std::set<std::string> names;
  for (const ValuesByKey* values : {&here, &there}) {
    for (const auto& [key, value] : *values) {
      const std::string name = name_for_judging(*values, std::string(key));
      if (rules.stays(name, value) || rules.keep.select(key) || rules.specific.select(key))
        names.insert(without_list_indexes(name));
    }
  }
  std::set<std::pair<std::string_view, std::string_view>> selected;
  for (const ValuesByKey* values : {&here, &there}) {
    for (const auto& [key, value] : *values)
      if (names.contains(without_list_indexes(name_for_judging(*values, std::string(key)))))
        selected.emplace(key, value);
  }
  return [selected = std::move(selected)](std::string_view key, std::string_view value) {
    return selected.contains({key, value});
  };
}

struct NewValue {
  std::size_t document = 0;
  std::string key, value;
};

// The text of the source, with the environment-specific values of the target.
class MergedText {
 public:
  MergedText(Format format, const PromotionRules& rules, const Deadline& until)
      : format_(format), rules_(rules), until_(until) {}

  Result<PromotedText> merge(std::string_view source, std::string_view target) {
    TRY(const FlatDocuments from, flatten(format_, source));
    TRY(const FlatDocuments there, flatten(format_, target));
    const std::vector<std::size_t> same = same_documents(from, there);
    for (std::size_t i = 0; i < from.size(); ++i)
      add_document(i, from[i].keys, same[i], same[i] == kNoDocument ? FlatKeys() : there[same[i]].keys);
    for (std::size_t i = 0; i < there.size(); ++i) {
      if (std::ranges::find(same, i) == same.end()) TRYV(check_lost_document(there[i]));
    }
    TRY(out_.content, copy_keys(format_, source, target, copied_, until_));
    for (const NewValue& one : values_) {
      if (until_.passed()) return fail(errors::WritingValuesTimedOut{});
      TRY(out_.content, set_key(format_, out_.content, one.document, one.key, one.value));
    }
    return std::move(out_);
  }

 private:
  bool is_chosen(std::string_view key) const { return rules_.chosen.empty() || rules_.chosen.select(key); }

  void add_document(std::size_t document, const FlatKeys& source, std::size_t same, const FlatKeys& target) {
    const ValuesByKey here = values_by_key(source), there = values_by_key(target);
    const SelectedKeys::Rule stays = specific_in_either(here, there, rules_);
    const SelectedKeys own(source, stays), theirs(target, stays);
    for (const FlatKeys* keys : {&source, &target}) {
      for (const FlatKey& one : *keys)
        if (rules_.keep.select(one.key)) out_.named.push_back(one.key);
    }
    for (const SelectedKeys::Unit& unit : own.units()) {
      if (!is_chosen(unit.key) || take_value(document, unit.key, here, there)) continue;
      const std::string value = value_in(here, unit.key).value_or("");
      if (rules_.takes(unit.key, value)) continue;
      const SelectedKeys::Unit* const other = theirs.find(unit.place);
      std::optional<std::string> kept;
      if (other != nullptr) {
        kept = other->key;
      } else if (unit.item == 0 && value_in(there, unit.key)) {
        kept = unit.key;
      }
      const std::string name = unit.key + suffix_of(document);
      if (kept || rules_.keep.select(unit.key)) {
        copied_.push_back({.document = document, .key = unit.key, .from_document = kept ? same : 0, .from = kept});
        out_.add_kept(name, kept ? value_in(there, *kept) : std::nullopt, value);
      } else if (!is_placeholder_value(value)) {
        out_.add_missing(name, value);
      }
    }
    for (const SelectedKeys::Unit& unit : theirs.units()) {
      const std::string key = own.find(unit.place) != nullptr ? "" : own.key_of(unit);
      if (key.empty() || !is_chosen(key)) continue;
      const auto value = rules_.values.find(key + suffix_of(document));
      if (value == rules_.values.end() && rules_.takes(key, "")) continue;
      if (value == rules_.values.end() || value->second)
        copied_.push_back({.document = document, .key = key, .from_document = same, .from = unit.key});
      if (!take_value(document, key, here, there))
        out_.add_kept(key + suffix_of(document), value_in(there, unit.key), std::nullopt);
    }
    // The user may also give values for other keys.
    for (const auto& [name, unused] : rules_.values) {
      const std::string suffix = suffix_of(document);
      if (out_.given.contains(name) || !name.ends_with(suffix)) continue;
      const std::string key = name.substr(0, name.size() - suffix.size());
      if (is_chosen(key) && value_in(here, key)) take_value(document, key, here, there);
    }
  }

  // Uses the value that the user gave for this key. Returns false if there is none.
  bool take_value(std::size_t document, const std::string& key, const ValuesByKey& here, const ValuesByKey& there) {
    const std::string name = key + suffix_of(document);
    const auto given = rules_.values.find(name);
    if (given == rules_.values.end()) return false;
    out_.given.insert(name);
    if (!given->second) {
      if (value_in(here, key)) copied_.push_back({.document = document, .key = key, .from = {}});
      return true;
    }
    std::string value = *given->second;
    for (const ValuesByKey* keys : {&here, &there}) {
      const auto old = value_in(*keys, key);
      if (rules_.write_value && old && value == *given->second) value = rules_.write_value(*old, value);
    }
    values_.push_back({.document = document, .key = key, .value = std::move(value)});
    return true;
  }

  // Refuses to lose environment-specific keys: they would be lost if the source does not have their document.
  Result<> check_lost_document(const FlatDocument& document) const {
    if (!rules_.chosen.empty()) return {};
    for (const auto& [key, value, type] : document.keys) {
      if (!rules_.stays(key, value) || rules_.takes(key, "")) continue;
      return fail(errors::EnvironmentKeyInMissingDocument{.key = key,
                                                          .profile = document.on_profile.empty()
                                                                         ? ErrorValue(errors::WithoutProfile{})
                                                                         : ErrorValue(document.on_profile.front())});
    }
    return {};
  }

  Format format_;
  const PromotionRules& rules_;
  const Deadline& until_;
  PromotedText out_{};
  std::vector<CopiedKey> copied_;
  std::vector<NewValue> values_;
};

// Copies the selected keys of `merged` into the text of the target.
Result<std::string> with_chosen_keys(Format format, std::string_view merged, std::string_view into,
                                     const PropertyPatterns& chosen, const Deadline& until) {
  TRY(const FlatDocuments from, flatten(format, merged));
  TRY(const FlatDocuments there, flatten(format, into));
  const std::vector<std::size_t> same = same_documents(from, there);
  const auto rule = [&](std::string_view key, std::string_view) { return chosen.select(key); };
  std::vector<CopiedKey> copied;
  for (std::size_t i = 0; i < from.size(); ++i) {
    const bool is_first = there.empty() && i == 0;
    const std::size_t document = is_first ? 0 : same[i];
    const SelectedKeys wanted(from[i].keys, rule);
    const SelectedKeys now(document == kNoDocument || is_first ? FlatKeys() : there[document].keys, rule);
    for (const SelectedKeys::Unit& unit : wanted.units()) {
      const SelectedKeys::Unit* const other = now.find(unit.place);
      std::string key = other != nullptr ? other->key : now.key_of(unit);
      if (document == kNoDocument) return fail(errors::TargetLacksDocument{.key = unit.key});
      if (key.empty()) return fail(errors::TargetLacksListItem{.key = unit.key});
      copied.push_back({.document = document, .key = std::move(key), .from_document = i, .from = unit.key});
    }
    for (const SelectedKeys::Unit& unit : now.units()) {
      if (wanted.find(unit.place) == nullptr && !wanted.key_of(unit).empty())
        copied.push_back({.document = document, .key = unit.key, .from = {}});
    }
  }
  return copy_keys(format, into, merged, copied, until);
}

}  // namespace

bool PromotionRules::stays(std::string_view key, std::string_view value) const {
  if (is_locked && is_locked(value)) return true;
  if (const auto decided = specific.decide(key)) return *decided;
  return is_secret || kind_of_value(key, value) != ValueKind::ordinary;
}

bool PromotionRules::takes(std::string_view key, std::string_view value) const {
  return take.select(key) && !(is_locked && is_locked(value));
}

void PromotedText::add_kept(const std::string& key, std::optional<std::string> in_target,
                            std::optional<std::string> in_source) {
  kept.push_back(key);
  if (in_target != in_source) kept_values.push_back({key, std::move(in_target), std::move(in_source)});
}

void PromotedText::add_missing(std::string key, std::string in_source) {
  missing.push_back(std::move(key));
  missing_values.push_back(std::move(in_source));
}

Result<PromotedText> promote_text(Format format, std::string_view name, std::string_view source,
                                  std::optional<std::string_view> target, const PromotionRules& rules,
                                  const Deadline& until) {
  if (!has_flat_keys(format)) {
    if (rules.chosen.empty()) return promote_keyless(format, name, source, target, rules);
    return fail(errors::FormatHasNoKeysToPromote{.format = to_string(format)});
  }
  const std::string_view nothing = format == Format::json ? "{}" : "";
  TRY(PromotedText merged, MergedText(format, rules, until).merge(source, target.value_or(nothing)));
  if (rules.chosen.empty()) return merged;
  TRY(merged.content, with_chosen_keys(format, merged.content, target.value_or(nothing), rules.chosen, until));
  return merged;
}

}  // namespace cc
