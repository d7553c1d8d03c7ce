// Mappings from the names that clients of other products send to the names here: docs/users/mappings.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc {

// The comments name the target.
enum class MappingKind : std::uint8_t {
  nacos_namespace,    // an environment
  nacos_group,        // an application; the name is a group or a NacosGroupPattern
  nacos_data_id,      // the name of a config
  spring_label,       // a cluster
  consul_datacenter,  // always kLocalDatacenter
};
std::string_view to_string(MappingKind kind) noexcept;  // "nacos-namespace"
Result<MappingKind> parse_mapping_kind(std::string_view text);

// The namespace of Nacos clients that send none.
inline constexpr std::string_view kNacosPublicNamespace = "public";
// The target of the data centers whose keys this installation has.
inline constexpr std::string_view kLocalDatacenter = "local";
// For the whole cluster, because each node has all mappings in memory.
inline constexpr std::uint64_t kMaxMappings = 10'000;

// Spring clients with such a label read the cluster `default` if there is no cluster of that name.
constexpr bool is_default_git_branch(std::string_view label) {
  return label == "main" || label == "master";
}

struct Mapping {
  MappingKind kind = MappingKind::nacos_namespace;
  std::string name;    // as clients send it
  std::string target;  // the name here
  auto operator<=>(const Mapping&) const = default;
};

// In `pattern`, '*' stands for any text.
bool matches_wildcards(std::string_view pattern, std::string_view name);

// "DEFAULT_GROUP/order*": the dataIds of a group that match a pattern.
struct NacosGroupPattern {
  std::string_view group, pattern;
  std::string_view prefix() const { return pattern.substr(0, pattern.find('*')); }
};
// Views into the name of a mapping; nullopt if it is no such name.
std::optional<NacosGroupPattern> parse_nacos_group_pattern(MappingKind kind, std::string_view name);

// invalid_argument if no client can send this name.
Result<> validate_external_name(MappingKind kind, std::string_view name);
// The same for the name of a mapping, which may also be a NacosGroupPattern.
Result<> validate_mapping_name(MappingKind kind, std::string_view name);
// Also checks that the target is a valid name of its kind.
Result<> validate(const Mapping& mapping);
// Parses and checks a list such as "public=dev, 7f3a=prod".
Result<std::vector<Mapping>> parse_mappings(MappingKind kind, std::string_view text);

// Several names may have the same target. A target is not mapped again.
class NameMappings {
 public:
  NameMappings() = default;
  explicit NameMappings(const std::vector<Mapping>& mappings);

  std::vector<Mapping> list() const;  // by kind, then by name
  // The target, or `name` itself if it has no mapping.
  std::string resolve(MappingKind kind, std::string_view name) const;

  // A copy with this mapping; if its target is "", without one of its name.
  NameMappings with_mapping(const Mapping& changed) const;

  // The first of: the target of exactly this dataId; of the matching pattern with the longest prefix, and of these the
  // longest pattern; of the group; the group itself.
  std::string resolve_nacos_application(std::string_view group, std::string_view data_id) const;
  bool has_group_patterns(std::string_view group) const { return patterns_by_group_.contains(group); }
  // Whether the group, or one of its parts, has this target.
  bool can_group_resolve_to(std::string_view group, std::string_view application) const;
  // The config that a Nacos client reads with these names, in the cluster `default`. The names are not checked.
  ConfigAddress resolve_nacos_address(std::string_view tenant, std::string_view group, std::string_view data_id) const;
  // The names for which Consul's API answers, sorted; "dc1" if none is mapped. An agent reports the first as its own.
  std::vector<std::string> datacenters() const;

  bool operator==(const NameMappings& other) const { return targets_by_kind_ == other.targets_by_kind_; }

 private:
  // An index of the parts of one group, so that a read does not try all patterns.
  struct PatternIndex {
    struct Entry {
      std::string pattern, target;
    };
    std::map<std::string, std::vector<Entry>, std::less<>> entries_by_prefix;  // each list in order of precedence
    std::set<std::size_t, std::greater<>> prefix_lengths;
    std::set<std::string, std::less<>> targets;
  };

  std::map<MappingKind, std::map<std::string, std::string, std::less<>>> targets_by_kind_;
  std::map<std::string, PatternIndex, std::less<>> patterns_by_group_;  // by group
};

}  // namespace cc
