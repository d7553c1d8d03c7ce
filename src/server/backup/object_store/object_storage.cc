#include "server/backup/object_store/object_storage.h"

#include <fmt/format.h>

#include "server/backup/errors.h"
#include "server/backup/object_store/multipart.h"

namespace cc::backup {

ObjectStorage::ObjectStorage(std::string location_prefix, std::string range_header, const StoreOptions& options,
                             const Clock& clock)
    : location_prefix_(std::move(location_prefix)),
      range_header_(std::move(range_header)),
      bucket_(options.bucket),
      http_(options.http),
      clock_(clock) {
  if (options.cloud_identity) cloud_credentials_.emplace(*options.cloud_identity, options.http, clock);
}

std::string ObjectStorage::location(const std::string& name) const {
  return fmt::format("{}{}/{}", location_prefix_, bucket_.name, object_key(name));
}

Result<std::string> ObjectStorage::read_range(const std::string& name, std::uint64_t offset, std::size_t max_bytes) {
  const auto make_request = [&](std::string range) {
    return make_authorized_request({.key = object_key(name), .headers = {{range_header_, std::move(range)}}});
  };
  TRY(HttpResponse response, http_.get_range(make_request, offset, max_bytes));
  if (response.status == 401 && discard_token()) {
    TRY(response, http_.get_range(make_request, offset, max_bytes));
  }
  if (response.status == 416) return std::string();
  if (!response.is_success()) return response_error(response, location(name));
  return std::move(response.body);
}

Result<> ObjectStorage::put_file(const std::string& name, const Path& source_file,
                                 const ProgressCallback& on_progress) {
  std::error_code error;
  const std::uint64_t bytes = std::filesystem::file_size(source_file, error);
  if (error) return fail(errors::BackupFileNotRead{.file = source_file.string(), .cause = error.message()});
  if (bytes > kMinPartBytes) return put_multipart(name, source_file, bytes, on_progress);
  TRY(const std::string content, read_file(source_file));
  TRYV(put_text(name, content));
  if (on_progress) on_progress(bytes, bytes);
  return {};
}

Result<> ObjectStorage::remove(const std::string& name) {
  TRY(const HttpResponse response, send({.method = "DELETE", .key = object_key(name)}));
  if (!response.is_success() && response.status != 404)
    return response_error(response, errors::StoreRemoval{.location = location(name)});
  return {};
}

Result<HttpResponse> ObjectStorage::send(const Operation& operation, const HttpClient::RetryPredicate& should_retry) {
  const auto make_request = [&] { return make_authorized_request(operation); };
  TRY(HttpResponse response, http_.send(make_request, should_retry));
  if (response.status == 401 && discard_token()) return http_.send(make_request, should_retry);
  return response;
}

}  // namespace cc::backup
