#include "store/state/changes/withholding.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "model/changes/policy.h"
#include "store/state/changes/change_list.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/overlay_rows.h"
#include "store/state/changes/revert_edit.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

std::vector<Edit> load_suspected_edits(Database& db, const Change& change, ChangeNumber suspect_number) {
  if (suspect_number == change.number) return load_edits(db, change.number);
  const std::optional<Change> suspect = find_change(db, suspect_number);
  if (!suspect || suspect->scope() != change.scope() || suspect->edit_count > kMaxEditsInProgress) return {};
  return load_release_edits(db, *suspect, kMaxEditsInProgress, false);
}

std::optional<Change> find_experimenting_change(Database& db, const std::string& environment,
                                                const std::string& application) {
  std::vector<Change> changes =
      load_rows<kChangeTable,
                "INDEXED BY change_baking WHERE step_due <> 0 AND state = 'published' AND environment = ? "
                "AND application = ? AND instr(evidence, '\"result\":\"running\"')">(db, environment, application);
  std::ranges::move(load_changes_in_progress(db, environment, application), std::back_inserter(changes));
  std::erase_if(changes, [](const Change& change) { return change.find_running_experiment() == nullptr; });
  if (changes.empty()) return std::nullopt;
  return std::move(*std::ranges::min_element(changes, {}, &Change::number));
}

// Returns the release or tombstone that `release` has replaced, or null if the history lacks it.
std::shared_ptr<Release> read_replaced_release(Database& db, const Release& release) {
  RowCursor rows = select_releases<
      " FROM config c JOIN release ON release.config = c.number WHERE c.key = ? AND release.revision < ? "
      "ORDER BY release.version DESC, release.id DESC LIMIT 1">(db, release.address_text, release.revision);
  if (rows.next()) return read_release_or_mark(db, rows, release.address_text);
  return release.number == 1 && !release.deleted ? make_absent_release(release.address_text) : nullptr;
}

std::shared_ptr<Release> read_release_of_change(Database& db, const std::string& address, ChangeNumber number) {
  RowCursor rows = select_releases<
      " FROM config c JOIN release ON release.config = c.number WHERE c.key = ? AND release.change = ? "
      "ORDER BY release.version DESC, release.id DESC LIMIT 1">(db, address, number);
  return rows.next() ? read_release_or_mark(db, rows, address) : nullptr;
}

}  // namespace

std::vector<Change> load_withholdings(Database& db, const std::string& environment, const std::string& application) {
  const std::optional<Change> change = find_experimenting_change(db, environment, application);
  if (!change) return {};
  const Experiment& experiment = *change->find_running_experiment();
  const bool is_unpublished = experiment.suspect == change->number && is_in_progress(change->state);
  Change withholding{.audience = {.members = experiment.withheld}};
  for (const Edit& suspected : load_suspected_edits(db, *change, experiment.suspect)) {
    Edit& edit = withholding.edits.emplace_back(Edit{.address = suspected.address});
    if (is_unpublished) continue;
    const std::shared_ptr<Release> published = read_latest_release(db, edit.address.to_string());
    const std::shared_ptr<Release> replaced = read_replaced_release(db, *published);
    if (published->revision >= experiment.start_revision || !replaced || published->is_secret || replaced->is_secret) {
      withholding.audience.members.clear();
    } else if (published->change_number != experiment.suspect) {
      edit.content_id = experiment.start_revision;
    } else {
      edit.content_id = std::max<Revision>(replaced->revision, 1);  // No config has a content from revision 1.
    }
  }
  return {std::move(withholding)};
}

std::shared_ptr<Release> read_withheld_release(Database& db, const Release& published) {
  const auto change = find_experimenting_change(db, published.address.environment, published.address.application);
  if (!change) return nullptr;
  const ChangeNumber suspect = change->find_running_experiment()->suspect;
  if (published.change_number == suspect) return read_replaced_release(db, published);
  const std::shared_ptr<Release> after = read_release_of_change(db, published.address_text, suspect);
  const std::shared_ptr<Release> before = after ? read_replaced_release(db, *after) : nullptr;
  return before ? revert_edit(*before, *after, published) : nullptr;
}

void touch_withheld_configs(ApplyContext& context, const Change& change) {
  const Experiment* const experiment = change.find_running_experiment();
  if (experiment == nullptr) return;
  for (const Edit& edit : load_suspected_edits(context.db, change, experiment->suspect))
    context.touched_configs.try_emplace(edit.address.to_string());
}

void interrupt_experiment(ApplyContext& context, Change& change) {
  if (change.find_running_experiment() == nullptr) return;
  touch_withheld_configs(context, change);
  change.evidence->experiment->result = Experiment::Result::inconclusive;
  change.evidence->experiment->ended_at = context.now();
}

}  // namespace cc::state
