// Selects and orders the configs of an application as Spring Cloud Config Server does. For the profile `dev`:
//
//   application-dev of the application, application-dev of the shared one, application, application of the shared one
//
// Each in all formats that have keys, and of each config the last document first. The first that has a key wins.
// spring.profiles.include and spring.profiles.group.* add profiles; spring.config.import adds configs.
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

namespace cc {

// The prefixes of the configs of one application: {"prod/shop/north/", "prod/shop/default/"}. A config hides those with
// the same name in later directories.
using ConfigPrefixes = std::vector<std::string>;

struct SourceQuery {
  std::vector<ConfigPrefixes> application_prefixes{};    // the last one wins
  ConfigPrefixes shared_prefixes{};                      // of the shared application, which has the lowest precedence
  std::vector<std::string> profiles{"default"};          // the last one wins
  std::vector<std::string> config_stems{"application"};  // without profile and extension; the last one wins
  // Whole names in any format, with a lower precedence than `configs`; the last one wins. "db.env" also stands for
  // "db-PROFILE.env". With them, all configs of the shared application are below those of the others.
  std::vector<std::string> extra_config_names{};
};

// Whether the default of SourceQuery::configs covers this name: application.yaml, or application-dev.yaml.
bool is_main_config(std::string_view name);
// SourceQuery::extra_config_names for an application with these configs: all but the main ones, in the order of the
// alphabet. With `profiles`, db-dev.yaml is taken for a profile's variant if there is a config db, or one of an active
// profile.
std::vector<std::string> select_extra_config_names(std::span<const std::string> configs,
                                                   std::span<const std::string> profiles);

// The documents of the config with this key; null if there is no such config, or if its format has no keys. They must
// outlive the selection.
using DocumentLookup = std::function<const FlatDocuments*(const std::string& address)>;

// "db/pool" for "db/pool.yml"; nullopt for a name with an extension that select_sources() does not search for.
std::optional<std::string_view> config_name_stem(std::string_view name);

struct SelectedDocument {
  std::string address;  // its key
  const FlatDocument* document = nullptr;
  std::size_t document_index = 0, document_count = 1;  // its index among the documents of the config, and their count
};
// "prod/shop/default/application.yml", with " (document #1)" if the config has several.
std::string format_source_name(const SelectedDocument& selected);

// Where a config is, or would be, in the order of precedence.
struct ConfigPrecedence {
  std::string address;
  std::size_t document_end_index = 0;  // the number of selected documents that are its own, or win over it
};

struct SourceSelection {
  std::vector<SelectedDocument> documents;         // the first wins
  std::vector<ConfigPrecedence> searched_configs;  // each key that was searched for, once; the first wins
  std::vector<std::string> profiles;               // with included ones and the members of groups; the last one wins
};

// An import names a config of the same application, or else of the shared one. Imports of missing configs and of other
// locations, such as `classpath:`, are skipped. Returns invalid_argument for what Spring's server refuses too, such as
// spring.profiles.include in a config for one profile, and for too many profiles or imports.
Result<SourceSelection> select_sources(const SourceQuery& query, const DocumentLookup& lookup);
// The same with a limit on its work; nullopt as soon as `should_continue` returns false. That is called before each
// piece of work, with the steps up to its end. A step takes about 5 ns.
using ContinuePredicate = std::function<bool(std::size_t steps)>;
std::optional<Result<SourceSelection>> select_sources_interruptible(const ContinuePredicate& should_continue,
                                                                    const SourceQuery& query,
                                                                    const DocumentLookup& lookup);

// Each key once, with the value of the first document that has it. A list is taken completely from the first document
// that has items of it. Leaves out `spring.profiles`, with which Spring Boot 3 does not start.
FlatKeyValues merge_documents(std::span<const FlatDocument* const> documents);

}  // namespace cc
