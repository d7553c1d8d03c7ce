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
#include "store/state/sqlite/columns.h"

namespace cc::state {

// read() throws SQLite::Exception if the text is damaged.
struct GrayCodec {
  static void read(const Rows& rows, int at, GrayRule& value);
  static void read(const Rows& rows, int at, GraySteps& value);
  static std::string write(const auto& value) { return to_text(value); }
};
// Without `together_with`. The table also has the content.
inline constexpr auto kGrayTable = table_of<GrayRelease, 1>(
    "gray_release", column("key", &GrayRelease::key), column("name", &GrayRelease::name),
    column("number", &GrayRelease::begun), column("revision", &GrayRelease::revision),
    column("content_revision", &GrayRelease::content_revision), column("base_version", &GrayRelease::base_version),
    column<GrayCodec>("rule", &GrayRelease::rule), column<GrayCodec>("steps", &GrayRelease::steps),
    column("due", &GrayRelease::due), column("held", &GrayRelease::held), column("problem", &GrayRelease::problem),
    column("format", &GrayRelease::format), column("secret", &GrayRelease::secret), column("md5", &GrayRelease::md5),
    column("sha256", &GrayRelease::sha256), column("author", &GrayRelease::author),
    column("comment", &GrayRelease::comment), column("started", &GrayRelease::started),
    column("size", &GrayRelease::size), column("change_request", &GrayRelease::change_request),
    column("reviewed", &GrayRelease::reviewed), column("content_id", &GrayRelease::content_id),
    column("steps_by", &GrayRelease::steps_by), column("started_by", &GrayRelease::started_by),
    column("source", &GrayRelease::source));

// The gray releases of a config, in the order in which their rules are checked.
std::vector<GrayRelease> find_gray_releases(Database& database, const std::string& key);

// The gray releases with this name and this GrayRule::group, by key.
std::vector<GrayRelease> find_gray_members(Database& database, const std::string& name, std::uint64_t group);

// Gray releases that change together.
struct GrayGroup {
  std::uint64_t number = 0;  // GrayRule::group; 0: there is only one
  // Those that exist. The one that a command names is the first.
  std::vector<GrayRelease> members{};
  // The other gray releases of their configs, whose slots they do not get. Each rule occurs once.
  std::vector<GrayRule> others{};
  std::optional<GrayRelease> joined{};  // a new member begins with the instances and steps of this one

  void add_other(const GrayRule& rule);
};
// The group of the gray release with this name. Without members if there is none.
GrayGroup find_gray_group(Database& database, const std::string& key, const std::string& name);

// What the members of a group have in common.
template <class Gray>
auto common_part(Gray& gray) {
  return std::tie(gray.rule, gray.steps, gray.steps_by, gray.due, gray.held, gray.problem);
}

// A gray release that was checked and can be started or changed.
struct PlannedGrayRelease {
  std::optional<GrayRelease> before;  // absent: it is a new gray release
  GrayRelease release;
  const log::PublishConfigs::One* content = nullptr;  // the new content; null: unchanged
};
// Checks a gray release without changing anything. Key and content are separate parameters and not read from `what`;
// `content`: null for none. With ApplyContext::reviewed, it is the content of that change request. `group`: the gray
// releases that change together with it.
Result<PlannedGrayRelease> plan_gray_release(ApplyContext& context, const log::PutGrayRelease& what,
                                             const log::Key& config, const log::PublishConfigs::One* content,
                                             const GrayGroup& group);
// Saves the gray release, writes an audit record, and notifies the views.
void store_gray_release(ApplyContext& context, PlannedGrayRelease& planned);
// Ends the gray releases with contents of a change request that was published for all instances.
void end_gray_releases_of(ApplyContext& context, const std::string& key, std::uint64_t change_request);

// The gray releases for the views, in addition to the published release; null: all instances get the published release.
std::shared_ptr<const GrayReleases> load_gray_releases(Database& database, const Release& published);

// Must be called after rows of gray_release were changed: stores which instance gets which content from now on, and
// notifies the views. `has_content`: a gray release got a content. If it is the same as before, no instance is
// notified.
void tell_of_gray_releases(ApplyContext& context, const std::string& key, bool has_content = false);
// GrayRelease::content_id for the new content of a gray release.
Revision content_id_of(ApplyContext& context, const GrayRelease& gray);
// Must be called after a release or tombstone of a config in cursor.gray was added. Its gray releases continue or end.
// `promoted`: see add_release().
std::shared_ptr<const GrayReleases> gray_releases_after(ApplyContext& context, const Release& release,
                                                        Revision promoted);
// After a restore, notifies each instance again, because it may have received later content.
void tell_of_gray_releases_anew(ApplyContext& context);

// conflict if the config has gray releases with unencrypted contents: those of a secret config must be encrypted.
Result<> check_gray_releases_are_secret(ApplyContext& context, const std::string& key);

// Describes the gray release for audit records.
std::string describe(const GrayRelease& release);

}  // namespace cc::state
