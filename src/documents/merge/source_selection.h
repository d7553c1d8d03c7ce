// Selects and orders the configs of an application as Spring Cloud Config Server does. For the profile `dev`:
//
//   application-dev of the application, application-dev of the shared one, application, application of the shared one
//
// Each name is tried in all formats that have keys. Within a config, later documents come first. The first document
// that has a key wins. spring.profiles.include and spring.profiles.group.* add profiles; spring.config.import adds
// configs.
//
// For all other readers, the configs are those of merge_order.h in place of `application`, with the same directives.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "documents/merge/merge_order.h"

namespace cc {

// The prefixes of the configs of one application: {"prod/shop/north/", "prod/shop/default/"}. A config hides those with
// the same name in later directories.
using ConfigAddressPrefixes = std::vector<std::string>;

// See MergeOrderQuery.
struct NamedConfigs {
  std::vector<std::string> names;
  bool is_explicit = false;
  std::vector<std::string> optional_names{};
  std::string environment{};
};

struct PropertySourceQuery {
  std::vector<ConfigAddressPrefixes> application_prefixes{};  // the last one wins
  ConfigAddressPrefixes shared_prefixes{};                    // the shared application has the lowest precedence
  std::vector<std::string> profiles{"default"};               // the last one wins
  std::vector<std::string> config_base_names{"application"};  // without profile and extension; the last one wins
  // If set, order_configs() selects the configs, and `config_base_names` is ignored.
  std::optional<NamedConfigs> named_configs{};
  // The names of any configs that exist, if their extensions may be in capitals. Those of `named_configs` are known.
  std::vector<std::string> other_names{};
};

// Returns the documents of the config at `address`, or null if there is no such config, or if its format has no keys.
// They must outlive the selection.
using DocumentLookup = std::function<const FlatDocuments*(const std::string& address)>;

struct SelectedDocument {
  std::string address;
  const FlatDocument* document = nullptr;
  std::size_t document_index = 0, document_count = 1;  // its index among the documents of the config, and their count
  // Documents with the same number, other than 0, are in an order that only the alphabet has decided.
  std::size_t peer_group = 0;
  bool is_unclear = false;  // See OrderedConfig.
};
// "prod/shop/default/application.yml", with " (document #1)" if the config has several.
std::string format_property_source_name(const SelectedDocument& selected);

// Where a config is, or would be, in the order of precedence.
struct SearchedConfig {
  std::string address;
  std::size_t cumulative_document_count = 0;  // number of selected documents from this config and higher-ranking ones
  bool is_hidden = false;                     // another config takes its place, such as that of the requested cluster
};

struct PropertySourceSelection {
  std::vector<SelectedDocument> documents;       // the first wins
  std::vector<SearchedConfig> searched_configs;  // each address that was searched for, once; the first wins
  std::vector<std::string> profiles;             // with included ones and the members of groups; the last one wins
  // What `profiles` would be with Spring's `application` alone. They select the lowest layer. Empty unless the configs
  // are found by listing directories.
  std::vector<std::string> main_profiles{};
  // Searched for only until more profiles were known. A config there is not merged, but can make the selection fail.
  std::vector<std::string> probed_addresses{};
  std::vector<LeftOutConfig> left_out{};  // by order_configs(), unless they were read anyway, such as for an import
  std::optional<MergeDeclaration> declaration{};
};

// An import names a config of the same application, or else of the shared one. Imports of missing configs and of other
// locations, such as `classpath:`, are skipped. Returns invalid_argument for what Spring's server rejects too, such as
// spring.profiles.include in a config for one profile, and for too many profiles or imports.
Result<PropertySourceSelection> select_property_sources(const PropertySourceQuery& query, const DocumentLookup& lookup);
// Called before each unit of work, with the total number of steps including that unit. A step takes about 5 ns.
using ContinuePredicate = std::function<bool(std::size_t steps)>;
// Like select_property_sources(), but returns nullopt as soon as `should_continue` returns false.
std::optional<Result<PropertySourceSelection>> select_property_sources_interruptible(
    const ContinuePredicate& should_continue, const PropertySourceQuery& query, const DocumentLookup& lookup);

// If `entry` of the config `config_name` is spring.config.import, returns the names of the configs that it imports
// without `optional:`. Leaves out directories, and locations with a placeholder.
std::vector<std::string> list_required_imports(const FlatKeyValue& entry, std::string_view config_name);

// "hosts" for "hosts[1].name"; "" when the key is not in a list.
std::string_view enclosing_list_key(std::string_view key);
// The same, because a list is merged as a whole. Any other key is returned as it is.
std::string_view merged_unit(std::string_view key);
// Merges as Spring Cloud Config Server does; merged_document.h is for all other readers.
// Returns each key once, with the value of the first document that has it. A list is taken completely from the first
// document that has items of it. Leaves out `spring.profiles`, with which Spring Boot 3 does not start.
FlatKeyValues merge_documents(std::span<const FlatDocument* const> documents, Spelling spelling);

}  // namespace cc
