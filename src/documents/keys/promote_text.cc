#include "documents/keys/promote_text.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "documents/keys/copy_keys.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/selected_keys.h"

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

// The value of a key, or of the first item of a list.
const std::string* value_in(const FlatKeys& keys, std::string_view key) {
  const auto found = std::ranges::find_if(keys, [&](const FlatKey& one) {
    return one.key.starts_with(key) &&
           (one.key.size() == key.size() || find_list_index(one.key, key.size()) == key.size());
  });
  return found == keys.end() ? nullptr : &found->value;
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

  void add_document(std::size_t document, const FlatKeys& here, std::size_t same, const FlatKeys& there) {
    const SelectedKeys own(here, rules_.stays), theirs(there, rules_.stays);
    for (const SelectedKeys::Unit& unit : own.units()) {
      if (!is_chosen(unit.key)) continue;
      const SelectedKeys::Unit* const other = theirs.find(unit.place);
      std::optional<std::string> kept;
      if (other != nullptr) {
        kept = other->key;
      } else if (unit.item == 0 && value_in(there, unit.key) != nullptr) {
        kept = unit.key;
      }
      if (take_value(document, unit.key, here, there)) continue;
      const std::string name = unit.key + suffix_of(document);
      if (kept) copied_.push_back({.document = document, .key = unit.key, .from_document = same, .from = kept});
      (kept ? out_.kept : out_.missing).push_back(name);
    }
    for (const SelectedKeys::Unit& unit : theirs.units()) {
      const std::string key = own.find(unit.place) != nullptr ? "" : own.key_of(unit);
      if (key.empty() || !is_chosen(key)) continue;
      const auto value = rules_.values.find(key + suffix_of(document));
      if (value == rules_.values.end() || value->second)
        copied_.push_back({.document = document, .key = key, .from_document = same, .from = unit.key});
      if (!take_value(document, key, here, there)) out_.kept.push_back(key + suffix_of(document));
    }
    // The user may also give values for other keys.
    for (const auto& [name, unused] : rules_.values) {
      const std::string suffix = suffix_of(document);
      if (out_.given.contains(name) || !name.ends_with(suffix)) continue;
      const std::string key = name.substr(0, name.size() - suffix.size());
      if (is_chosen(key) && value_in(here, key) != nullptr) take_value(document, key, here, there);
    }
  }

  // Uses the value that the user gave for this key. Returns false if there is none.
  bool take_value(std::size_t document, const std::string& key, const FlatKeys& here, const FlatKeys& there) {
    const std::string name = key + suffix_of(document);
    const auto given = rules_.values.find(name);
    if (given == rules_.values.end()) return false;
    out_.given.insert(name);
    if (!given->second) {
      if (value_in(here, key) != nullptr) copied_.push_back({.document = document, .key = key, .from = {}});
      return true;
    }
    std::string value = *given->second;
    for (const FlatKeys* keys : {&here, &there}) {
      const std::string* const old = value_in(*keys, key);
      if (rules_.write_value && old != nullptr && value == *given->second) value = rules_.write_value(*old, value);
    }
    values_.push_back({.document = document, .key = key, .value = std::move(value)});
    return true;
  }

  // Refuses to lose environment-specific keys: they would be lost if the source does not have their document.
  Result<> check_lost_document(const FlatDocument& document) const {
    if (!rules_.chosen.empty()) return {};
    for (const auto& [key, value, type] : document.keys) {
      if (!rules_.stays(key, value)) continue;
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

PromotedText promote_whole(std::string_view name, std::string_view source, std::optional<std::string_view> target,
                           const PromotionRules& rules) {
  const auto value = rules.values.find(name);
  if (value != rules.values.end() && value->second)
    return {.content = *value->second, .kept = {}, .missing = {}, .given = {std::string(name)}};
  if (!rules.stays(name, source)) return {.content = std::string(source), .kept = {}, .missing = {}};
  if (target) return {.content = std::string(*target), .kept = {std::string(name)}, .missing = {}};
  return {.content = std::string(source), .kept = {}, .missing = {std::string(name)}};
}

}  // namespace

Result<PromotedText> promote_text(Format format, std::string_view name, std::string_view source,
                                  std::optional<std::string_view> target, const PromotionRules& rules,
                                  const Deadline& until) {
  if (!has_flat_keys(format)) {
    if (rules.chosen.empty()) return promote_whole(name, source, target, rules);
    return fail(errors::FormatHasNoKeysToPromote{.format = to_string(format)});
  }
  const std::string_view nothing = format == Format::json ? "{}" : "";
  TRY(PromotedText merged, MergedText(format, rules, until).merge(source, target.value_or(nothing)));
  if (rules.chosen.empty()) return merged;
  TRY(merged.content, with_chosen_keys(format, merged.content, target.value_or(nothing), rules.chosen, until));
  return merged;
}

}  // namespace cc
