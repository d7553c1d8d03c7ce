#include "cli/servers/backup/backup_output.h"

#include <set>

#include <boost/json.hpp>
#include <fmt/ranges.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "model/audit_action.h"

namespace cc::cli {

boost::json::object json_of(const backup::Manifest& manifest) {
  boost::json::object out = boost::json::parse(manifest.encode()).as_object();
  out["name"] = manifest.name();
  return out;
}

boost::json::object json_of(const backup::StoredBackup& kept) {
  boost::json::object out;
  if (kept.manifest) out = json_of(*kept.manifest);
  out["file"] = kept.file.where();
  out["size"] = kept.bytes;
  out["verified"] = kept.verified ? format_time(*kept.verified) : "";
  out["restored"] = kept.restored ? format_time(*kept.restored) : "";
  out["trouble"] = kept.error;
  return out;
}

std::string place_of(const backup::History& history) {
  return translated("{} (port {}), database {}", history.hosts, history.port, history.database);
}

std::string text_of(const backup::Manifest& manifest) {
  const auto& contents = manifest.contents;
  Table table(columns({"WHAT", "STATE"}));
  const auto row = [&](std::string what, std::string is) { table.add({std::move(what), std::move(is)}); };
  row(translated("made"),
      translated("{} by config-center {}, on node {}", time_text(manifest.time), manifest.product, manifest.node_id));
  row(translated("cluster"), contents.position.cluster_id);
  row(translated("timeline"), contents.timeline.id);
  row(translated("revision"), std::to_string(contents.position.revision));
  row(translated("configs"), std::to_string(contents.configs));
  row(translated("releases"), std::to_string(contents.releases));
  row(translated("environments"), std::to_string(contents.environments));
  row(translated("applications"), std::to_string(contents.applications));
  row(translated("drafts"), std::to_string(contents.drafts));
  row(translated("users"), std::to_string(contents.users));
  row(translated("audit records"), std::to_string(contents.audit_records));
  row(translated("state"), translated("{}, schema {}", format_size(manifest.state_bytes), contents.schema));
  if (const auto& history = manifest.history) {
    row(translated("archive"), place_of(*history));
    if (!history->error.empty()) {
      row(translated("archived"), translated("unknown: {}", history->error));
    } else {
      row(translated("archived"), translated("up to revision {}, release {}, audit record {}", history->revision,
                                             history->last_release, history->last_audit));
    }
    row(translated("history"), history->included() ? translated("included, {}", format_size(history->dump_bytes))
                                                   : translated("referenced: only in the archive"));
  }
  return table.to_text();
}

std::string text_of(const state::ChangesSince& since) {
  if (since.configs.empty() && since.others.empty() && since.forgotten.revision == 0)
    return translated("no changes since revision {}\n", since.from);
  std::string out =
      translated("since revision {} (now {}): {}, {}\n\n", since.from, since.revision,
                 translated_plural(since.changed_configs(), "{} config", "{} configs", since.changed_configs()),
                 translated_plural(since.others.size(), "{} other change", "{} other changes", since.others.size()));
  Table table(columns({"WHAT", "CHANGED", "BY", "AT"}));
  for (const auto& config : since.configs) {
    if (config.only_gray) continue;  // the changes of its gray releases are among the others
    table.add({config.key, config.deleted ? translated("deleted") : translated("now release {}", config.version),
               config.author, time_text(config.time)});
  }
  for (const auto& other : since.others)
    table.add({other.target, other.action, other.actor, time_text(other.time)});
  out += table.to_text();
  if (since.forgotten.revision != 0) {
    out += translated(
        "warning: this list omits configs that were deleted up to {} (history.age). A restore brings them back if the "
        "backup has them, and publishes all configs again\n",
        time_text(since.forgotten.time));
  }
  return out + changed_teams_warning(since);
}

std::string changed_teams_warning(const state::ChangesSince& since) {
  std::set<std::string> changed;
  for (const auto& other : since.others) {
    if (other.action == AuditAction::application_update) changed.insert(other.target);
  }
  if (changed.empty() || since.access.team_members.empty()) return {};
  return translated(
      "warning: anything that left its team since the backup will have no team and no team rules after a restore. "
      "Check these applications afterward: {}\n",
      fmt::to_string(fmt::join(changed, ", ")));
}

std::string kept_access_note() {
  return translated(
      "These changes since the backup are kept: revoked access keys, deleted and disabled users, removed roles, new "
      "passwords, and new encryption keys.\n");
}

std::string unknown_access_warning() {
  return translated(
      "warning: the changes since the backup are unknown. Access keys that were revoked since then become valid again. "
      "Deleted and disabled users, removed roles, old passwords and deleted subscriptions come back. Newer encryption "
      "keys are lost: encrypted values and secret releases in the archive that use them cannot be read.\n");
}

backup::Progress StateProgress::teller() {
  return [this](std::uint64_t done, std::uint64_t all) {
    if (!bar_) bar_ = std::make_unique<Progress>(label_, all);
    bar_->advance(done - last_shown_);
    last_shown_ = done;
    if (done == all) bar_.reset();
  };
}

}  // namespace cc::cli
