// Translates the names that Nacos, Spring and Consul clients send into local names. See docs/users/mappings.md.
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

enum class NameMappingKind : std::uint8_t {
  nacos_namespace,    // Maps to an environment.
  nacos_group,        // Maps a group, or a NacosGroupPattern, to an application.
  nacos_data_id,      // Maps to a config name.
  spring_label,       // Maps to a cluster.
  consul_datacenter,  // Always maps to kLocalConsulDatacenter.
};
std::string_view to_string(NameMappingKind kind) noexcept;  // For example, "nacos-namespace".
Result<NameMappingKind> parse_mapping_kind(std::string_view text);

// The namespace assumed when a Nacos client sends none.
inline constexpr std::string_view kNacosPublicNamespace = "public";
// The target that marks a Consul datacenter as served by this installation.
inline constexpr std::string_view kLocalConsulDatacenter = "local";
// A cluster-wide limit, because every node keeps all mappings in memory.
inline constexpr std::uint64_t kMaxNameMappings = 10'000;

// Spring clients with such a label read the cluster `default` if there is no cluster of that name.
constexpr bool is_default_git_branch(std::string_view branch) {
  return branch == "main" || branch == "master";
}

struct NameMappingEntry {
  NameMappingKind kind = NameMappingKind::nacos_namespace;
  std::string name;    // The external name, as clients send it.
  std::string target;  // The local name.
  auto operator<=>(const NameMappingEntry&) const = default;
};

// Returns true if all of `name` matches `pattern`, in which '*' matches any sequence of characters.
bool matches_wildcards(std::string_view pattern, std::string_view name);

// Selects the dataIds in a Nacos group that match a wildcard pattern. It is written as "DEFAULT_GROUP/order*".
struct NacosGroupPattern {
  std::string_view group, data_id_pattern;
  std::string_view data_id_prefix() const { return data_id_pattern.substr(0, data_id_pattern.find('*')); }
};
// Returns views into `name`, or nullopt unless `kind` is nacos_group and `name` contains a slash.
std::optional<NacosGroupPattern> parse_nacos_group_pattern(NameMappingKind kind, std::string_view name);

// Fails with invalid_argument if no client could send this name.
Result<> validate_external_name(NameMappingKind kind, std::string_view name);
// Like validate_external_name(), but also accepts a NacosGroupPattern.
Result<> validate_mapping_name(NameMappingKind kind, std::string_view name);
// Validates both the name and the target.
Result<> validate(const NameMappingEntry& mapping);
// Parses and checks a list such as "public=dev, 7f3a=prod".
Result<std::vector<NameMappingEntry>> parse_mappings(NameMappingKind kind, std::string_view text);

// An immutable set of mappings, safe to read from any thread. Several names may share a target. Mappings do not chain.
class NameMappings {
 public:
  NameMappings() = default;
  explicit NameMappings(const std::vector<NameMappingEntry>& mappings);

  std::vector<NameMappingEntry> list() const;  // Sorted by kind, then by name.
  // Returns the target of `name`, or `name` itself if it is not mapped.
  std::string resolve(NameMappingKind kind, std::string_view name) const;

  // Returns a copy with `new_mapping` added or replaced. An empty target removes the mapping instead.
  NameMappings with_mapping(const NameMappingEntry& new_mapping) const;

  // Returns the target of the most specific mapping. An exact dataId wins, then the matching pattern with the longest
  // literal prefix (ties go to the longer pattern), then the whole group. Returns `group` if nothing matches.
  std::string resolve_nacos_application(std::string_view group, std::string_view data_id) const;
  bool has_nacos_group_patterns(std::string_view group) const { return patterns_by_group_.contains(group); }
  // Returns true if the group itself, or any of its patterns, resolves to `application`.
  bool can_nacos_group_resolve_to(std::string_view group, std::string_view application) const;
  // Returns the address that these Nacos names refer to, always in the `default` cluster. Does not validate them.
  ConfigAddress resolve_nacos_address(std::string_view tenant, std::string_view group, std::string_view data_id) const;
  // Returns the sorted datacenters that the Consul API serves, or "dc1" if none is mapped. The first is reported as the
  // Consul agent's own.
  std::vector<std::string> consul_datacenters() const;

  bool operator==(const NameMappings& other) const { return targets_by_kind_ == other.targets_by_kind_; }

 private:
  // Indexes one group's patterns by literal prefix, so that a lookup need not try them all.
  struct PatternIndex {
    struct Entry {
      std::string pattern, target;
    };
    std::map<std::string, std::vector<Entry>, std::less<>> entries_by_prefix;  // In order of precedence.
    std::set<std::size_t, std::greater<>> prefix_lengths;
    std::set<std::string, std::less<>> targets;
  };

  std::map<NameMappingKind, std::map<std::string, std::string, std::less<>>> targets_by_kind_;
  std::map<std::string, PatternIndex, std::less<>> patterns_by_group_;
};

}  // namespace cc
