#include "server/service/configs/migration.h"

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
#include "server/service/on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kLongestImportSource = 256;
constexpr std::size_t kMaxImportMarks = 1000, kLongestMarkName = 1024, kLongestMarkValue = 128;

// An old comment cannot be corrected, so it is no reason to refuse an import.
std::string imported_comment(const Limits& limits, const std::string& comment) {
  return check_text(limits, comment, "comment") ? comment : printable(comment, limits.comment / 5);
}

void put_origin(const Limits& limits, std::string_view source, const SourceRelease& release,
                log::PublishConfigs::One::Origin& into) {
  into.set_author(imported_author(source, release.author));
  into.set_time_ms(release.time.time_since_epoch().count());
  into.set_comment(imported_comment(limits, release.comment));
}

// A rollback publishes it without further checks, and the data key becomes a header.
bool can_enter_history(const Limits& limits, const SourceRelease& release) {
  return release.time > Wall{} && release.content.size() <= limits.content &&
         check_format(Format::text, release.content) && !sealing::has_sealed_values(release.content) &&
         check_declared("", release.encrypted_data_key);
}

// Times alone do not show which releases are here already: the old server's clock can be ahead, and Nacos forgets when
// an old content was published.
std::span<const SourceRelease> releases_after(const std::string& sha256, std::span<const SourceRelease> all) {
  const auto same = std::ranges::find(all, sha256, [](const SourceRelease& each) { return sha256_hex(each.content); });
  return same == all.end() ? all : std::span(same + 1, all.end());
}

}  // namespace

Result<> check_migration(const contract::Import& import, const ExportManifest& listing) {
  std::size_t earlier = 0;
  bool needs_source = import.skip_conflicts || !import.source.empty();
  for (const auto& [name, config] : listing.configs) {
    earlier += config.earlier.size();
    needs_source = needs_source || !config.earlier.empty() || config.release != SourceRelease{};
  }
  if (!needs_source) return {};
  if (!import.migration || product_of_source(import.source).empty() ||
      printable(import.source, kLongestImportSource) != import.source)
    return fail(errors::ImportSourceInvalid{});
  if (earlier > kMaxEarlierReleases)
    return fail(errors::ImportHistoryTooLong{.count = earlier, .limit = kMaxEarlierReleases});
  return {};
}

Result<std::uint64_t> put_imported_history(const Limits& limits, const sealing::Keyring* keyring,
                                           const identity::Caller& caller, const HistoryToImport& history,
                                           const Deadline& until, log::PublishConfigs::One& into) {
  const auto& [source, key, listed, published, is_secret] = history;
  if (listed.earlier.empty() && listed.release == SourceRelease{}) return 0;
  const bool is_trusted = caller.may(Permission::manage_applications, key.environment, key.application);
  if (is_trusted && (!listed.release.author.empty() || listed.release.time != Wall{})) {
    put_origin(limits, source, listed.release, *into.mutable_origin());
  } else {
    into.mutable_origin()->set_comment(imported_comment(limits, listed.release.comment));
  }
  // The history would show the values that were encrypted here.
  const bool would_reveal = published != nullptr && published->with_values;
  std::uint64_t missing = 0;
  std::span<const SourceRelease> earlier = listed.earlier;
  // The count would confirm a guess of a hidden content.
  if (published != nullptr && !would_reveal && (!is_secret || may_reveal(caller, key)))
    earlier = releases_after(published->sha256, earlier);
  for (const SourceRelease& each : earlier) {
    if (until.passed()) return fail(errors::ImportCheckTimeout{});
    if (published != nullptr && each.time <= published->time) continue;
    ++missing;
    if (!is_trusted || would_reveal || !can_enter_history(limits, each)) continue;
    log::PublishConfigs::One& one = *into.add_earlier();
    put_origin(limits, source, each, *one.mutable_origin());
    one.set_format(std::string(to_string(check_format(listed.format, each.content) ? listed.format : Format::text)));
    one.set_encrypted_data_key(each.encrypted_data_key);
    put_content(keyring, key, is_secret, each.content,
                {.md5 = md5_hex(each.content), .sha256 = sha256_hex(each.content)}, one);
  }
  return missing;
}

Task<Result<Page<MigratedConfig>>> list_migrated_configs(Context& context, const Call& call,
                                                         contract::MigratedConfigFilter filter) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read_draft, AuditAction::config_list, filter.environment));
  CO_TRYV(check_name(filter.environment, "environment"));
  const state::Visible visible = visible_to(call, Permission::read_draft);
  co_return co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
    return queries.migrated_configs(filter.environment + '/', filter.page, visible);
  });
}

Task<Result<Page<ImportMark>>> list_import_marks(Context& context, const Call& call,
                                                 contract::ImportMarkFilter filter) {
  CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::import_mark, ""));
  co_return co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
    return queries.import_marks(filter.prefix, filter.page);
  });
}

Task<Result<CommitResult>> put_import_marks(Context& context, const Call& call, contract::ImportMarks wanted) {
  CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::import_mark, ""));
  if (wanted.marks.size() > kMaxImportMarks) co_return fail(errors::ImportMarksInvalid{});
  log::Command command;
  log::PutImportMarks& what = *command.mutable_put_import_marks();
  for (ImportMark& mark : wanted.marks) {
    if (mark.name.empty() || mark.name.size() > kLongestMarkName || mark.value.size() > kLongestMarkValue)
      co_return fail(errors::ImportMarksInvalid{});
    CO_TRYV(check_text(context.limits, mark.name + mark.value, "name"));
    log::PutImportMarks::Mark& added = *what.add_marks();
    added.set_name(std::move(mark.name));
    added.set_value(std::move(mark.value));
  }
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
