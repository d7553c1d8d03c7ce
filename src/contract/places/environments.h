// Environments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

const Type& type_of(Of<Freeze>);
const Type& type_of(Of<RequiredSteps>);
const Type& type_of(Of<StepsChange>);  // null in JSON if it is empty
Record describe(Of<Environment>);
Record describe(Of<EnvironmentChange>);

// The rules of an environment together with those of a team, at some time.
struct TeamRulesNow {
  std::string team;
  std::vector<std::string> applications;
  std::vector<std::string> configs{};
  std::uint32_t approvals = 0;
  std::optional<RequiredSteps> steps{};
  std::optional<Wall> frozen_until{};
  std::string frozen_reason{};
};
Record describe(Of<TeamRulesNow>);

// An environment at some time.
struct EnvironmentNow : Environment {
  std::optional<Wall> frozen_until;
  std::string frozen_reason;
  std::vector<TeamRulesNow> teams{};  // only in lists
};
Record describe(Of<EnvironmentNow>);
EnvironmentNow environment_at(Environment environment, Wall now);

struct EnvironmentName {
  std::string name;
};
Record describe(Of<EnvironmentName>);

inline constexpr Operation<PageRequest, Page<EnvironmentNow>> kListEnvironments{
    {.path = "/v1/environments",
     .id = "listEnvironments",
     .tag = "Places",
     .summary = "List environments",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes =
         {{{200, "The environments in which the caller may read at least one config, sorted by order, then by name"}}},
     .never = {403}}};

inline constexpr Operation<EnvironmentName, EnvironmentNow> kReadEnvironment{{.path = "/v1/environments/{env}",
                                                                              .id = "readEnvironment",
                                                                              .tag = "Places",
                                                                              .summary = "Read an environment",
                                                                              .accepts = kConsistency,
                                                                              .login = Login::unless_anonymous_read,
                                                                              .successes = {{{200, "The environment"}}},
                                                                              .further_errors = {404}}};

inline constexpr Operation<EnvironmentChange, EnvironmentNow> kPutEnvironment{
    {.method = Method::put,
     .path = "/v1/environments/{env}",
     .id = "putEnvironment",
     .tag = "Places",
     .summary = "Create or change an environment",
     .accepts = kChange,
     .successes = {{{200, "The environment was changed"}, {201, "The environment was created"}}}}};

struct EnvironmentToCopy {
  EnvironmentChange created;
  std::string from;
  std::optional<Revision> previewed{};
  bool dry_run = false;  // the service follows Call::dry_run
};
Record describe(Of<EnvironmentToCopy>);

struct CopiedEnvironment {
  Revision revision = 0;
  std::vector<std::string> configs{}, with_gray_releases{};
};
Record describe(Of<CopiedEnvironment>);

inline constexpr Operation<EnvironmentToCopy, CopiedEnvironment> kCopyEnvironment{
    {.method = Method::post,
     .path = "/v1/environments/{env}",
     .id = "copyEnvironment",
     .tag = "Places",
     .summary = "Create an environment as a copy of another one",
     .description = "Publishes all published configs of `from` in the new environment, in one revision. Their values "
                    "stay the same, also addresses and passwords. Rules, roles and access keys are not copied.",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "What was copied, or would be copied"}}},
     .further_errors = {404, 409, 412}}};

inline constexpr Operation<EnvironmentName, Removed> kDeleteEnvironment{
    {.method = Method::delete_,
     .path = "/v1/environments/{env}",
     .id = "deleteEnvironment",
     .tag = "Places",
     .summary = "Delete an empty environment",
     .accepts = kChange,
     .successes = {{{200, "Deleted, with its empty clusters"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
