// Mappings from the names that clients of other products send to the names here: docs/users/mappings.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc {

// The comments name the target.
enum class MappingKind : std::uint8_t {
  nacos_namespace,    // an environment
  nacos_group,        // an application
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
constexpr bool is_default_branch(std::string_view label) {
  return label == "main" || label == "master";
}

struct Mapping {
  MappingKind kind = MappingKind::nacos_namespace;
  std::string name;    // as clients send it
  std::string target;  // the name here
  auto operator<=>(const Mapping&) const = default;
};

// invalid_argument if no client can send this name.
Result<> check_mapped_name(MappingKind kind, std::string_view name);
// Also checks that the target is a valid name of its kind.
Result<> check(const Mapping& mapping);
// Parses and checks a list such as "public=dev, 7f3a=prod".
Result<std::vector<Mapping>> parse_mappings(MappingKind kind, std::string_view text);

// Several names may have the same target. A target is not mapped again.
class NameMappings {
 public:
  NameMappings() = default;
  explicit NameMappings(const std::vector<Mapping>& mappings);

  std::vector<Mapping> all() const;  // by kind, then by name
  // The target, or `name` itself if it has no mapping.
  std::string target_of(MappingKind kind, std::string_view name) const;

  // The config that a Nacos client reads with these names, in the cluster `default`. The names are not checked.
  ConfigKey key_of_nacos(std::string_view tenant, std::string_view group, std::string_view data_id) const;
  // The names for which Consul's API answers, sorted; "dc1" if none is mapped. An agent reports the first as its own.
  std::vector<std::string> datacenters() const;

  bool operator==(const NameMappings&) const = default;

 private:
  std::map<MappingKind, std::map<std::string, std::string, std::less<>>> targets_;
};

}  // namespace cc
