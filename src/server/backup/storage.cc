#include "server/backup/storage.h"

#include <array>
#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/backup/credentials.h"
#include "server/backup/errors.h"
#include "server/backup/local_storage.h"
#include "server/backup/object_store/azure.h"
#include "server/backup/object_store/gcs.h"
#include "server/backup/object_store/pod_identity.h"
#include "server/backup/object_store/s3.h"

namespace cc::backup {
namespace {

// Splits the text at spaces.
std::vector<std::string> split_whitespace(std::string_view text) {
  std::vector<std::string> out;
  std::string word;
  for (const char c : fmt::format("{} ", text)) {
    if (std::string_view(" \t\r\n").contains(c)) {
      if (!word.empty()) out.push_back(std::exchange(word, {}));
    } else {
      word.push_back(c);
    }
  }
  return out;
}

Result<S3SigningKey> parse_signing_key(const StorageOptions& options) {
  const std::vector<std::string> fields = split_whitespace(options.credentials);
  if (fields.size() != 2 && fields.size() != 3) return fail(errors::S3CredentialsInvalid{});
  return S3SigningKey{.access_key_id = fields[0],
                      .secret_access_key = fields[1],
                      .session_token = fields.size() == 3 ? fields[2] : std::string(),
                      .region = options.region};
}

Result<std::shared_ptr<Storage>> open_s3(const StorageOptions& options, S3Options store_options, const Clock& clock) {
  TRY(store_options.bucket, parse_bucket_path(options.path));
  store_options.pod_identity = find_pod_identity(options);
  store_options.signing_key.region = options.region;
  if (!store_options.pod_identity) {
    TRY(store_options.signing_key, parse_signing_key(options));
  }
  const bool has_endpoint = !options.endpoint.empty();
  TRY(store_options.endpoint,
      parse_endpoint(has_endpoint ? options.endpoint : fmt::format("https://s3.{}.amazonaws.com", options.region)));
  if (!store_options.endpoint.path.empty()) return fail(errors::S3EndpointHasPath{.endpoint = options.endpoint});
  store_options.use_virtual_host =
      options.addressing_style == "virtual" || (options.addressing_style == "automatic" && !has_endpoint);
  return make_s3_storage(std::move(store_options), clock);
}

Result<std::shared_ptr<Storage>> open_azure(const StorageOptions& options, HttpClient::Options http,
                                            const Clock& clock) {
  AzureOptions store_options{.http_options = std::move(http), .pod_identity = find_pod_identity(options)};
  TRY(store_options.container, parse_bucket_path(options.path));
  if (store_options.pod_identity) {
    if (options.endpoint.empty()) return fail(errors::AzureIdentityNeedsEndpoint{});
    TRY(store_options.account.endpoint, parse_endpoint(options.endpoint));
    store_options.account.name = extract_azure_account_name(store_options.account.endpoint);
  } else {
    TRY(store_options.account, parse_azure_connection_string(options.credentials, options.endpoint));
  }
  return make_azure_storage(std::move(store_options), clock);
}

Result<std::shared_ptr<Storage>> open_gcs(const StorageOptions& options, HttpClient::Options http, const Clock& clock) {
  const std::optional<PodIdentity> pod_identity = find_pod_identity(options);
  if (!pod_identity && !trim(options.credentials).starts_with('{')) {
    StorageOptions as_s3 = options;
    if (as_s3.endpoint.empty()) as_s3.endpoint = kDefaultGcsEndpoint;
    as_s3.region = "auto";
    return open_s3(as_s3, {.display_scheme = "gs", .http_options = std::move(http)}, clock);
  }
  GcsOptions store_options{.http_options = std::move(http), .pod_identity = pod_identity};
  TRY(store_options.bucket, parse_bucket_path(options.path));
  if (!pod_identity) {
    TRY(store_options.account, parse_service_account(options.credentials));
  }
  TRY(store_options.endpoint, parse_endpoint(options.endpoint.empty() ? kDefaultGcsEndpoint : options.endpoint));
  return make_gcs_storage(std::move(store_options), clock);
}

}  // namespace

Result<std::shared_ptr<Storage>> open_storage(const StorageOptions& options, const Clock& clock,
                                              const std::stop_token& stop) {
  StorageOptions normalized = options;
  TRY(normalized.credentials, normalize_credentials(options.type, options.credentials));
  const HttpClient::Options http{.ca_file = normalized.ca_file, .timeout = normalized.timeout, .stop = stop};
  if (normalized.type == "s3") return open_s3(normalized, {.http_options = http}, clock);
  if (normalized.type == "azure") return open_azure(normalized, http, clock);
  if (normalized.type == "gcs") return open_gcs(normalized, http, clock);
  if (normalized.type == "local") return make_local_storage(normalized.path, stop);
  return fail(errors::StorageTypeUnknown{.type = normalized.type});
}

}  // namespace cc::backup
