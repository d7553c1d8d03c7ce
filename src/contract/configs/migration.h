// Records of what earlier imports from other products have created.
#pragma once

#include <string>
#include <vector>

#include "contract/common.h"
#include "model/migration.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<MigratedConfig>);
RecordDescriptor describe(TypeTag<ImportCheckpoint>);

struct ListMigratedConfigsRequest {
  std::string environment;
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ListMigratedConfigsRequest>);

struct ListImportMarksRequest {
  std::string prefix{};
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ListImportMarksRequest>);

struct PutImportMarksRequest {
  std::vector<ImportCheckpoint> marks;
};
RecordDescriptor describe(TypeTag<PutImportMarksRequest>);

inline constexpr Operation<ListMigratedConfigsRequest, Page<MigratedConfig>> kListMigratedConfigs{
    {.path = "/v1/migration/configs/{env}",
     .id = "listMigratedConfigs",
     .tag = "Moving",
     .summary = "List the configs that came from other products",
     .responses = {{{200, "Those whose drafts the caller may read, by address"}}},
     .excluded_statuses = {404}}};

inline constexpr Operation<ListImportMarksRequest, Page<ImportCheckpoint>> kListImportMarks{
    {.path = "/v1/migration/marks",
     .id = "listImportMarks",
     .tag = "Moving",
     .summary = "List the finished steps of migrations",
     .responses = {{{200, "The marks, by name"}}}}};

inline constexpr Operation<PutImportMarksRequest, Empty> kPutImportMarks{
    {.method = Method::put,
     .path = "/v1/migration/marks",
     .id = "putImportMarks",
     .tag = "Moving",
     .summary = "Record finished steps of a migration",
     .description = "A repeated migration skips these steps, so it does not bring back a user, a role or a draft that "
                    "was deleted here. Other marks stay.",
     .features = kMutation,
     .responses = {{{204, "The marks are stored"}}}}};

}  // namespace cc::contract
