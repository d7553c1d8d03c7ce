// Who can read, reveal and publish the configs of an application, and why.
#pragma once

#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/identity/roles.h"

namespace cc::contract {

struct AccessReportQuery {
  std::string application{};
  std::string environment{};  // empty: all
  std::string config{};       // a config name; if empty, reports the access that applies to all configs
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<AccessReportQuery>);

struct AccessReason {
  std::string source;  // "own", "team", "group", "key" or "implied"
  Grant grant;
  std::string team{}, group{};
  bool operator==(const AccessReason&) const = default;
};
RecordDescriptor describe(TypeTag<AccessReason>);

struct AccessReportEntry {
  std::string kind;  // "anonymous", "user" or "access_key"
  std::string name;  // as in audit records
  std::string description{}, created_by{};
  std::vector<std::string> read_environments{}, reveal_environments{}, publish_environments{};
  std::vector<AccessReason> reasons{};
};
RecordDescriptor describe(TypeTag<AccessReportEntry>);

inline constexpr Operation<AccessReportQuery, Page<AccessReportEntry>> kReadAccessReport{
    {.path = "/v1/applications/{app}/access",
     .id = "reportAccess",
     .tag = "Identity",
     .summary = "List who can read, reveal and publish the configs of an application, and why",
     .responses = {{{200,
                     "The enabled users, then the valid access keys, with a role in those environments for which the "
                     "caller has the permission inspect"}}}}};

}  // namespace cc::contract
