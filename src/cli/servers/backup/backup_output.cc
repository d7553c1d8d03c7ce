#include "cli/servers/backup/backup_output.h"

#include <set>
#include <vector>

#include <boost/json.hpp>
#include <fmt/ranges.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"

namespace cc::cli {
namespace {

// Lists the members of the record that have changed, as in "approvals=2", or all of them if its object was removed.
std::string summarize_adjustment(const AuditRecord& record) {
  static const std::set<std::string_view> kOmitted{"description", "format", "md5",    "revision",
                                                   "sha256",      "size",   "version"};
  const bool is_removal = record.after_json.empty();
  const boost::json::object before = parse_json_object_or_empty(is_removal ? "" : record.before_json);
  boost::json::object after = parse_json_object_or_empty(is_removal ? record.before_json : record.after_json);
  for (const auto& member : before)
    after.emplace(member.key(), "");  // shows that a member was cleared
  std::vector<std::string> parts;
  for (const auto& member : after) {
    const std::string_view name = member.key();
    const boost::json::value& value = member.value();
    const bool is_unchanged = before.contains(name) && before.at(name) == value;
    if (kOmitted.contains(name) || (is_unchanged && name != "environment" && name != "user")) continue;
    const std::string text = value.is_string() ? std::string(value.get_string()) : boost::json::serialize(value);
    parts.push_back(fmt::format("{}={}", name, escape_unprintable(text, 120)));
  }
  return fmt::format("{}", fmt::join(parts, " "));
}

}  // namespace

boost::json::object backup_to_json(const backup::Manifest& manifest) {
  boost::json::object out = boost::json::parse(manifest.encode()).as_object();
  out["name"] = manifest.backup_name();
  return out;
}

boost::json::object backup_to_json(const backup::StoredBackup& stored) {
  boost::json::object out;
  if (stored.manifest) out = backup_to_json(*stored.manifest);
  out["file"] = stored.file.location();
  out["size"] = stored.size_bytes;
  out["verified"] = stored.verified_at ? format_timestamp(*stored.verified_at) : "";
  out["restored"] = stored.restore_tested_at ? format_timestamp(*stored.restore_tested_at) : "";
  out["error"] = stored.read_error;
  return out;
}

std::string format_archive_location(const backup::ArchiveSummary& archive) {
  return tr("{} (port {}), database {}", archive.hosts, archive.port, archive.database);
}

std::string format_backup_manifest(const backup::Manifest& manifest) {
  const auto& contents = manifest.state_summary;
  TextTable table(translate_table_headers({"WHAT", "STATE"}));
  const auto row = [&](std::string label, std::string value) { table.add_row({std::move(label), std::move(value)}); };
  row(tr("made"), tr("{} by config-center {}, on node {}", format_display_time(manifest.created_at),
                     manifest.product_version, manifest.node_id));
  row(tr("cluster"), contents.position.cluster_id);
  row(tr("timeline"), contents.timeline.id);
  row(tr("revision"), std::to_string(contents.position.revision));
  row(tr("configs"), std::to_string(contents.config_count));
  row(tr("releases"), std::to_string(contents.release_count));
  row(tr("environments"), std::to_string(contents.environment_count));
  row(tr("applications"), std::to_string(contents.application_count));
  row(tr("drafts"), std::to_string(contents.draft_count));
  row(tr("users"), std::to_string(contents.user_count));
  row(tr("audit records"), std::to_string(contents.audit_record_count));
  row(tr("state"), tr("{}, schema {}", format_byte_size(manifest.state_bytes), contents.schema_version));
  if (const auto& history = manifest.archive) {
    row(tr("archive"), format_archive_location(*history));
    if (!history->position_read_error.empty()) {
      row(tr("archived"), tr("unknown: {}", history->position_read_error));
    } else {
      row(tr("archived"), tr("up to revision {}, release {}, audit record {}", history->revision,
                             history->last_release_id, history->last_audit_id));
    }
    row(tr("history"), history->has_dump() ? tr("included, {}", format_byte_size(history->dump_bytes))
                                           : tr("referenced: only in the archive"));
  }
  return table.render();
}

std::string format_changes_since_backup(const state::ChangesSinceBackup& changes) {
  if (changes.config_changes.empty() && changes.non_config_changes.empty() && changes.purge_watermark.revision == 0)
    return tr("no changes since revision {}\n", changes.backup_revision);
  std::string out =
      tr("since revision {} (now {}): {}, {}\n\n", changes.backup_revision, changes.revision,
         tr_plural(changes.changed_config_count(), "{} config", "{} configs", changes.changed_config_count()),
         tr_plural(changes.non_config_changes.size(), "{} other change", "{} other changes",
                   changes.non_config_changes.size()));
  TextTable table(translate_table_headers({"WHAT", "CHANGED", "BY", "AT"}));
  for (const auto& config : changes.config_changes) {
    if (config.only_overlay_changed) continue;  // the events of its changes are among the others
    table.add_row({config.address, config.deleted ? tr("deleted") : tr("now release {}", config.release_number),
                   config.author, format_display_time(config.time)});
  }
  for (const auto& other : changes.non_config_changes)
    table.add_row({other.target, other.action, other.actor, format_display_time(other.time)});
  out += table.render();
  if (changes.purge_watermark.revision != 0) {
    out += tr(
        "warning: this list omits configs that were deleted up to {} (history.age). A restore brings them back if the "
        "backup has them, and publishes all configs again\n",
        format_display_time(changes.purge_watermark.deleted_at));
  }
  return out;
}

std::string format_kept_present_notice() {
  return tr("Only contents go back. The current users, keys, roles, rules, secrecy and audit log are kept.\n");
}

std::string format_unknown_changes_warning() {
  return tr(
      "warning: the changes since the backup are unknown, so users, keys, roles, rules, secrecy and the audit log go "
      "back too. Access keys that were revoked since then become valid again, and newer ones stop working. Values that "
      "were encrypted with a newer encryption key cannot be read.\n");
}

boost::json::array adjustments_to_json(const std::vector<AuditRecord>& adjustments) {
  boost::json::array items;
  for (const AuditRecord& record : adjustments) {
    items.push_back(boost::json::object{{"action", record.action},
                                        {"target", record.target},
                                        {"before", parse_json_object_or_empty(record.before_json)},
                                        {"after", parse_json_object_or_empty(record.after_json)}});
  }
  return items;
}

std::string format_adjustments(const std::vector<AuditRecord>& adjustments) {
  if (adjustments.empty()) return {};
  TextTable table(translate_table_headers({"WHAT", "CHANGED", "DETAILS"}));
  for (const AuditRecord& record : adjustments)
    table.add_row({record.target, record.action, summarize_adjustment(record)});
  return tr("the restore also made these changes:\n") + table.render();
}

backup::ProgressCallback BackupProgressBar::make_callback() {
  return [this](std::uint64_t done, std::uint64_t total) {
    if (!bar_) bar_ = std::make_unique<ProgressBar>(label_, total);
    bar_->advance(done - last_completed_);
    last_completed_ = done;
    if (done == total) bar_.reset();
  };
}

}  // namespace cc::cli
