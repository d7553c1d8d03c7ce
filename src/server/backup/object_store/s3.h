// An object store with the API of Amazon S3. Internal to src/server/backup.
#pragma once

#include <memory>
#include <string>

#include "server/backup/object_store/object_storage.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {

struct S3Options {
  std::string display_scheme = "s3";  // for messages
  Endpoint endpoint;
  bool use_virtual_host = false;  // the bucket is part of the host name instead of the path
  S3SigningKey signing_key;       // with an identity from the cloud, it has only the region
};
// Large files are uploaded in parts, and become visible when the last one is complete. The checksum that the store
// reports for each part is compared, and a part with a wrong one is sent again.
std::shared_ptr<Storage> make_s3_storage(const StoreOptions& store, S3Options options, const Clock& clock);

}  // namespace cc::backup
