// What imports from other products have brought.
#pragma once

#include <string>
#include <vector>

#include "contract/common.h"
#include "model/migration.h"

namespace cc::contract {

Record describe(Of<MigratedConfig>);
Record describe(Of<ImportMark>);

struct MigratedConfigFilter {
  std::string environment;
  PageRequest page{};
};
Record describe(Of<MigratedConfigFilter>);

struct ImportMarkFilter {
  std::string prefix{};
  PageRequest page{};
};
Record describe(Of<ImportMarkFilter>);

struct ImportMarks {
  std::vector<ImportMark> marks;
};
Record describe(Of<ImportMarks>);

inline constexpr Operation<MigratedConfigFilter, Page<MigratedConfig>> kListMigratedConfigs{
    {.path = "/v1/migration/configs/{env}",
     .id = "listMigratedConfigs",
     .tag = "Moving",
     .summary = "List the configs that came from other products",
     .accepts = kConsistency,
     .successes = {{{200, "Those whose drafts the caller may read, by key"}}}}};

inline constexpr Operation<ImportMarkFilter, Page<ImportMark>> kListImportMarks{
    {.path = "/v1/migration/marks",
     .id = "listImportMarks",
     .tag = "Moving",
     .summary = "List the finished steps of migrations",
     .accepts = kConsistency,
     .successes = {{{200, "The marks, by name"}}}}};

inline constexpr Operation<ImportMarks, Nothing> kPutImportMarks{
    {.method = Method::put,
     .path = "/v1/migration/marks",
     .id = "putImportMarks",
     .tag = "Moving",
     .summary = "Record finished steps of a migration",
     .description = "A repeated migration skips these steps, so it does not bring back a user, a role or a draft that "
                    "was deleted here. Other marks stay.",
     .accepts = kChange,
     .successes = {{{204, "The marks are stored"}}}}};

}  // namespace cc::contract
