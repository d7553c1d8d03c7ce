#include "server/service/transfer/migration.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "model/migration.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/errors.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxImportSource = 256;
constexpr std::size_t kMaxImportMarks = 1000, kMaxMarkName = 1024, kMaxMarkValue = 128;

// An old comment cannot be corrected, so it is no reason to reject an import.
std::string imported_comment(const SizeLimits& limits, const std::string& comment) {
  return validate_text_field(limits, comment, "comment") ? comment
                                                         : escape_unprintable(comment, limits.max_comment_bytes / 5);
}

void encode_origin(const SizeLimits& limits, std::string_view source, const ThirdPartyRelease& release,
                   log::PublishConfigs::Item::Origin& out) {
  out.set_author(make_imported_author(source, release.author));
  out.set_time_ms(release.time.time_since_epoch().count());
  out.set_comment(imported_comment(limits, release.comment));
  out.set_is_rollback(release.is_rollback);
}

// A rollback publishes it without further checks, and the data key becomes a header.
bool can_enter_history(const SizeLimits& limits, const ThirdPartyRelease& release) {
  return release.time > Timestamp{} && release.content.size() <= limits.max_content_bytes &&
         validate_syntax(ConfigFormat::text, release.content) && !encryption::has_encrypted_values(release.content) &&
         validate_nacos_metadata("", release.encrypted_data_key);
}

// Times alone do not show which releases are here already: the old server's clock can be ahead, and Nacos forgets when
// an old content was published.
std::span<const ThirdPartyRelease> releases_after(const std::string& sha256,
                                                  std::span<const ThirdPartyRelease> releases) {
  const auto same =
      std::ranges::find(releases, sha256, [](const ThirdPartyRelease& release) { return sha256_hex(release.content); });
  return same == releases.end() ? releases : std::span(same + 1, releases.end());
}

}  // namespace

Result<> validate_migration(const contract::ImportParams& params, const ExportManifest& manifest) {
  std::size_t earlier = 0;
  bool needs_source = params.skip_conflicts || !params.source.empty();
  for (const auto& [name, config] : manifest.configs) {
    earlier += config.earlier_releases.size();
    needs_source = needs_source || !config.earlier_releases.empty() || config.release != ThirdPartyRelease{};
  }
  if (!needs_source) return {};
  if (!params.migration || migration_source_product(params.source).empty() ||
      escape_unprintable(params.source, kMaxImportSource) != params.source)
    return fail(errors::ImportSourceInvalid{});
  if (earlier > kMaxReleasesPerImport)
    return fail(errors::ImportHistoryTooLong{.count = earlier, .limit = kMaxReleasesPerImport});
  return {};
}

Result<std::uint64_t> add_imported_history(const SizeLimits& limits, const encryption::Keyring* keyring,
                                           const identity::Caller& caller, const HistoryImport& history,
                                           const Deadline& deadline, log::PublishConfigs::Item& publish_item) {
  const auto& [source, address, manifest_entry, published, is_secret, known_until] = history;
  if (manifest_entry.earlier_releases.empty() && manifest_entry.release == ThirdPartyRelease{}) return 0;
  const bool is_trusted =
      caller.has_permission(Permission::manage_applications, address.environment, address.application);
  if (is_trusted && (!manifest_entry.release.author.empty() || manifest_entry.release.time != Timestamp{})) {
    encode_origin(limits, source, manifest_entry.release, *publish_item.mutable_origin());
  } else {
    publish_item.mutable_origin()->set_comment(imported_comment(limits, manifest_entry.release.comment));
  }
  // The history would show the values that were encrypted here.
  const bool would_reveal = published != nullptr && published->revealed_copy;
  std::uint64_t missing = 0;
  std::span<const ThirdPartyRelease> earlier = manifest_entry.earlier_releases;
  // The count would confirm a guess of a hidden content.
  if (published != nullptr && !would_reveal && (!is_secret || can_reveal_secret(caller, address)))
    earlier = releases_after(published->sha256, earlier);
  for (const ThirdPartyRelease& release : earlier) {
    if (deadline.is_expired()) return fail(errors::ImportCheckTimeout{});
    if (published != nullptr && release.time <= known_until) continue;
    ++missing;
    if (!is_trusted || would_reveal || !can_enter_history(limits, release)) continue;
    log::PublishConfigs::Item& item = *publish_item.add_history();
    encode_origin(limits, source, release, *item.mutable_origin());
    if (release.is_deletion) {
      item.mutable_origin()->set_is_deletion(true);
      continue;
    }
    item.set_format(std::string(to_string(
        validate_syntax(manifest_entry.format, release.content) ? manifest_entry.format : ConfigFormat::text)));
    item.set_encrypted_data_key(release.encrypted_data_key);
    set_command_content(keyring, address, is_secret, release.content,
                        {.md5 = md5_hex(release.content), .sha256 = sha256_hex(release.content)}, item);
  }
  return missing;
}

Task<Result<Page<MigratedConfig>>> list_migrated_configs(ServiceContext& services, const RequestContext& ctx,
                                                         contract::ListMigratedConfigsRequest request) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read_draft, AuditAction::config_list, request.environment));
  CO_TRYV(validate_name(request.environment, "environment"));
  const state::VisibilityFilter visible = make_visibility_filter(ctx, Permission::read_draft);
  co_return co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
    return queries.list_migrated_configs(request.environment + '/', request.page, visible);
  });
}

Task<Result<Page<ImportCheckpoint>>> list_import_marks(ServiceContext& services, const RequestContext& ctx,
                                                       contract::ListImportMarksRequest request) {
  CO_TRYV(authorize(services, ctx, Permission::manage_users, AuditAction::import_mark, ""));
  co_return co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_import_marks, request.prefix,
                                 request.page);
}

Task<Result<CommitResult>> put_import_marks(ServiceContext& services, const RequestContext& ctx,
                                            contract::PutImportMarksRequest request) {
  CO_TRYV(authorize(services, ctx, Permission::manage_users, AuditAction::import_mark, ""));
  if (request.marks.size() > kMaxImportMarks) co_return fail(errors::ImportMarksInvalid{});
  log::Command command;
  log::PutImportMarks& payload = *command.mutable_put_import_marks();
  for (ImportCheckpoint& mark : request.marks) {
    if (mark.name.empty() || mark.name.size() > kMaxMarkName || mark.value.size() > kMaxMarkValue)
      co_return fail(errors::ImportMarksInvalid{});
    CO_TRYV(validate_text_field(services.limits, mark.name + mark.value, "name"));
    log::PutImportMarks::Mark& added = *payload.add_marks();
    added.set_name(std::move(mark.name));
    added.set_value(std::move(mark.value));
  }
  co_return co_await commit_command(services, ctx, std::move(command));
}

}  // namespace cc::service
