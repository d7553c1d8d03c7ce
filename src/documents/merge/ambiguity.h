// Finds the places at which a merge without a declaration may give a program a value that nobody meant.
#pragma once

#include <compare>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "documents/merge/source_selection.h"

namespace cc {

struct MergeAmbiguity {
  enum class Kind : unsigned char {
    disagreement,  // Two unrelated configs have different values of a key, and only the alphabet decides.
    unclear,       // The config may be for another profile. See OrderedConfig::is_unclear.
  };
  Kind kind = Kind::disagreement;
  std::string address;         // For a disagreement, the config that wins.
  std::string other{}, key{};  // For an unclear config, they are empty if it disagrees with none.
  auto operator<=>(const MergeAmbiguity&) const = default;
};

// Returns true for a key that chooses what is merged, such as an import, instead of giving a program a value.
bool is_merge_directive(std::string_view key);

// An unclear config has one entry. The first of `documents` wins.
std::set<MergeAmbiguity> find_merge_ambiguities(std::span<const SelectedDocument> documents);

}  // namespace cc
