// Azure Blob Storage. Internal to src/server/backup.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/object_store/bucket.h"
#include "server/backup/object_store/http_client.h"
#include "server/backup/object_store/pod_identity.h"
#include "server/backup/storage.h"

namespace cc::backup {

struct AzureAccount {
  std::string name;
  Endpoint endpoint;       // https://ACCOUNT.blob.core.windows.net by default
  std::string shared_key;  // 64 bytes; empty if `sas_token` is set
  std::string sas_token;   // "sv=…&sig=…", added to the query of each request
};
// Accepts "https://ACCOUNT.blob.core.windows.net" and "http://host/ACCOUNT".
std::string extract_azure_account_name(const Endpoint& endpoint);
// Parses the connection string from Azure's portal: "AccountName=…;AccountKey=…;EndpointSuffix=…" or
// "BlobEndpoint=…;SharedAccessSignature=…". `endpoint_override`: replaces the endpoint in it unless empty.
Result<AzureAccount> parse_azure_connection_string(std::string_view text, std::string_view endpoint_override);

struct AzureOptions {
  AzureAccount account;
  BucketPath container;
  HttpClient::Options http_options;
  std::optional<PodIdentity> pod_identity{};  // if set, `account` has no key or SAS token
};
// Large files are uploaded in blocks, which become visible when their list is committed. The store deletes uncommitted
// blocks after a week.
std::shared_ptr<Storage> make_azure_storage(AzureOptions options, const Clock& clock);

}  // namespace cc::backup
