#include "server/service/configs/value_effects.h"

#include <algorithm>
#include <cctype>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "documents/diff/key_diff.h"
#include "documents/formats/scalars.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {
namespace {

std::string strip_positions(std::string_view key) {
  if (key.starts_with("line ")) return "";
  std::string path;
  for (const char c : trim(key.substr(0, key.find("(document ")))) {
    if (c < '0' || c > '9' || !path.ends_with('[')) path += c;
  }
  return path;
}

// The words of one number, name or address, without quotes, case and notation. nullopt for a value that can hold
// several settings, such as a command line or an embedded file.
std::optional<std::vector<std::string>> tokenize_simple_value(std::string_view value) {
  constexpr std::size_t kMax = 200;
  value = trim(value);
  if (value.size() > kMax || value.find_first_of(" \t\r\n,;&?|") != std::string_view::npos) return std::nullopt;
  std::string spaced;
  for (const char c : value)
    spaced += std::ispunct(static_cast<unsigned char>(c)) != 0 && !std::string_view(".-_").contains(c)
                  ? ' '
                  : to_ascii_lower(c);
  std::vector<std::string> words;
  for (const std::string_view written : split(spaced, ' ')) {
    if (std::string word = resolve_spring_scalar(written).value; !word.empty()) words.push_back(std::move(word));
  }
  return words;
}

// Returns what another value must not share with this one to count as a correction: all its words together, and each
// word that `before` lacks. In a complex value the faulty part is unknown, so it matches any value.
std::vector<std::optional<std::string>> value_fingerprints(std::string_view value,
                                                           std::optional<std::string_view> before) {
  const auto words = tokenize_simple_value(value);
  if (!words) return {std::nullopt};
  const auto old = before ? tokenize_simple_value(*before) : std::nullopt;
  std::vector<std::optional<std::string>> result;
  std::string combined;
  for (const std::string& word : *words) {
    combined.append(combined.empty() ? "" : " ").append(word);
    if (old && std::ranges::count(*old, word) == 0) result.emplace_back(word);
  }
  result.emplace_back(std::move(combined));
  return result;
}

// Any two changes of the order resemble each other: which of two items has moved is a matter of view.
void add_fingerprint_effects(const std::vector<ChangedKey>& rows, ValueEffects& effects) {
  std::set<std::string_view> removed;  // a line that has moved is a removed and a new one
  for (const ChangedKey& row : rows) {
    if (row.before && !row.after && row.line != 0 && !trim(*row.before).empty()) removed.insert(*row.before);
  }
  for (const ChangedKey& row : rows) {
    if (!row.after) continue;
    const auto add = [&](const std::string& key, std::string_view value) {
      for (std::optional<std::string>& fingerprint : value_fingerprints(value, row.before))
        effects.insert({EffectKind::added, strip_positions(key), row.item_name, std::move(fingerprint), key});
    };
    if (row.kind == ChangedKey::Kind::value_changed) add(row.key, *row.after);
    for (const FlatKeyValue& part : row.item_values) {
      if (!trim(part.value).empty()) add(part.key, part.value);
    }
    if (row.kind == ChangedKey::Kind::moved ||
        (row.kind == ChangedKey::Kind::item_added_or_removed && removed.contains(*row.after)))
      effects.insert({EffectKind::added, "(order)", "", std::nullopt, row.key});
  }
}

bool has_effect(const ValueEffects& effects, const ValueEffect& effect) {
  const auto first = effects.lower_bound({effect.kind, effect.path, effect.item, std::nullopt, ""});
  if (first == effects.end() || first->kind != effect.kind || first->path != effect.path || first->item != effect.item)
    return false;
  return !effect.value || !first->value || effects.contains(effect);
}

}  // namespace

Result<ValueEffects> compute_effects(const RequestContext& ctx, const Release& current, ConfigFormat format,
                                     std::optional<std::string_view> content, bool is_exact, const Deadline& deadline) {
  ValueEffects effects;
  if (current.deleted == content.has_value())
    effects.insert({content ? EffectKind::added : EffectKind::removed, "/", "", "", ""});
  if (current.deleted) return effects;
  const auto rows = diff_keys(current.format, read_content_for_validation(ctx, current),
                              content ? format : current.format, content.value_or(""), deadline);
  if (!rows) return fail(errors::PipelineCheckTimeout{});
  const bool has_notations = format == ConfigFormat::yaml || format == ConfigFormat::json;
  for (const ChangedKey& row : *rows) {
    const auto add = [&](EffectKind kind, std::string_view key, std::string_view value) {
      if (key.starts_with("line ") && trim(value).empty()) return;
      // A formatter that writes true for yes has not corrected the value.
      const std::string text = has_notations ? resolve_spring_scalar(trim(value)).value : std::string(trim(value));
      effects.insert({kind, strip_positions(key), row.item_name, text, std::string(key)});
    };
    const EffectKind old_value_effect = row.after ? EffectKind::replaced : EffectKind::removed;
    for (const FlatKeyValue& part : row.item_values)
      add(row.after ? EffectKind::added : old_value_effect, part.key, part.value);
    if (row.before) add(old_value_effect, row.key, *row.before);
    if (row.after) add(EffectKind::added, row.key, *row.after);
  }
  if (!is_exact) add_fingerprint_effects(*rows, effects);
  return effects;
}

std::optional<std::string> find_undone_key(const ValueEffects& proposed, const ValueEffects& reverting,
                                           bool keeps_newer) {
  for (ValueEffect effect : proposed) {
    if ((keeps_newer || effect.kind != EffectKind::replaced) && has_effect(reverting, effect)) return effect.key;
    if (!keeps_newer || effect.kind == EffectKind::added) continue;
    effect.kind = effect.kind == EffectKind::removed ? EffectKind::replaced : EffectKind::removed;
    if (reverting.contains(effect)) return effect.key;
  }
  return std::nullopt;
}

bool narrow_to_key(ValueEffects& effects, const std::string& key) {
  const auto is_other = [&](const ValueEffect& effect) {
    return effect.key != key && !effect.key.starts_with(key + ".") && !effect.key.starts_with(key + "[");
  };
  if (key.empty() || std::ranges::all_of(effects, is_other)) return false;
  std::erase_if(effects, is_other);
  return true;
}

}  // namespace cc::service
