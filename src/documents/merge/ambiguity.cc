#include "documents/merge/ambiguity.h"

#include <algorithm>
#include <map>
#include <unordered_map>
#include <vector>

#include "documents/merge/merged_document.h"

namespace cc {
namespace {

// The value of a key in one document. A list is one value.
struct CompetingValue {
  const SelectedDocument* source = nullptr;
  std::string_view unit;
  std::vector<std::string_view> texts{};
};

// Peers keep their own spellings of a key, but a variable has no spelling that a field would prefer.
bool compete(const CompetingValue& a, const CompetingValue& b) {
  const auto is_variable = [](const CompetingValue& value) { return !value.source->document->env_literals.empty(); };
  return a.source->address != b.source->address && a.texts != b.texts &&
         (a.unit == b.unit || is_variable(a) != is_variable(b));
}

}  // namespace

bool is_merge_directive(std::string_view key) {
  return key.starts_with("spring.config.") || key.starts_with("spring.profiles");
}

std::set<MergeAmbiguity> find_merge_ambiguities(std::span<const SelectedDocument> documents) {
  std::unordered_map<std::string, std::vector<CompetingValue>> by_key;
  std::map<std::string_view, MergeAmbiguity> unclear;
  for (const SelectedDocument& source : documents) {
    if (source.is_unclear)
      unclear.try_emplace(source.address, MergeAmbiguity{MergeAmbiguity::Kind::unclear, source.address});
    for (const FlatKeyValue& entry : source.document->keys) {
      // An empty heading hides nothing, and neither directives nor a content without keys are values of a key.
      if (entry.type == FlatValueType::null || entry.key == "document" || is_merge_directive(entry.key)) continue;
      const std::string_view unit = merged_unit(entry.key);
      std::vector<CompetingValue>& values = by_key[normalize_key_spelling(unit, "-_.")];
      if (values.empty() || values.back().source != &source || values.back().unit != unit)
        values.push_back({&source, unit});
      values.back().texts.emplace_back(entry.value);
    }
  }
  std::set<MergeAmbiguity> found;
  for (const auto& [spelling, values] : by_key) {
    const CompetingValue& winner = values.front();
    const auto name = [](const CompetingValue& value) { return split_config_address(value.source->address).name; };
    for (const CompetingValue& loser : std::span(values).subspan(1)) {
      if (!compete(winner, loser)) continue;
      for (const auto& [own, other] : {std::pair(&winner, &loser), std::pair(&loser, &winner)}) {
        const auto entry = unclear.find(own->source->address);
        if (entry == unclear.end() || (!entry->second.key.empty() && entry->second.key <= own->unit)) continue;
        entry->second.other = other->source->address;
        entry->second.key = own->unit;
      }
      if (winner.source->peer_group != 0 && winner.source->peer_group == loser.source->peer_group &&
          !is_order_intended(name(winner), name(loser)))
        found.insert({MergeAmbiguity::Kind::disagreement, winner.source->address, loser.source->address,
                      std::string(winner.unit)});
    }
  }
  for (const auto& [address, ambiguity] : unclear)
    found.insert(ambiguity);
  return found;
}

}  // namespace cc
