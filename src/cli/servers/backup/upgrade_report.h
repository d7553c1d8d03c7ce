// What `backup verify` tells about a backup of an earlier release: which steps of the upgrade apply to it.
#pragma once

#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "documents/merge/upgrade_check.h"
#include "server/backup/backup.h"

namespace cc::cli {

struct UpgradeReport {
  std::vector<UpgradeFinding> findings;
  std::vector<state::UsedFeature> features;  // in the order of the changelog
};

UpgradeReport make_upgrade_report(const backup::UpgradeInventory& inventory, bool is_from_1_1);
// Adds the members `read_differently` and `upgrade_steps`.
void add_to_json(const UpgradeReport& report, boost::json::object& output);
std::string format_upgrade_report(const UpgradeReport& report);

}  // namespace cc::cli
