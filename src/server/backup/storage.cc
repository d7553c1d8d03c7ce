#include "server/backup/storage.h"

#include <boost/algorithm/string.hpp>

#include "base/text/text.h"
#include "server/backup/credentials.h"
#include "server/backup/errors.h"
#include "server/backup/local_storage.h"
#include "server/backup/object_store/aws_endpoint.h"
#include "server/backup/object_store/azure.h"
#include "server/backup/object_store/cloud_identity.h"
#include "server/backup/object_store/gcs.h"
#include "server/backup/object_store/s3.h"

namespace cc::backup {
namespace {

Result<S3SigningKey> parse_signing_key(const StorageOptions& options) {
  std::vector<std::string> fields;
  boost::split(fields, options.credentials, boost::is_any_of(" \t\r\n"));
  std::erase(fields, "");
  if (fields.size() != 2 && fields.size() != 3) return fail(errors::S3CredentialsInvalid{});
  return S3SigningKey{.access_key_id = fields[0],
                      .secret_access_key = fields[1],
                      .session_token = fields.size() == 3 ? fields[2] : std::string(),
                      .region = options.region};
}

Result<std::shared_ptr<Storage>> open_s3(const StorageOptions& options, const StoreOptions& store, S3Options s3,
                                         const Clock& clock) {
  s3.signing_key.region = options.region;
  if (!store.cloud_identity) {
    TRY(s3.signing_key, parse_signing_key(options));
  }
  const bool has_endpoint = !options.endpoint.empty();
  TRY(s3.endpoint, parse_endpoint(has_endpoint ? options.endpoint : aws_service_url("s3", options.region)));
  if (!s3.endpoint.path.empty()) return fail(errors::S3EndpointHasPath{.endpoint = options.endpoint});
  s3.use_virtual_host =
      options.addressing_style == "virtual" ||
      (options.addressing_style == "automatic" && !has_endpoint && is_virtual_hostable(store.bucket.name));
  return make_s3_storage(store, std::move(s3), clock);
}

Result<std::shared_ptr<Storage>> open_azure(const StorageOptions& options, const StoreOptions& store,
                                            const Clock& clock) {
  AzureAccount account;
  if (store.cloud_identity) {
    if (options.endpoint.empty()) return fail(errors::AzureIdentityNeedsEndpoint{});
    TRY(account.endpoint, parse_endpoint(options.endpoint));
    account.name = extract_azure_account_name(account.endpoint);
  } else {
    TRY(account, parse_azure_connection_string(options.credentials, options.endpoint));
  }
  return make_azure_storage(store, std::move(account), clock);
}

Result<std::shared_ptr<Storage>> open_gcs(StorageOptions options, const StoreOptions& store, const Clock& clock) {
  if (options.endpoint.empty()) options.endpoint = kDefaultGcsEndpoint;
  if (!store.cloud_identity && !trim(options.credentials).starts_with('{')) {
    options.region = "auto";
    return open_s3(options, store, {.display_scheme = "gs"}, clock);
  }
  GcsServiceAccount account;
  if (!store.cloud_identity) {
    TRY(account, parse_service_account(options.credentials));
  }
  TRY(Endpoint endpoint, parse_endpoint(options.endpoint));
  return make_gcs_storage(store, std::move(account), std::move(endpoint), clock);
}

}  // namespace

Result<std::shared_ptr<Storage>> open_storage(const StorageOptions& options, const Clock& clock,
                                              const std::stop_token& stop) {
  StorageOptions normalized = options;
  TRY(normalized.credentials, normalize_credentials(options.type, options.credentials));
  if (options.type == "local") return make_local_storage(options.path, stop);
  if (options.type != "s3" && options.type != "azure" && options.type != "gcs")
    return fail(errors::StorageTypeUnknown{.type = options.type});
  TRY(BucketPath bucket, parse_bucket_path(options.path));
  const StoreOptions store{.bucket = std::move(bucket),
                           .http = {.ca_file = options.ca_file,
                                    .timeout = options.timeout,
                                    .max_attempts = options.max_attempts,
                                    .stop = stop},
                           .cloud_identity = find_cloud_identity(normalized)};
  if (options.type == "s3") return open_s3(normalized, store, {}, clock);
  if (options.type == "azure") return open_azure(normalized, store, clock);
  return open_gcs(normalized, store, clock);
}

}  // namespace cc::backup
