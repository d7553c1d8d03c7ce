#include "server/service/transfer/export.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/errors.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/transfer/transfer_scope.h"

namespace cc::service {
namespace {

// Masks the secret contents that the caller has not asked for, or may not see.
Result<> mask_hidden_releases(ServiceContext& services, const RequestContext& ctx, bool reveals,
                              std::vector<view::PackedReleasePtr>& releases) {
  if (!can_list_secret_configs(*ctx.caller))
    std::erase_if(releases, [](const view::PackedReleasePtr& release) { return release->is_secret(); });
  for (view::PackedReleasePtr& release : releases) {
    if (!release->is_secret() && !release->is_unloadable()) continue;
    if (release->is_secret() && !reveals) {
      release = view::PackedRelease::pack(mask_secrets_unless_permitted(identity::Caller(), release->unpack()));
      continue;
    }
    TRY(const ReleasePtr exported, reveal_release(services, ctx, release->unpack(), Recipient::editor));
    if (is_content_masked(*exported)) release = view::PackedRelease::pack(exported);
  }
  return {};
}

// An import has the same limit, and holds everything in memory.
Result<> check_export_size(const SizeLimits& limits, const std::vector<view::PackedReleasePtr>& releases) {
  std::uint64_t total = 0;
  for (const view::PackedReleasePtr& release : releases)
    total += release->content_size();
  if (total <= limits.max_transfer_bytes) return {};
  return fail(
      errors::ExportTooLarge{.size = format_byte_size(total), .limit = format_byte_size(limits.max_transfer_bytes)},
      boost::json::serialize(boost::json::object{{"size_bytes", total}, {"limit_bytes", limits.max_transfer_bytes}}));
}

}  // namespace

ExportStream::ExportStream(std::any secret_accesses, std::vector<view::PackedReleasePtr> releases,
                           std::string address_prefix, const std::string& cluster_id)
    : secret_accesses_(std::move(secret_accesses)),
      releases_(std::move(releases)),
      prefix_(std::move(address_prefix)),
      manifest_{.origin = {.cluster_id = cluster_id, .scope = prefix_.substr(0, prefix_.size() - 1)}, .configs = {}} {}

std::uint64_t ExportStream::largest_config_bytes() const {
  std::uint64_t max = 0;
  for (const view::PackedReleasePtr& release : releases_)
    max = std::max(max, release->content_size());
  return max;
}

Result<> ExportStream::add(const Release& release) {
  const std::string name = release.address_text.substr(prefix_.size());
  TRYV(zip_.add(name, content_if_revealed(secret_accesses_, release)));
  manifest_.configs.emplace(name, ManifestEntry{.format = release.format,
                                                .secret = release.is_secret,
                                                .revision = release.revision,
                                                .md5 = is_content_masked(release) ? md5_hex(kSecretMask) : release.md5,
                                                .declared_type = release.declared_type,
                                                .encrypted_data_key = release.encrypted_data_key});
  return {};
}

Result<std::string> ExportStream::next_chunk(std::size_t min_bytes) {
  std::string bytes;
  while (next_index_ < releases_.size()) {
    TRYV(add(*std::exchange(releases_[next_index_], nullptr)->unpack()));
    ++next_index_;
    bytes += zip_.take_output();
    if (bytes.size() >= min_bytes) return bytes;
  }
  if (!releases_.empty()) TRYV(zip_.add(std::string(kExportManifestFileName), serialize_manifest(manifest_)));
  TRY(const std::string rest, zip_.finish());
  finished_ = true;
  return bytes + rest;
}

Task<Result<ExportStreamPtr>> export_configs(ServiceContext& services, const RequestContext& ctx,
                                             const std::string& environment, const std::string& application,
                                             bool reveals) {
  const std::string prefix = import_export_address_prefix(environment, application);
  CO_TRYV(validate_name(environment, "environment"));
  if (!application.empty()) CO_TRYV(validate_name(application, "application"));
  std::vector<view::PackedReleasePtr> releases = list_readable_configs(services.view, *ctx.caller, prefix);
  CO_TRYV(mask_hidden_releases(services, ctx, reveals, releases));
  if (releases.empty()) {
    CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_export, prefix, environment, application));
    CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
      return check_import_export_scope_exists(queries, environment, application);
    }));
  }
  CO_TRYV(check_export_size(services.limits, releases));
  co_return std::make_shared<ExportStream>(ctx.secret_accesses != nullptr ? *ctx.secret_accesses : std::any(),
                                           std::move(releases), prefix, services.cluster_id);
}

Task<Result<std::string>> read_export_chunk(ServiceContext& services, identity::QuotaOwner owner, ExportStream& stream,
                                            std::size_t min_bytes) {
  Result<std::string> chunk;
  co_await services.workers.run(WorkKind::scan, std::move(owner), [&] {
    try {
      chunk = stream.next_chunk(min_bytes);
    } catch (const std::bad_alloc&) {
      chunk = fail(errors::RequestOutOfMemory{});
    }
  });
  co_return chunk;
}

}  // namespace cc::service
