#include "store/state/changes/followers.h"

#include <algorithm>
#include <string>

#include <boost/json.hpp>

#include "model/changes/gray_release.h"
#include "store/state/apply/json_text.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/errors.h"
#include "store/state/changes/transitions.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

std::unexpected<Error> gray_conflict_error(const Change& change, const log::GrayUpdates::Update& update) {
  const std::vector<std::string> keys(update.conflicting_keys().begin(), update.conflicting_keys().end());
  const LocalizedMessage cause =
      keys.empty() ? LocalizedMessage(errors::GrayReleaseNotMergeable{}) : errors::GrayReleaseChangesKeys{.keys = keys};
  return fail(
      errors::GrayReleaseConflict{
          .number = change.number, .author = change.author, .key = update.address(), .cause = cause},
      to_json_string({{"address", update.address()},
                      {"change", change.number},
                      {"author", change.author},
                      {"keys", boost::json::value_from(keys)}}));
}

}  // namespace

Result<Follower> plan_follower(ApplyContext& context, const Change& change, std::span<PlannedRelease* const> plans) {
  const log::GrayUpdates& all = context.command.gray_updates();
  Follower follower{.change = change};
  for (const PlannedRelease* const plan : plans) {
    const Edit* const edit = change.find_edit(plan->release.address);
    if (edit == nullptr || plan->unchanged || plan->release.deleted || plan->repairs ||
        keeps_own_content(change, *edit))
      continue;
    const auto update = std::ranges::find_if(all.updates(), [&](const log::GrayUpdates::Update& each) {
      return each.change() == change.number && each.address() == plan->release.address_text;
    });
    if (update == all.updates().end() || change.state_revision > all.revision())
      return context.reject_as_outdated(errors::ChangeWasUpdated{.number = change.number});
    if (update->conflicts()) return gray_conflict_error(change, *update);
    TRYV(check_content_encryption(context, update->address(), update->content(), edit->secret.value_or(false)));
    follower.updates.push_back(&*update);
  }
  return follower;
}

void write_follower(ApplyContext& context, Follower& follower) {
  Change& change = follower.change;
  set_state(context, change, change.state);
  const Revision content_id = context.reserve_content_id();
  for (const log::GrayUpdates::Update* const update : follower.updates) {
    const auto address = ConfigAddress::from_parts(split_config_address(update->address()));
    Edit& edit = *std::ranges::lower_bound(change.edits, address, {}, &Edit::address);
    const auto published = find_latest_release(context, update->address());
    edit.base_release = published->number;
    edit.base_revision = published->revision;
    if (edit.sha256 != update->sha256()) {
      edit.content_id = content_id;
      // A merged content is in no commit. With a source, the pipeline's next run could undo the other side unchecked.
      edit.source.clear();
      // An author can read a secret edit without a permission or an audit record, and this one has values of others.
      if (edit.masked) edit.author = "system";
    }
    edit.content = update->content();
    edit.size_bytes = edit.content.size();
    edit.md5 = update->md5();
    edit.sha256 = update->sha256();
    write_edit(context.db, change.number, edit);
  }
  write_change(context.db, change);
}

}  // namespace cc::state
