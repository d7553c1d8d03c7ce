#include "server/service/configs/history_source.h"

#include <memory>
#include <optional>
#include <variant>

#include "base/text/text.h"
#include "model/migration.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/content_encryption.h"

namespace cc::service {

bool was_made_at(Revision revision, Wall time, const contract::Moment& at) {
  if (const auto* const until = std::get_if<Revision>(&at)) return revision <= *until;
  if (const auto* const until = std::get_if<Wall>(&at)) return time <= *until;
  return true;
}

bool was_published_at(const ReleaseInfo& release, const contract::Moment& at) {
  return was_made_at(release.revision, release.time, at);
}

Result<> check_has_deleted_configs(const state::Queries& queries, const std::string& place,
                                   const contract::Moment& at) {
  if (std::holds_alternative<std::monostate>(at)) return {};
  TRY(const state::Forgotten forgotten, queries.forgotten());
  if (forgotten.revision == 0 || was_made_at(forgotten.revision, forgotten.time, at)) return {};
  return fail(errors::DeletedConfigsNotKept{.place = place, .time = format_time(forgotten.time)});
}

Result<Version> HistorySource::version_at(const ConfigKey& key, const contract::Moment& at, Restores restores) const {
  std::optional<ReleaseInfo> later;  // the oldest release after `at` so far
  // What happened between a backup and its restore is unknown.
  const auto check_restore = [&](const ReleaseInfo* then) -> Result<> {
    if (restores == Restores::ignore || !later || later->author != "restore") return {};
    if (then != nullptr && at == contract::Moment(then->revision)) return {};
    TRY(const auto backup, here_.restored_backup(later->revision));
    if (!was_made_at(backup.revision + 1, backup.time + std::chrono::seconds(1), at) && backup.revision != 0) return {};
    return fail(errors::HistoryLostByRestore{.key = key.to_string(), .revision = later->revision});
  };
  for (PageRequest page{.limit = 4, .cursor = {}};; page.limit = PageRequest::kMaxItems) {
    TRY(const auto found, history(key, page));
    for (const ReleaseInfo& info : found.value.items) {
      if (was_published_at(info, at)) {
        TRYV(check_restore(&info));
        return info.deleted ? 0 : info.version;
      }
      later = info;
    }
    if (found.value.next.empty()) break;
    page.cursor = found.value.next;
  }
  TRYV(check_restore(nullptr));
  // The other product may have had the config for longer: Nacos deletes history after 30 days.
  if (restores == Restores::refuse && later && is_imported_author(later->author) && std::holds_alternative<Wall>(at))
    return fail(errors::ImportedHistoryBeginsLater{.key = key.to_string(), .time = format_time(later->time)});
  if (!later || later->version != 1 || later->deleted) {
    TRY(const bool is_complete, here_.has_first_release(key));
    if (!is_complete) return fail(errors::HistoryNotKept{.key = key.to_string()});
  }
  TRYV(check_has_deleted_configs(here_, key.to_string(), at));  // it may have existed once before
  return 0;
}

Result<Answer<Page<ReleaseInfo>>> HistorySource::history(const ConfigKey& key, const PageRequest& page) const {
  return archive_ != nullptr ? archive_->history(here_, key, page, until_)
                             : archive::from_here(here_.history(key, page));
}

Result<Answer<ReleasePtr>> HistorySource::release(const ConfigKey& key, Version version) const {
  TRY(auto found, archive_ != nullptr ? archive_->release(here_, key, version, until_)
                                      : archive::from_here(here_.release(key, version)));
  if (is_imported_author(found.value->author) &&
      !caller_.may_throughout(Permission::read, {.environment = key.environment, .application = key.application}))
    return fail(errors::ImportedReleaseNeedsRole{.key = key.to_string()});
  TRY(found.value, decrypted(std::move(found.value)));
  return found;
}

Result<ReleasePtr> HistorySource::gray_content(const ConfigKey& key, Revision revision) const {
  TRY(ReleasePtr found,
      archive_ != nullptr ? archive_->gray_content(here_, key, revision, until_) : here_.gray_content(key, revision));
  if (!found) return fail(errors::GrayContentNotFound{.key = key.to_string(), .revision = revision});
  return decrypted(std::move(found));
}

Result<std::vector<GrayContentInfo>> HistorySource::gray_contents(const ConfigKey& key, Version first,
                                                                  Version last) const {
  return archive_ != nullptr ? archive_->gray_contents(here_, key, first, last, until_) : here_.gray_contents(key);
}

Result<ReleasePtr> HistorySource::decrypted(ReleasePtr stored) const {
  TRY(ReleasePtr release, sealing::open_release(keyring_, std::move(stored)));
  if (!release || release->secret) return release;
  const auto newest = here_.history(release->key, {.limit = 1, .cursor = {}});
  if (!newest && newest.error().code != Code::not_found) return fail(newest.error());
  if (!newest || newest->items.empty() || !newest->items.front().secret) return release;
  auto secret = std::make_shared<Release>(*release);
  secret->secret = true;
  return secret;
}

Result<Draft> HistorySource::draft(const Call& call, const ConfigKey& key, bool is_config_secret) const {
  TRY(Draft draft, here_.draft(key));
  return open_draft(keyring_, call, std::move(draft), is_config_secret);
}

Result<Answer<Page<AuditRecord>>> HistorySource::audit(const AuditFilter& filter, const PageRequest& page) const {
  return archive_ != nullptr ? archive_->audit(here_, filter, page, until_)
                             : archive::from_here(here_.audit(filter, page));
}

}  // namespace cc::service
