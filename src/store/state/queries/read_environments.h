// Reads rows of the tables environment, application and cluster.
#pragma once

#include "base/text/text.h"
#include "model/types.h"
#include "store/state/apply/freezes.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

#define CC_ENVIRONMENT_COLUMNS \
  "name, description, revision, created, ordinal, color, production, refuse_warnings, approvals, freezes"
#define CC_APPLICATION_COLUMNS "name, department, owner, description, revision, created, readers"
#define CC_CLUSTER_COLUMNS \
  "c.environment, c.application, c.name, c.description, c.revision, c.created"  // of `cluster AS c`

// Splits a comma-separated list: "a,b".
inline std::vector<std::string> list_in(std::string_view text) {
  if (text.empty()) return {};
  const auto parts = split(text, ',');
  return {parts.begin(), parts.end()};
}

inline Environment read_environment(const Rows& rows) {
  return {.name = rows.text(0),
          .description = rows.text(1),
          .revision = rows.number(2),
          .created = rows.time(3),
          .order = static_cast<std::uint32_t>(rows.number(4)),
          .color = rows.text(5),
          .production = rows.flag(6),
          .refuse_warnings = list_in(rows.view(7)),
          .approvals = static_cast<std::uint32_t>(rows.number(8)),
          .freezes = read_freezes(rows.view(9))};
}

inline Application read_application(const Rows& rows) {
  return {.name = rows.text(0),
          .department = rows.text(1),
          .owner = rows.text(2),
          .description = rows.text(3),
          .revision = rows.number(4),
          .created = rows.time(5),
          .readers = list_in(rows.view(6))};
}

inline Cluster read_cluster(const Rows& rows) {
  return {.environment = rows.text(0),
          .application = rows.text(1),
          .name = rows.text(2),
          .description = rows.text(3),
          .revision = rows.number(4),
          .created = rows.time(5)};
}

}  // namespace cc::state
