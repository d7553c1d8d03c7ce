// Reads and writes rows of the tables gray_release and gray_history.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "model/gray.h"
#include "store/state/apply/apply_context.h"
#include "store/state/gray/gray_order.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {

// Text that cannot be parsed is read as an empty value, so that one config cannot break the lists of all gray releases.
// It is never served: load_gray_releases() rejects it.
struct GrayCodec {
  static void read(const RowCursor& rows, int index, GrayRule& value);
  static void read(const RowCursor& rows, int index, GraySteps& value);
  static std::string write(const auto& value) { return serialize(value); }
};
// Omits `grouped_configs`. The table also has the content.
inline constexpr auto kGrayTable = make_table<GrayRelease, 1>(
    "gray_release", column("key", &GrayRelease::address), column("name", &GrayRelease::name),
    column("number", &GrayRelease::start_revision), column("revision", &GrayRelease::revision),
    column("content_revision", &GrayRelease::content_revision), column("base_version", &GrayRelease::base_release),
    column<GrayCodec>("rule", &GrayRelease::rule), column<GrayCodec>("steps", &GrayRelease::steps),
    column("due", &GrayRelease::due_at), column("held", &GrayRelease::paused), column("problem", &GrayRelease::problem),
    column("format", &GrayRelease::format), column("secret", &GrayRelease::secret), column("md5", &GrayRelease::md5),
    column("sha256", &GrayRelease::sha256), column("author", &GrayRelease::author),
    column("comment", &GrayRelease::comment), column("started", &GrayRelease::started_at),
    column("size", &GrayRelease::size), column("change_request", &GrayRelease::change_request),
    column("reviewed", &GrayRelease::reviewed_revision), column("content_id", &GrayRelease::content_id),
    column("steps_by", &GrayRelease::steps_actor), column("started_by", &GrayRelease::started_by),
    column("source", &GrayRelease::source));

// The gray releases of a config, in the order in which their rules are checked.
std::vector<GrayRelease> find_gray_releases(Database& database, const std::string& address);

// Returns the gray releases with this name and this GrayRule::group, sorted by address.
std::vector<GrayRelease> find_gray_members(Database& database, const std::string& name, std::uint64_t group);

// Gray releases that change together.
struct GrayGroup {
  std::uint64_t number = 0;  // GrayRule::group; 0: there is only one
  // Those that exist. The one that a command names is the first.
  std::vector<GrayRelease> members{};
  // The other gray releases of their configs, whose slots they do not get. Each rule occurs once.
  std::vector<GrayRule> other_rules{};
  std::optional<GrayRelease> prototype{};  // a new member begins with the instances and steps of this one

  void add_other_rule(const GrayRule& rule);
};
// The group of the gray release with this name. Without members if there is none.
GrayGroup find_gray_group(Database& database, const std::string& address, const std::string& name);

// What the members of a group have in common.
template <class Gray>
auto tie_shared_fields(Gray& gray) {
  return std::tie(gray.rule, gray.steps, gray.steps_actor, gray.due_at, gray.paused, gray.problem);
}

// A gray release that was checked and can be started or changed.
struct PlannedGrayRelease {
  std::optional<GrayRelease> before;  // absent: it is a new gray release
  GrayRelease release;
  const log::PublishConfigs::Item* content = nullptr;  // the new content; null: unchanged
};
// Validates a gray release without changing anything. The address and content come from `config` and `content`, not
// from `op`. `content` may be null; if ApplyContext::review is set, it belongs to that change request. `group` holds
// the gray releases that change together with this one.
Result<PlannedGrayRelease> plan_gray_release(ApplyContext& context, const log::PutGrayRelease& op,
                                             const log::ConfigAddress& config, const log::PublishConfigs::Item* content,
                                             const GrayGroup& group);
// Saves the gray release, and writes an audit record.
void store_gray_release(ApplyContext& context, PlannedGrayRelease& planned);
// Ends the gray releases with contents of a change request that was published for all instances.
void end_request_gray_releases(ApplyContext& context, const std::string& address, std::uint64_t change_request);

// Sets Release::gray_releases if the config has any, or Release::load_error if one does not match its checksum. Throws
// InvariantViolation if the rows are inconsistent.
void load_gray_releases(Database& database, Release& published);

// Runs at the end of each command, and alone derives gray_history from gray_release. For each of
// ApplyContext::touched_gray_configs, it stores which instance gets which content from now on, and notifies the views.
// An instance whose content stays the same is not notified.
void update_gray_histories(ApplyContext& context);
// GrayRelease::content_id for the new content of a gray release.
Revision resolve_content_id(ApplyContext& context, const GrayRelease& gray);
// Abandons all gray releases of a config, even if they cannot be loaded. The command must then add a release for it.
void discard_gray_releases(ApplyContext& context, const std::string& address);
// For a new release or tombstone of a config in ApplyState::addresses_with_gray_history. Ends the gray releases that it
// replaces; the others continue.
void reconcile_gray_releases(ApplyContext& context, const Release& release);
// Ends a restore in place of update_gray_histories(). Notifies each instance again, because it may have received later
// content.
void restart_gray_histories(ApplyContext& context);

// Fails with conflict if the config has gray releases with unencrypted contents, which a secret config must not have.
Result<> check_gray_releases_are_secret(ApplyContext& context, const std::string& address);

// Describes the gray release for audit records.
std::string to_audit_json(const GrayRelease& release);

}  // namespace cc::state
