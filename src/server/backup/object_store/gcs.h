// Google Cloud Storage with a service account. (For HMAC keys use its S3 API: s3.h.) Internal to src/server/backup.
#pragma once

#include <memory>

#include "server/backup/object_store/gcs_token.h"
#include "server/backup/object_store/object_storage.h"

namespace cc::backup {

inline constexpr const char* kDefaultGcsEndpoint = "https://storage.googleapis.com";

// Large files are uploaded in chunks, and become visible with the last one. After a broken connection the upload
// resumes at the offset that the store reports. The store deletes unfinished uploads after a week. With an identity
// from the cloud, `account` is not used.
std::shared_ptr<Storage> make_gcs_storage(const StoreOptions& store, GcsServiceAccount account, Endpoint endpoint,
                                          const Clock& clock);

}  // namespace cc::backup
