#include "server/backup/object_store/azure.h"

#include <map>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/azure_signature.h"
#include "server/backup/object_store/multipart.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {
namespace {

constexpr const char* kVersion = "2021-06-08";
constexpr std::uint64_t kMaxBlocks = 50'000;

bool has_md5_mismatch(const HttpResponse& response, std::string_view expected) {
  const std::string_view reported = response.header("content-md5");
  return response.is_success() && !reported.empty() && reported != expected;
}

class AzureStorage final : public ObjectStorage {
 public:
  AzureStorage(const StoreOptions& store, AzureAccount account, const Clock& clock)
      : ObjectStorage(fmt::format("azure://{}/", account.name), "x-ms-range", store, clock),
        account_(std::move(account)) {}

  Result<std::vector<FileInfo>> list_files() override {
    std::vector<FileInfo> files;
    std::string next;
    do {
      Query query{{"restype", "container"}, {"comp", "list"}, {"prefix", bucket_.key_prefix}, {"delimiter", "/"}};
      if (!next.empty()) query.emplace_back("marker", next);
      TRY(const HttpResponse response, send({.query = std::move(query)}));
      if (!response.is_success()) return http_response_error(response, errors::StoreListing{.location = location("")});
      pugi::xml_document document;
      const bool read = document.load_buffer(response.body.data(), response.body.size());
      const pugi::xml_node result = document.child("EnumerationResults");
      if (!read || !result) return fail(errors::StoreNotAzure{.url = account_.endpoint.url()});
      for (const pugi::xml_node blob : result.child("Blobs").children("Blob")) {
        const std::string_view name = strip_bucket_prefix(bucket_, blob.child_value("Name"));
        TRY(const std::uint64_t bytes,
            parse_uint(blob.child("Properties").child_value("Content-Length"), "Content-Length"));
        if (!name.empty()) files.push_back({.name = std::string(name), .size_bytes = bytes});
      }
      next = result.child_value("NextMarker");
    } while (!next.empty());
    return files;
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    return put_body(name, {.method = "PUT",
                           .key = object_key(name),
                           .headers = {{"x-ms-blob-type", "BlockBlob"}, {"content-type", "application/octet-stream"}},
                           .body = text});
  }

 private:
  Result<HttpRequest> make_authorized_request(const Operation& operation) override {
    AzureRequest request{.method = operation.method,
                         .path = fmt::format("{}/{}{}{}", account_.endpoint.path, percent_encode(bucket_.name),
                                             operation.key.empty() ? "" : "/", percent_encode(operation.key, true)),
                         .query = operation.query,
                         .headers = operation.headers,
                         .body_bytes = operation.body.size()};
    const std::tm now = fmt::gmtime(std::chrono::system_clock::to_time_t(clock_.wall_time()));
    request.headers.emplace_back("x-ms-date", fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", now));
    request.headers.emplace_back("x-ms-version", kVersion);
    std::string query = encode_canonical_query(operation.query);
    if (cloud_credentials_) {
      TRY(const TemporaryCredentials credentials, cloud_credentials_->get_credentials());
      request.headers.emplace_back("authorization", "Bearer " + credentials.token);
    } else if (account_.shared_key.empty()) {
      query += (query.empty() ? "" : "&") + account_.sas_token;
    } else {
      request.headers.emplace_back("authorization",
                                   build_azure_authorization_header(request, account_.name, account_.shared_key));
    }
    return HttpRequest{.method = operation.method,
                       .url = fmt::format("{}://{}{}{}{}", account_.endpoint.scheme, account_.endpoint.authority,
                                          request.path, query.empty() ? "" : "?", query),
                       .headers = std::move(request.headers),
                       .body = operation.body};
  }

  // Sends the body's MD5, which the store verifies and returns.
  Result<> put_body(const std::string& name, Operation operation) {
    const std::string checksum = to_base64(md5(operation.body));
    operation.headers.emplace_back("content-md5", checksum);
    TRY(const HttpResponse response, send(operation, [&](const HttpResponse& reply) {
          return has_md5_mismatch(reply, checksum) || (reply.status == 400 && reply.body.contains("Md5Mismatch"));
        }));
    if (!response.is_success()) return http_response_error(response, location(name));
    if (!has_md5_mismatch(response, checksum)) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.location = location(name)});
  }

  Result<> put_multipart(const std::string& name, const Path& from, std::uint64_t bytes,
                         const ProgressCallback& on_progress) override {
    std::string list;
    // Unique for this upload, so that concurrent uploads of the same name do not interfere.
    const std::string id = to_hex(random_bytes(8));
    std::uint64_t count = 0;
    TRYV(for_each_file_part(from, compute_part_size(bytes, kMaxBlocks),
                            [&](std::uint64_t offset, std::string_view part) -> Result<> {
                              const std::string block = to_base64(fmt::format("{}-{:08}", id, count++));
                              TRYV(put_body(name, {.method = "PUT",
                                                   .key = object_key(name),
                                                   .query = {{"comp", "block"}, {"blockid", block}},
                                                   .body = part}));
                              list += fmt::format("<Latest>{}</Latest>", block);
                              if (on_progress) on_progress(offset + part.size(), bytes);
                              return {};
                            }));
    const std::string body = fmt::format("<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>{}</BlockList>", list);
    TRYV(put_body(name, {.method = "PUT", .key = object_key(name), .query = {{"comp", "blocklist"}}, .body = body}));
    TRY(const HttpResponse head, send({.method = "HEAD", .key = object_key(name)}));
    if (!head.is_success()) return http_response_error(head, location(name));
    if (head.header("content-length") == std::to_string(bytes)) return {};
    TRYV(remove(name));
    return fail(errors::UploadChecksumStaysWrong{.location = location(name)});
  }

  const AzureAccount account_;
};

}  // namespace

std::string extract_azure_account_name(const Endpoint& endpoint) {
  return endpoint.path.empty() ? endpoint.authority.substr(0, endpoint.authority.find('.')) : endpoint.path.substr(1);
}

Result<AzureAccount> parse_azure_connection_string(std::string_view text, std::string_view endpoint_override) {
  std::map<std::string, std::string, std::less<>> fields;
  for (const std::string_view field : split(trim(text), ';')) {
    const std::size_t equals = field.find('=');
    if (equals != std::string_view::npos) fields.emplace(trim(field.substr(0, equals)), trim(field.substr(equals + 1)));
  }
  AzureAccount out{.name = fields["AccountName"], .sas_token = fields["SharedAccessSignature"]};
  if (out.sas_token.starts_with('?')) out.sas_token.erase(0, 1);
  if (const auto key = from_base64(fields["AccountKey"])) out.shared_key = *key;
  if (out.shared_key.empty() && out.sas_token.empty()) return fail(errors::AzureCredentialsInvalid{});
  std::string url(endpoint_override);
  if (url.empty()) url = fields["BlobEndpoint"];
  if (url.empty()) {
    const std::string &protocol = fields["DefaultEndpointsProtocol"], &suffix = fields["EndpointSuffix"];
    url = fmt::format("{}://{}.blob.{}", protocol.empty() ? "https" : protocol, out.name,
                      suffix.empty() ? "core.windows.net" : suffix);
  }
  TRY(out.endpoint, parse_endpoint(url));
  if (out.name.empty()) out.name = extract_azure_account_name(out.endpoint);  // for a shared access signature
  return out;
}

std::shared_ptr<Storage> make_azure_storage(const StoreOptions& store, AzureAccount account, const Clock& clock) {
  return std::make_shared<AzureStorage>(store, std::move(account), clock);
}

}  // namespace cc::backup
