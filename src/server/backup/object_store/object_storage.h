// What all object stores have in common. Internal to src/server/backup.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/backup/object_store/bucket.h"
#include "server/backup/object_store/cloud_identity.h"
#include "server/backup/object_store/http_client.h"
#include "server/backup/storage.h"

namespace cc::backup {

struct StoreOptions {
  BucketPath bucket;  // for Azure: the container
  HttpClient::Options http;
  std::optional<CloudIdentity> cloud_identity;  // in place of a stored key
};

class ObjectStorage : public Storage {
 public:
  std::string location(const std::string& name) const override;
  Result<std::string> read_range(const std::string& name, std::uint64_t offset, std::size_t max_bytes) override;
  // Uploads the file in one request unless it is larger than one part.
  Result<> put_file(const std::string& name, const Path& source_file, const ProgressCallback& on_progress) override;
  Result<> remove(const std::string& name) override;
  Result<> remove_stale_uploads() override { return {}; }  // most stores delete unfinished uploads themselves

 protected:
  using Query = std::vector<std::pair<std::string, std::string>>;
  struct Operation {
    std::string method = "GET";
    std::string key = {};  // of an object; empty for the bucket itself
    Query query = {};
    Headers headers = {};
    std::string_view body = {};
  };

  // `location_prefix` precedes the bucket in messages. `range_header` requests a part of an object.
  ObjectStorage(std::string location_prefix, std::string range_header, const StoreOptions& options, const Clock& clock);

  virtual Result<HttpRequest> make_authorized_request(const Operation& operation) = 0;
  virtual Result<> put_multipart(const std::string& name, const Path& from, std::uint64_t bytes,
                                 const ProgressCallback& on_progress) = 0;
  // Called after a response with status 401. Returns true if the request should be repeated, with a new token.
  virtual bool discard_token() { return false; }
  virtual std::unexpected<Error> response_error(const HttpResponse& response, const MessageArg& subject) const {
    return http_response_error(response, subject);
  }

  std::string object_key(const std::string& name) const { return bucket_.key_prefix + name; }
  Result<HttpResponse> send(const Operation& operation, const HttpClient::RetryPredicate& should_retry = {});

  const std::string location_prefix_, range_header_;
  const BucketPath bucket_;
  HttpClient http_;
  const Clock& clock_;
  std::optional<CloudCredentialsProvider> cloud_credentials_;
};

}  // namespace cc::backup
