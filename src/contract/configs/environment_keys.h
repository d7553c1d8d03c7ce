// Environment-specific keys, such as addresses and passwords. A promotion does not change them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

Record describe(Of<EnvironmentKeys>);

struct AllEnvironmentKeys {
  std::vector<std::string> patterns;            // for all applications
  bool are_usual = true;                        // `patterns` are the defaults
  std::vector<EnvironmentKeys> applications{};  // applications with their own patterns, by name
};
Record describe(Of<AllEnvironmentKeys>);

struct EnvironmentKeysChange {
  std::string application;
  std::optional<std::vector<std::string>> patterns;
};
Record describe(Of<EnvironmentKeysChange>);

inline constexpr Operation<Nothing, AllEnvironmentKeys> kReadEnvironmentKeys{
    {.path = "/v1/environment-keys",
     .id = "readEnvironmentKeys",
     .tag = "Places",
     .summary = "List the environment-specific keys",
     .description = "Addresses, credentials and secrets are recognised without patterns. In patterns, `*` matches any "
                    "text, and `!` excludes keys. The last matching pattern decides; those of an "
                    "application come after those for all applications. Upper and lower case, `-` and `_` are ignored.",
     .accepts = kConsistency,
     .successes = {{{200, "The patterns, of the applications that the caller may read"}}}}};

inline constexpr Operation<EnvironmentKeysChange, AllEnvironmentKeys> kPutEnvironmentKeys{
    {.method = Method::put,
     .path = "/v1/environment-keys",
     .id = "putEnvironmentKeys",
     .tag = "Places",
     .summary = "Set the environment-specific keys",
     .accepts = kChange,
     .successes = {{{200, "All current patterns"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
