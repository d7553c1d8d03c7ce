#include "server/service/transfer/import_bundle.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/text/decode_text.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "documents/import/third_party_export.h"
#include "model/pipeline_commit.h"
#include "server/service/configs/errors.h"
#include "server/service/run_on_worker.h"
#include "server/service/transfer/transfer_scope.h"

namespace cc::service {
namespace {

Result<std::vector<ZipEntry>> unpack(const SizeLimits& limits, std::string_view zip) {
  auto entries = read_zip(zip, limits.max_transfer_bytes);
  if (entries) return entries;
  Error error = std::move(entries).error();
  // The message may contain a file name. If that cannot be printed, the values are dropped with it.
  if (std::string sanitized = escape_unprintable(error.message); sanitized != error.message)
    error = {error.code, std::move(sanitized), std::move(error.details_json)};
  if (error.code == Code::exhausted) {
    error = std::move(error).with_advice(errors::ImportLimitAdvice{});
    error.details_json = boost::json::serialize(boost::json::object{{"limit_bytes", limits.max_transfer_bytes}});
  }
  return fail(std::move(error));
}

// Returns an empty record if the manifest lacks the member.
template <class Record>
Result<Record> read_manifest_member(const std::vector<ZipEntry>& entries, std::string_view name) {
  const auto file = std::ranges::find(entries, kExportManifestFileName, &ZipEntry::name);
  const boost::json::object manifest = parse_json_object_or_empty(file == entries.end() ? "{}" : file->content);
  const boost::json::value* const member = manifest.if_contains(name);
  if (member == nullptr) return Record{};
  return contract::from_json<Record>(*member, contract::DecodeMode::lenient, name);
}

Result<contract::CommitHistory> read_zipped_history(const std::vector<ZipEntry>& entries) {
  constexpr std::size_t kMaxParents = 16, kMaxAuthors = 20;
  TRY(auto history, read_manifest_member<contract::CommitHistory>(entries, contract::kCommitHistoryMember));
  const auto truncate = [](auto& list, std::size_t size) { list.resize(std::min(list.size(), size)); };
  const auto abbreviate = [](std::string& hash) {
    hash = sanitize_provenance({.commit = abbreviate_commit(hash)}).commit;
  };
  truncate(history.commits, kMaxKnownCommits);
  for (contract::GitCommit& commit : history.commits) {
    truncate(commit.parents, kMaxParents);
    truncate(commit.authors, kMaxAuthors);
    abbreviate(commit.hash);
    std::ranges::for_each(commit.parents, abbreviate);
  }
  return history;
}

void add_files(std::vector<ZipEntry> entries, const std::string& prefix, ImportBundle& bundle) {
  std::set<ConfigAddress> seen;
  for (ZipEntry& entry : entries) {
    if (entry.name.ends_with('/')) continue;  // a directory
    auto address = ConfigAddress::parse(prefix + entry.name);
    if (!address) {
      const bool lacks_cluster = std::ranges::count(prefix + entry.name, '/') == 2;
      bundle.invalid_files.emplace_back(entry.name,
                                        lacks_cluster ? Error(errors::ImportFileWithoutCluster{}) : address.error());
      continue;
    }
    if (!seen.insert(*address).second) {
      bundle.invalid_files.emplace_back(entry.name, Error(errors::ImportFileTwice{}));
      continue;
    }
    Result<std::string> text = decode_text(std::move(entry.content));
    if (!text) {
      bundle.invalid_files.emplace_back(entry.name, text.error());
      continue;
    }
    bundle.files.push_back({.name = std::move(entry.name),
                            .edit = {.address = *std::move(address), .source = NewContent{*std::move(text)}}});
  }
}

}  // namespace

Task<Result<ImportBundle>> unpack_bundle(ServiceContext& services, RequestContext& ctx,
                                         const contract::ImportParams& params) {
  const ImportTarget target{.environment = params.environment,
                            .application = params.application,
                            .cluster = {},
                            .shared_application = services.user_directory->auth_policy().shared_application,
                            .load_mappings = [mappings = services.mappings] { return *mappings; }};
  co_return co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline&) -> Result<ImportBundle> {
    TRY(auto entries, unpack(services.limits, params.zip));
    for (const ZipEntry& entry : entries) {
      ctx.request_fingerprint += keyed_hash64(services.jwt_secret + entry.name, entry.content);
      if (!services.previous_jwt_secret.empty())
        ctx.previous_request_fingerprint += keyed_hash64(services.previous_jwt_secret + entry.name, entry.content);
    }
    ImportBundle bundle;
    TRY(bundle.history, read_zipped_history(entries));
    if (ctx.dry_run) {
      TRY(bundle.access, read_manifest_member<contract::PlannedAccess>(entries, contract::kPlannedAccessMember));
    }
    TRY(bundle.manifest, extract_manifest(entries));
    bundle.ignored_files = remove_os_metadata_files(entries, bundle.manifest);
    TRYV(convert_third_party_export(entries, bundle.manifest, target));
    add_files(std::move(entries), import_export_address_prefix(params.environment, params.application), bundle);
    return bundle;
  });
}

}  // namespace cc::service
