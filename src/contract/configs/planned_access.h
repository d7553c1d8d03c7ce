// What access files will declare before the files of an import are applied. It is the member "access" of the zip's
// .config-center.json, and only a dry run reads it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

inline constexpr std::string_view kPlannedAccessMember = "access";

struct PlannedApplication {
  std::string name{};
  std::vector<std::string> parsers{};
};
RecordDescriptor describe(TypeTag<PlannedApplication>);

struct PlannedSchema {
  std::string pattern{};  // It replaces the stored schema with this pattern.
  std::string content{};
};
RecordDescriptor describe(TypeTag<PlannedSchema>);

struct PlannedAccess {
  std::vector<PlannedApplication> applications{};
  std::vector<PlannedSchema> schemas{};
};
RecordDescriptor describe(TypeTag<PlannedAccess>);

}  // namespace cc::contract
