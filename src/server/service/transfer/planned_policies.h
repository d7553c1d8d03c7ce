// Lets a dry run check contents by the schemas and parsers that access files are about to declare.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "contract/configs/planned_access.h"
#include "server/service/checks/content_policy.h"
#include "server/service/transfer/import_file.h"

namespace cc::service {

class PlannedPolicies {
 public:
  // Finds what `access` says about the files. Call it at most once. Blocks, and fails with timeout.
  Result<> load(contract::PlannedAccess access, const std::vector<ImportFile>& files, const Deadline& deadline);

  // Afterwards, `policy` points into this object.
  void apply_to(ContentPolicy& policy) const;

 private:
  std::vector<state::Schema> schemas_;
  std::map<ConfigAddress, std::vector<const state::Schema*>> schemas_by_address_;
  std::map<std::string, lint::ParserSpecs> parsers_by_application_;
};

}  // namespace cc::service
