// Compares the configs of one application before and after a publish, and finds effects that its author may not intend.
// The warnings name keys and configs, but never values. docs/users/lint.md describes them.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/flat_keys.h"
#include "documents/lint/problem.h"
#include "model/types.h"

namespace cc::service {

// A key whose value a publish sets or changes. It points into ComparedConfig::after.
struct EditedKey {
  const FlatDocument* document = nullptr;
  const FlatKeyValue* entry = nullptr;
  bool is_new = false;
};

struct ComparedConfig {
  struct State {
    bool has_keys = false;  // it exists, in a format with keys
    ConfigFormat format = ConfigFormat::text;
    const FlatDocuments* documents = nullptr;  // null also if they are unknown, such as those of a secret config
  };
  ConfigAddress address;
  State before{}, after{};  // equal unless the publish changes the config
  bool is_edited = false;   // the publish has this config, so that it can get warnings
  bool is_outline = false;  // Its documents come from outline_secret(), so no message may quote them.

  // The results.
  std::vector<EditedKey> changed_keys{};
  std::vector<std::string_view> removed_keys{};
  std::vector<lint::Problem> warnings{};
};

// Compares `config.after` with what its readers have had. Sets the changed and removed keys, and warns of values that
// change their type.
void compare_keys(const ComparedConfig::State& replaced, ComparedConfig& config);

// These need all configs of the application and of the shared one, after compare_keys() of those that change.

// Warns if `config` is left out of the merges of its environment. Needs only the documents of the declaration.
void warn_if_not_merged(std::span<const ComparedConfig> configs, ComparedConfig& config);
// Warns of the keys to which an edit of the declaration gives another value. Needs the documents of all configs.
void warn_of_moved_keys(std::span<ComparedConfig> configs);

// Warns of changed keys that another config overrides, and of new keys that override one by the accident of its name.
// With `is_for_spring`, it compares only `application*`, because Spring's clients select the other configs by name.
// Returns true if another config has one of the changed keys.
bool warn_of_hidden_keys(std::span<ComparedConfig> configs, bool is_for_spring);
// Warns of placeholders without a default whose key is removed, for any cluster and profile.
void warn_of_lost_placeholders(std::span<ComparedConfig> configs, std::string_view application);

}  // namespace cc::service
