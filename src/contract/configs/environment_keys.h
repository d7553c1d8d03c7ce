// Environment-specific keys, such as addresses and passwords. A promotion does not change them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/nullable.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<EnvironmentSpecificKeyPatterns>);

struct EnvironmentKeyPatternsResponse {
  std::vector<std::string> patterns;                           // for all applications
  bool is_default = true;                                      // `patterns` are the defaults
  std::vector<EnvironmentSpecificKeyPatterns> applications{};  // applications with their own patterns, by name
};
RecordDescriptor describe(TypeTag<EnvironmentKeyPatternsResponse>);

struct PutEnvironmentKeyPatternsRequest {
  std::string application;
  std::optional<Nullable<std::vector<std::string>>> patterns{};  // Replaces all patterns. Absent keeps them.
  std::vector<std::string> added{}, removed{};
};
RecordDescriptor describe(TypeTag<PutEnvironmentKeyPatternsRequest>);

inline constexpr Operation<Empty, EnvironmentKeyPatternsResponse> kReadEnvironmentKeyPatterns{
    {.path = "/v1/environment-keys",
     .id = "readEnvironmentKeys",
     .tag = "Scopes",
     .summary = "List the environment-specific keys",
     .description = "Addresses, credentials and secrets are recognised without patterns. In patterns, `*` matches any "
                    "text, and `!` excludes keys. The last matching pattern decides; those of an "
                    "application come after those for all applications. Upper and lower case, `-` and `_` are ignored.",
     .responses = {{{200, "The patterns, of the applications that the caller may read"}}}}};

inline constexpr Operation<PutEnvironmentKeyPatternsRequest, EnvironmentKeyPatternsResponse> kPutEnvironmentKeyPatterns{
    {.method = Method::put,
     .path = "/v1/environment-keys",
     .id = "putEnvironmentKeys",
     .tag = "Scopes",
     .summary = "Set the environment-specific keys",
     .features = kMutation,
     .responses = {{{200, "All current patterns"}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
