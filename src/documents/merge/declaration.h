// What an application declares to be merged. The declaration is one of its configs, so a change of it is previewed,
// rolled out and rolled back like any other:
//
//   merge:
//     - appsettings.json
//     - appsettings.{profile}.json
//   profiles:
//     prod: [Production]
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "documents/keys/flat_keys.h"

namespace cc {

struct MergeDeclaration {
  static constexpr std::string_view kConfigName = "merge-order.yaml", kProfilePlaceholder = "{profile}";

  std::vector<std::string> patterns{};  // The last one wins. If there are none, the names of the configs decide.
  // By environment, the last one wins. One that is not listed has its own name as its profile.
  std::map<std::string, std::vector<std::string>, std::less<>> profiles{};

  // Returns those of the environment, under its name or another spelling of it, or null.
  const std::vector<std::string>* find_profiles(std::string_view environment) const;
};

// Fails with what is wrong.
std::expected<MergeDeclaration, LocalizedMessage> parse_merge_declaration(const FlatDocuments& documents);
// Both return YAML that has only the patterns: as a file, and in one line for a message.
std::string format_merge_declaration(const MergeDeclaration& declaration);
std::string format_merge_declaration_inline(const MergeDeclaration& declaration);

}  // namespace cc
