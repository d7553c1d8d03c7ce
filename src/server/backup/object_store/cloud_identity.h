// Short-lived credentials that a cloud gives to a pod, a task or a virtual machine, in place of a stored key. Internal
// to src/server/backup.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/object_store/http_client.h"
#include "server/backup/storage.h"

namespace cc::backup {

// Describes where and how to fetch the credentials.
struct CloudIdentity {
  enum class Kind { aws_web_identity, aws_agent, aws_machine, azure, azure_machine, google } kind;
  std::string credentials_url;  // for aws_machine: the metadata service, without a path
  std::string token_file{};     // the pod's own token, if it needs one
  std::string token{};          // used if there is no such file
  std::vector<std::pair<std::string, std::string>> form_fields{};  // sent along with that token
  bool is_machine_role = false;
};
// Without credentials, reads the environment variables that each cloud sets in a pod or a task for its own tools. The
// role of the virtual machine is used only if the credentials are "machine_role": otherwise missing credentials would
// not fail at the start, and a pod could act as the machine that runs it. Returns nullopt if neither applies. Does not
// connect.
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
  Result<std::string> request_credentials();
  Result<std::string> request_aws_machine_credentials();
  Result<std::string> read_own_token() const;
  Result<std::string> fetch_body(const HttpRequest& request);
  std::unexpected<Error> no_credentials_error() const;

  const CloudIdentity identity_;
  HttpClient http_;
  const Clock& clock_;
  std::optional<TemporaryCredentials> cached_;
};

}  // namespace cc::backup
