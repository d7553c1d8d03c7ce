// Short-lived credentials that a cloud gives to a pod, in place of a stored key. Internal to src/server/backup.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/object_store/http_client.h"
#include "server/backup/storage.h"

namespace cc::backup {

// Describes where and how to fetch the credentials.
struct CloudIdentity {
  enum class Kind { aws_web_identity, aws_agent, azure, google } kind;
  std::string credentials_url;
  std::string token_file{};                                        // the pod's own token; empty for google
  std::vector<std::pair<std::string, std::string>> form_fields{};  // sent along with that token
};
// Reads the environment variables that each cloud sets in a pod for its own tools. Returns nullopt if they are not set.
std::optional<CloudIdentity> find_cloud_identity(const StorageOptions& options);

struct TemporaryCredentials {
  std::string access_key_id, secret_access_key;  // only for S3
  std::string token;
  Timestamp expires_at{};
};

// Not thread-safe.
class CloudCredentialsProvider {
 public:
  CloudCredentialsProvider(CloudIdentity identity, HttpClient::Options http_options, const Clock& clock);

  // Refreshes the credentials if they expire within minutes. A refresh rereads the pod's token, which the kubelet
  // rotates.
  Result<TemporaryCredentials> get_credentials();

 private:
  Result<TemporaryCredentials> fetch();

  const CloudIdentity identity_;
  HttpClient http_;
  const Clock& clock_;
  std::optional<TemporaryCredentials> cached_;
};

}  // namespace cc::backup
