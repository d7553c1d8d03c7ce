// Azure Blob Storage. Internal to src/server/backup.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "server/backup/object_store/object_storage.h"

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

// Large files are uploaded in blocks, which become visible when their list is committed. The store deletes uncommitted
// blocks after a week. With an identity from the cloud, `account` has no key or SAS token.
std::shared_ptr<Storage> make_azure_storage(const StoreOptions& store, AzureAccount account, const Clock& clock);

}  // namespace cc::backup
