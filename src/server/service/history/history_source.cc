#include "server/service/history/history_source.h"

#include <optional>
#include <variant>

#include "base/text/text.h"
#include "model/migration.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/content_encryption.h"

namespace cc::service {

bool is_committed_as_of(Revision revision, Timestamp committed_at, const contract::PointInTime& as_of) {
  if (const auto* const limit = std::get_if<Revision>(&as_of)) return revision <= *limit;
  if (const auto* const limit = std::get_if<Timestamp>(&as_of)) return committed_at <= *limit;
  return true;
}

bool is_published_as_of(const ReleaseInfo& release, const contract::PointInTime& as_of) {
  return is_committed_as_of(release.revision, release.published_at, as_of);
}

Result<> check_tombstones_retained(const state::Queries& queries, const std::string& scope,
                                   const contract::PointInTime& as_of) {
  if (std::holds_alternative<std::monostate>(as_of)) return {};
  TRY(const state::PurgeWatermark purged, queries.get_purge_watermark());
  if (purged.revision == 0 || is_committed_as_of(purged.revision, purged.deleted_at, as_of)) return {};
  return fail(errors::DeletedConfigsNotKept{.scope = scope, .time = format_timestamp(purged.deleted_at)});
}

Result<ReleaseNumber> HistorySource::release_number_at(const ConfigAddress& address, const contract::PointInTime& as_of,
                                                       HistoryGapPolicy gap_policy) const {
  std::optional<ReleaseInfo> later;  // the oldest release after `as_of` so far
  // What happened between a backup and its restore is unknown.
  const auto check_restore = [&](const ReleaseInfo* candidate) -> Result<> {
    if (gap_policy == HistoryGapPolicy::ignore || !later || later->author != "restore") return {};
    if (candidate != nullptr && as_of == contract::PointInTime(candidate->revision)) return {};
    TRY(const auto backup, local_queries_.get_restored_backup(later->revision));
    if (!is_committed_as_of(backup.revision + 1, backup.created_at + std::chrono::seconds(1), as_of) &&
        backup.revision != 0)
      return {};
    return fail(errors::HistoryLostByRestore{.key = address.to_string(), .revision = later->revision});
  };
  for (PageRequest page{.limit = 4, .cursor = {}};; page.limit = PageRequest::kMaxLimit) {
    TRY(const auto found, list_releases(address, page));
    for (const ReleaseInfo& info : found.value.items) {
      if (is_published_as_of(info, as_of)) {
        TRYV(check_restore(&info));
        return info.deleted ? 0 : info.number;
      }
      later = info;
    }
    if (found.value.next_cursor.empty()) break;
    page.cursor = found.value.next_cursor;
  }
  TRYV(check_restore(nullptr));
  // The other product may have had the config for longer: Nacos deletes history after 30 days.
  if (gap_policy == HistoryGapPolicy::reject && later && is_imported_author(later->author) &&
      std::holds_alternative<Timestamp>(as_of))
    return fail(
        errors::ImportedHistoryBeginsLater{.key = address.to_string(), .time = format_timestamp(later->published_at)});
  if (!later || later->number != 1 || later->deleted) {
    TRY(const bool is_complete, local_queries_.has_full_history(address));
    if (!is_complete) return fail(errors::HistoryNotKept{.key = address.to_string()});
  }
  TRYV(check_tombstones_retained(local_queries_, address.to_string(), as_of));  // it may have existed once before
  return 0;
}

Result<QueryResult<Page<ReleaseInfo>>> HistorySource::list_releases(const ConfigAddress& address,
                                                                    const PageRequest& page) const {
  return archive_ != nullptr ? archive_->list_releases(local_queries_, address, page, deadline_)
                             : archive::make_local_result(local_queries_.list_releases(address, page));
}

Result<QueryResult<ReleasePtr>> HistorySource::load_release(const ConfigAddress& address,
                                                            ReleaseNumber release_number) const {
  TRY(auto found, archive_ != nullptr
                      ? archive_->get_release(local_queries_, address, release_number, deadline_)
                      : archive::make_local_result(local_queries_.get_release(address, release_number)));
  if (is_imported_author(found.value->author) &&
      !caller_.has_permission_in_entire_scope(Permission::read,
                                              {.environment = address.environment, .application = address.application}))
    return fail(errors::ImportedReleaseNeedsRole{.key = address.to_string()});
  TRY(found.value, decrypt(std::move(found.value)));
  return found;
}

Result<ReleasePtr> HistorySource::load_edit_content(const ConfigAddress& address, ChangeNumber change) const {
  TRY(ReleasePtr found, archive_ != nullptr ? archive_->get_edit_content(local_queries_, address, change, deadline_)
                                            : local_queries_.get_edit_content(address, change));
  if (!found) return fail(errors::EditContentNotFound{.number = change, .key = address.to_string()});
  return decrypt(std::move(found));
}

Result<std::vector<Change>> HistorySource::list_unpublished_changes(const ConfigAddress& address,
                                                                    ReleaseNumber first_release,
                                                                    ReleaseNumber last_release) const {
  TRY(auto found, archive_ != nullptr
                      ? archive_->list_started_changes(local_queries_, address, first_release, last_release, deadline_)
                      : local_queries_.list_started_changes(address.to_string()));
  std::erase_if(found, [](const Change& change) {
    return change.first_release_id != 0 || change.state == ChangeState::published;
  });
  return found;
}

Result<ReleasePtr> HistorySource::decrypt(ReleasePtr stored) const {
  TRY(ReleasePtr release, encryption::decrypt_release(keyring_, std::move(stored)));
  return concealer_.conceal(std::move(release));
}

Result<Draft> HistorySource::load_draft(const RequestContext& ctx, const ConfigAddress& address,
                                        bool is_config_secret) const {
  TRY(Draft draft, local_queries_.get_draft(address));
  TRY(draft, reveal_draft(keyring_, ctx, std::move(draft), is_config_secret));
  const bool is_author = ctx.caller->matches_actor(draft.author);
  return concealer_.conceal(std::move(draft), is_author);
}

Result<QueryResult<Page<AuditRecord>>> HistorySource::list_audit_records(const AuditFilter& filter,
                                                                         const PageRequest& page) const {
  return archive_ != nullptr ? archive_->list_audit_records(local_queries_, filter, page, deadline_)
                             : archive::make_local_result(local_queries_.list_audit_records(filter, page));
}

}  // namespace cc::service
