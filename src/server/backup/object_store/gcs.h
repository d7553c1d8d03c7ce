// Google Cloud Storage with a service account. (For HMAC keys use its S3 API: s3.h.) Internal to src/server/backup.
#pragma once

#include <memory>
#include <optional>

#include "base/clock.h"
#include "server/backup/object_store/bucket.h"
#include "server/backup/object_store/gcs_token.h"
#include "server/backup/object_store/http_client.h"
#include "server/backup/object_store/pod_identity.h"
#include "server/backup/storage.h"

namespace cc::backup {

inline constexpr const char* kDefaultGcsEndpoint = "https://storage.googleapis.com";

struct GcsOptions {
  GcsServiceAccount account;
  Endpoint endpoint;
  BucketPath bucket;
  HttpClient::Options http_options;
  std::optional<PodIdentity> pod_identity{};  // in place of `account`
};
// Large files are uploaded in chunks, and become visible with the last one. After a broken connection the upload
// resumes at the offset that the store reports. The store deletes unfinished uploads after a week.
std::shared_ptr<Storage> make_gcs_storage(GcsOptions options, const Clock& clock);

}  // namespace cc::backup
