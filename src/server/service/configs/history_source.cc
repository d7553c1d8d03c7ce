#include "server/service/configs/history_source.h"

namespace cc::service {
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
