#include "server/service/configs/interventions.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <utility>

#include "base/text/text.h"
#include "model/changes/change.h"
#include "model/migration.h"
#include "server/service/configs/errors.h"
#include "server/service/history/automatic_rollback.h"

namespace cc::service {
namespace {

// Limits per config. The writer's own last release is compared in addition.
constexpr std::size_t kMaxReplacedContents = 20, kMaxReleasesSinceBase = 200;
constexpr std::size_t kMaxQuotedReasonBytes = 80;
constexpr std::chrono::hours kRecentPeriod{24};

Error intervention_error(const ReleaseInfo& release) {
  const std::string time = format_timestamp(release.published_at);
  Error description = errors::PipelineChangedByHand{.author = release.author, .time = time, .version = release.number};
  if (release.deleted) description = errors::ImportConfigDeleted{.author = release.author, .time = time};
  if (release.rolled_back_from) description = errors::PipelineRolledBack{.author = release.author, .time = time};
  if (release.author == "system") description = errors::PipelineRolledBackAutomatically{.time = time};
  const std::string& reason = release.emergency_reason.empty() ? release.comment : release.emergency_reason;
  if (reason.empty()) return description;
  return std::move(description)
      .with_advice(errors::ImportReleaseComment{.comment = escape_unprintable(reason, kMaxQuotedReasonBytes)});
}

// requires: change.stop
Error stop_error(const Change& change) {
  const std::string time = format_timestamp(change.stop->time);
  if (change.stop->actor == "system")
    return errors::PipelineChangeStoppedAutomatically{.number = change.number, .time = time};
  return errors::PipelineChangeStopped{.number = change.number, .author = change.stop->actor, .time = time};
}

const std::string& content_author(const ReleaseInfo& release) {
  return release.draft_author.empty() ? release.author : release.draft_author;
}

// Returns true if the stop says that something is wrong with the change. It does not if a newer version took its
// place, or if a gray release has merely ended: that of a person, or the caller's own.
Result<bool> is_stop_a_verdict(const state::Queries& queries, const identity::Caller& caller, const Change& change) {
  const Stop& stop = *change.stop;
  const Edit& edit = change.edits.front();
  if (stop.kind == Stop::Kind::manual && !change.is_rollout()) {
    return !caller.matches_actor(stop.actor) &&
           (!edit.source.empty() || (is_access_key_actor(edit.author) && !is_access_key_actor(stop.actor)));
  }
  if (stop.kind != Stop::Kind::superseded) return true;
  if (!change.is_rollout() && edit.source.empty()) return false;
  const auto successor = queries.get_change(stop.superseded_by, stop.time);
  if (!successor) return successor.error().code == Code::not_found ? Result<bool>(false) : fail(successor.error());
  if (successor->kind == ChangeKind::rollback) return true;
  return !successor->emergency_reason.empty() && (change.pipeline.empty() || successor->pipeline != change.pipeline);
}

// Reads the history of one config, from its current release back to the writer's base.
class InterventionFinder {
 public:
  // `mark`: Queries::get_last_ci_sync_revision(). The arguments must outlive it.
  InterventionFinder(const HistorySource& history, const identity::Caller& caller, const ContentWriter& writer,
                     const Release& current, Revision mark)
      : history_(history), caller_(caller), writer_(writer), current_(current), mark_(mark) {}

  Result<Interventions> find() const {
    TRY(const std::vector<ReleaseInfo> releases, list_releases());
    Interventions found{.replaced = {}, .has_base = is_base(releases.back()), .latest = releases.front()};
    Revision stops_after = std::max(mark_, found.has_base || is_script() ? releases.back().revision : 0);
    bool is_corrected = false;
    for (std::size_t i = 1; i < releases.size(); ++i) {
      const ReleaseInfo& newer = releases[i - 1];
      if (is_script() && is_written_by(caller_, newer)) {
        stops_after = std::max(stops_after, newer.revision);
        is_corrected = !writer_.is_partial;
      }
      if (!is_intervention(newer)) continue;
      // A script that has sent a whole content since can only repeat its own, as when an older job runs again.
      if (is_corrected && !(writer_.is_recent(newer.published_at) && is_written_by(caller_, releases[i]))) continue;
      if (found.replaced.size() >= kMaxReplacedContents && !(found.has_base && i + 1 == releases.size())) continue;
      TRY(const ReleasePtr old, load_content(releases[i]));
      TRY(const bool is_repeated, repeats(newer, old));
      if (!is_repeated) {
        found.replaced.push_back({old, intervention_error(newer), !view::is_rollback(newer)});
      } else if (is_lift(newer, releases[i])) {
        stops_after = std::max(stops_after, newer.revision);
        break;
      }
    }
    const Timestamp since = writer_.can_force ? Timestamp{} : writer_.now - kRecentPeriod;
    TRY(std::vector<ReplacedContent> stopped, find_stopped_contents(history_, caller_, current_, stops_after, since));
    std::ranges::move(stopped, std::back_inserter(found.replaced));
    return found;
  }

 private:
  bool is_script() const { return writer_.kind == ContentWriter::Kind::script; }

  // A restore publishes each config again, which is neither a run of a pipeline nor a change by hand.
  bool is_copy(const ReleaseInfo& release) const { return release.author == "restore" && release.revision > mark_; }

  // Returns true if nothing before the release counts.
  bool is_base(const ReleaseInfo& release) const {
    if (is_script()) {
      // The releases of another product do not say whether people made them.
      if (is_imported_author(release.author) && !(writer_.can_force && release.rolled_back_from)) return true;
      if (writer_.is_recent(release.published_at)) return false;
      return !writer_.can_force || release.revision <= mark_ ||
             (!release.rolled_back_from && is_access_key_actor(content_author(release)));
    }
    const bool is_user_draft = is_access_key_actor(release.author) && !is_access_key_actor(content_author(release));
    const bool is_from_files = !release.provenance_json.empty() && !is_user_draft;
    return release.revision <= mark_ ||
           (!view::is_rollback(release) && (writer_.kind == ContentWriter::Kind::person || is_from_files));
  }

  // A script that cannot force may repeat what an access key has rolled back, as in the product that it was made for.
  bool is_intervention(const ReleaseInfo& release) const {
    return !is_script() || !is_access_key_actor(content_author(release)) ||
           (writer_.can_force && release.rolled_back_from);
  }

  // Returns true if a release that repeats() has no other purpose. It takes force to make one.
  bool is_lift(const ReleaseInfo& newer, const ReleaseInfo& older) const {
    return is_script() && !writer_.can_force && newer.format == older.format && newer.is_secret == older.is_secret &&
           newer.declared_type == older.declared_type;
  }

  // The latest first. The last one is the base, if there is one.
  Result<std::vector<ReleaseInfo>> list_releases() const {
    std::vector<ReleaseInfo> releases;
    if (!is_copy(current_)) releases.push_back(current_);
    if (current_.revision != 0 && (releases.empty() || !is_base(current_))) {
      TRY(const auto page, history_.list_releases(current_.address, {.limit = kMaxReleasesSinceBase, .cursor = {}}));
      for (const ReleaseInfo& info : page.value.items) {
        if (info.revision < current_.revision && !is_copy(info) && (releases.empty() || !is_base(releases.back())))
          releases.push_back(info);
      }
    }
    if (releases.empty()) releases.push_back(current_);
    if (is_script() && !(is_base(releases.back()) && is_access_key_actor(content_author(releases.back())))) {
      // No script has had the config, so none can be repeating what people replaced long ago.
      const auto old = std::ranges::find_if(releases, [&](const ReleaseInfo& release) {
        return !writer_.is_recent(release.published_at) && !view::is_rollback(release);
      });
      if (old != releases.end()) releases.erase(old + 1, releases.end());
    }
    return releases;
  }

  // Returns null for a deletion.
  Result<ReleasePtr> load_content(const ReleaseInfo& release) const {
    if (release.deleted) return ReleasePtr();
    TRY(const auto found, history_.load_release(current_.address, release.number));
    return found.value;
  }

  // Returns true if a person has published the same content again. The answer for a rollback, or for the content of an
  // access key, would confirm a guess of a secret. The checksums in a list are those of the stored bytes, which can
  // differ between equal secrets.
  Result<bool> repeats(const ReleaseInfo& newer, const ReleasePtr& old) const {
    if (!old || newer.deleted || newer.rolled_back_from || is_access_key_actor(content_author(newer))) return false;
    if (newer.revision == current_.revision) return current_.sha256 == old->sha256;
    if (!newer.is_secret) return newer.sha256 == old->sha256;
    TRY(const ReleasePtr content, load_content(newer));
    return content->sha256 == old->sha256;
  }

  const HistorySource& history_;
  const identity::Caller& caller_;
  const ContentWriter& writer_;
  const Release& current_;
  const Revision mark_;
};

}  // namespace

bool ContentWriter::is_recent(Timestamp time) const {
  return time > now - kRecentPeriod;
}

bool is_access_key_actor(std::string_view name) {
  return name.starts_with("key:");
}

bool is_written_by(const identity::Caller& caller, const ReleaseInfo& release) {
  return !release.rolled_back_from && caller.matches_actor(content_author(release));
}

Result<Interventions> find_interventions(const HistorySource& history, const identity::Caller& caller,
                                         const ContentWriter& writer, const Release& current) {
  TRY(const Revision mark, history.local_queries().get_last_ci_sync_revision(current.address_text));
  return InterventionFinder(history, caller, writer, current, mark).find();
}

Result<std::vector<ReplacedContent>> find_stopped_contents(const HistorySource& history, const identity::Caller& caller,
                                                           const Release& current, Revision after, Timestamp since) {
  const state::Queries& queries = history.local_queries();
  TRY(const std::vector<Change> changes, queries.list_started_changes(current.address_text));
  std::vector<ReplacedContent> stopped;
  for (const Change& change : changes) {
    if (change.state_revision <= after || stopped.size() == kMaxReplacedContents) break;
    if (!has_ended(change.state) || change.first_release_id != 0 || !change.stop || change.stop->time < since) continue;
    const Stop& stop = *change.stop;
    TRY(const bool counts, is_stop_a_verdict(queries, caller, change));
    if (!counts) continue;
    const bool is_blamed = stop.config == current.address_text;
    if (const auto other = ConfigAddress::parse(stop.config); other && !is_blamed) {
      TRY(const ReleasePtr blamed, queries.get_edit_content(*other, change.number));
      if (blamed) continue;
    }
    auto content = history.load_edit_content(current.address, change.number);
    if (!content && content.error().code != Code::not_found) return fail(content.error());
    if (!content || !*content) continue;  // purged
    stopped.push_back({.content = (*content)->deleted ? nullptr : *std::move(content),
                       .description = stop_error(change),
                       .is_stopped = true,
                       .refused_key = is_blamed ? stop.key : ""});
  }
  return stopped;
}

Result<> check_not_rolled_back(const state::Queries& queries, const Release& release, Timestamp now) {
  TRY(const auto page, queries.list_releases(release.address, {.limit = kMaxReleasesSinceBase, .cursor = {}}));
  for (const ReleaseInfo& later : page.items) {
    if (later.number <= release.number || later.published_at <= now - kRecentPeriod) break;
    if (!later.rolled_back_from || *later.rolled_back_from > release.number || is_access_key_actor(later.author) ||
        is_imported_author(later.author))
      continue;
    if (*later.rolled_back_from == release.number) break;
    return fail(errors::AccessKeyUndoesRollback{
        .release = release.number, .key = release.address_text, .cause = intervention_error(later)});
  }
  return {};
}

Result<ReleasePtr> find_own_content(const HistorySource& history, const identity::Caller& caller,
                                    const ConfigAddress& address, ReleaseNumber release_number) {
  for (std::size_t i = 0; i < kMaxReplacedContents; ++i) {
    const auto found = history.load_release(address, release_number);
    if (!found && found.error().code == Code::not_found) break;
    if (!found) return fail(found.error());
    if (!found->value->rolled_back_from) return is_written_by(caller, *found->value) ? found->value : ReleasePtr();
    release_number = *found->value->rolled_back_from;
  }
  return ReleasePtr();
}

}  // namespace cc::service
