#include "cli/servers/backup/upgrade_report.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "model/encrypted_content.h"

namespace cc::cli {
namespace {

boost::json::array upgrade_findings_to_json(const std::vector<UpgradeFinding>& findings) {
  boost::json::array items;
  for (const UpgradeFinding& finding : findings) {
    boost::json::object item{{"address", finding.address}, {"reason", to_string(finding.kind)}};
    if (!finding.keys.empty()) item["keys"] = boost::json::array(finding.keys.begin(), finding.keys.end());
    if (finding.error) item["error"] = error_to_json(*finding.error);
    items.push_back(std::move(item));
  }
  return items;
}

std::string describe_upgrade_finding(const UpgradeFinding& finding) {
  constexpr std::size_t kMaxListedKeys = 5;
  std::vector<std::string> listed = finding.keys;
  listed.resize(std::min(listed.size(), kMaxListedKeys));
  const std::string keys = format_list(listed) + (listed.size() < finding.keys.size() ? " …" : "");
  switch (finding.kind) {
    case UpgradeFinding::Kind::rejected:
      return tr("merged reads fail until it is corrected: {}", localize_error(*finding.error));
    case UpgradeFinding::Kind::values:
      return tr("other values or types: {}", keys);
    case UpgradeFinding::Kind::stored_as_text:
      return tr("stored as text, so it is not merged; publish it with the --format that its name has");
    case UpgradeFinding::Kind::left_out:
      return tr("not merged: it is a sample, or for another profile");
    case UpgradeFinding::Kind::newly_merged:
      return tr("now merged, because its profile is the stage of its environment");
    case UpgradeFinding::Kind::ambiguous:
      return keys.empty() ? tr("merged, but its name may be that of another profile")
                          : tr("merged, but disagrees with another config: {}", keys);
    case UpgradeFinding::Kind::overrides:
      return tr("now overrides another config: {}", keys);
    case UpgradeFinding::Kind::not_checked:
      break;
  }
  return tr("not checked: the encryption key is missing");
}

std::string format_upgrade_findings(const std::vector<UpgradeFinding>& findings) {
  if (findings.empty())
    return tr("programs get the same values from this release as from the one that made the backup\n");
  TextTable table(translate_table_headers({"CONFIG", "AFTER THE UPGRADE"}));
  for (const UpgradeFinding& finding : findings)
    table.add_row({finding.address, describe_upgrade_finding(finding)});
  return tr("check these configs before you upgrade; merge-order.yaml can declare which are merged:\n") +
         table.render();
}

bool contains_secret(const ReleasePtr& release) {
  return release->is_secret || !find_encrypted_value(release->content.unchecked_bytes()).empty();
}

}  // namespace

UpgradeReport make_upgrade_report(const backup::UpgradeInventory& inventory, bool is_from_1_1) {
  std::vector<StoredConfig> configs;
  for (const ReleasePtr& release : inventory.releases) {
    configs.push_back({.address = release->address_text, .format = release->format});
    if (inventory.are_secrets_decrypted || !release->is_secret)
      configs.back().content = release->content.unchecked_bytes();
  }
  UpgradeReport report{.findings = find_configs_read_differently(configs, is_from_1_1), .features = {}};
  if (!report.findings.empty()) report.features.push_back({"Merged configs", report.findings.front().address});
  if (const auto secret = std::ranges::find_if(inventory.releases, contains_secret); secret != inventory.releases.end())
    report.features.push_back({"Secrets", (*secret)->address_text});
  report.features.insert(report.features.end(), inventory.features.begin(), inventory.features.end());
  return report;
}

void add_to_json(const UpgradeReport& report, boost::json::object& output) {
  output["read_differently"] = upgrade_findings_to_json(report.findings);
  boost::json::array steps;
  for (const state::UsedFeature& feature : report.features)
    steps.push_back(boost::json::object{{"heading", feature.name}, {"example", feature.example}});
  output["upgrade_steps"] = std::move(steps);
}

std::string format_upgrade_report(const UpgradeReport& report) {
  std::string text = format_upgrade_findings(report.findings) + "\n" +
                     tr("next, follow \"Upgrade from 2.0.0\" in CHANGELOG.md, with its steps for nodes, programs and "
                        "scripts\n");
  if (report.features.empty()) return text;
  TextTable table(translate_table_headers({"HEADING", "USED BY, FOR EXAMPLE"}));
  for (const state::UsedFeature& feature : report.features)
    table.add_row({feature.name, feature.example});
  return text + tr("the steps under these headings also apply to this installation:\n") + table.render();
}

}  // namespace cc::cli
