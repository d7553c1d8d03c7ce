// An object store with the API of Amazon S3. Internal to src/server/backup.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "server/backup/object_store/bucket.h"
#include "server/backup/object_store/http_client.h"
#include "server/backup/object_store/pod_identity.h"
#include "server/backup/object_store/s3_signature.h"
#include "server/backup/storage.h"

namespace cc::backup {

struct S3Options {
  std::string display_scheme = "s3";  // for messages
  Endpoint endpoint;
  BucketPath bucket;
  bool use_virtual_host = false;  // the bucket is part of the host name instead of the path
  S3SigningKey signing_key;
  HttpClient::Options http_options;
  std::optional<PodIdentity> pod_identity{};  // then `signing_key` has only the region
};
// Large files are uploaded in parts, and become visible when the last one is complete. The checksum that the store
// reports for each part is compared, and a part with a wrong one is sent again.
std::shared_ptr<Storage> make_s3_storage(S3Options options, const Clock& clock);

}  // namespace cc::backup
