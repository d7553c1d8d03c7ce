#include "server/service/configs/history_source.h"

#include <optional>

#include "server/service/configs/errors.h"

namespace cc::service {

bool was_published_at(const ReleaseInfo& release, const contract::Moment& at) {
  if (const auto* const until = std::get_if<Revision>(&at)) return release.revision <= *until;
  if (const auto* const until = std::get_if<Wall>(&at)) return release.time <= *until;
  return true;
}

Result<Version> HistorySource::version_at(const ConfigKey& key, const contract::Moment& at, Restores restores) const {
  std::optional<ReleaseInfo> later;  // the oldest release after `at` so far
  // Between a release and a restore, only the revision of that release is certain.
  const auto check_restore = [&](const ReleaseInfo* then) -> Result<> {
    if (restores == Restores::ignore || !later || later->author != "restore") return {};
    if (then != nullptr && at == contract::Moment(then->revision)) return {};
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
  if (later && later->version == 1 && !later->deleted) return 0;
  TRY(const bool is_complete, here_.has_first_release(key));
  if (is_complete) return 0;
  return fail(errors::HistoryNotKept{.key = key.to_string()});
}

Result<Answer<Page<ReleaseInfo>>> HistorySource::history(const ConfigKey& key, const PageRequest& page) const {
  return archive_ != nullptr ? archive_->history(here_, key, page, until_)
                             : archive::from_here(here_.history(key, page));
}

Result<Answer<ReleasePtr>> HistorySource::release(const ConfigKey& key, Version version) const {
  TRY(auto found, archive_ != nullptr ? archive_->release(here_, key, version, until_)
                                      : archive::from_here(here_.release(key, version)));
  TRY(found.value, sealing::open_release(keyring_, std::move(found.value)));
  return found;
}

Result<Draft> HistorySource::draft(const ConfigKey& key) const {
  TRY(Draft draft, here_.draft(key));
  return sealing::open_draft(keyring_, std::move(draft));
}

Result<Answer<Page<AuditRecord>>> HistorySource::audit(const AuditFilter& filter, const PageRequest& page) const {
  return archive_ != nullptr ? archive_->audit(here_, filter, page, until_)
                             : archive::from_here(here_.audit(filter, page));
}

}  // namespace cc::service
