#include "server/service/configs/export.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/configs/transfer_scope.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// Masks contents that the caller may not see.
Result<> show_all(const sealing::Keyring* keyring, const Call& call, std::vector<view::PackedPtr>& releases) {
  if (call.caller->kind == identity::Caller::Kind::anonymous)
    std::erase_if(releases, [](const view::PackedPtr& release) { return release->secret(); });
  for (view::PackedPtr& release : releases) {
    if (!release->secret()) continue;
    if (!try_open(call, release->key(), release->version())) {
      release = view::PackedRelease::pack(masked_for(*call.caller, release->unpack()));
    } else if (!can_decrypt(keyring, release->key())) {
      TRYV(check_served(*release->unpack()));
    }
  }
  return {};
}

// An import has the same limit, and holds everything in memory.
Result<> check_total(const Limits& limits, const std::vector<view::PackedPtr>& releases) {
  std::uint64_t total = 0;
  for (const view::PackedPtr& release : releases)
    total += release->content_size();
  if (total <= limits.transfer) return {};
  return fail(errors::ExportTooLarge{.size = format_size(total), .limit = format_size(limits.transfer)},
              boost::json::serialize(boost::json::object{{"size_bytes", total}, {"limit_bytes", limits.transfer}}));
}

}  // namespace

Export::Export(std::any note, std::vector<view::PackedPtr> releases, std::string place, const std::string& cluster_id)
    : note_(std::move(note)),
      releases_(std::move(releases)),
      place_(std::move(place)),
      listing_{.origin = {.cluster_id = cluster_id, .place = place_.substr(0, place_.size() - 1)}, .configs = {}} {}

std::uint64_t Export::largest() const {
  std::uint64_t max = 0;
  for (const view::PackedPtr& release : releases_)
    max = std::max(max, release->content_size());
  return max;
}

Result<> Export::add(const Release& release) {
  const std::string name = release.key_text.substr(place_.size());
  TRYV(zip_.add(name, opened_content(note_, release)));
  listing_.configs.emplace(name, ManifestEntry{.format = release.format,
                                               .secret = release.secret,
                                               .revision = release.revision,
                                               .md5 = is_masked(release) ? md5_hex(kMask) : release.md5,
                                               .declared_type = release.declared_type,
                                               .encrypted_data_key = release.encrypted_data_key});
  return {};
}

Result<std::string> Export::next(std::size_t enough) {
  std::string bytes;
  while (next_ < releases_.size()) {
    TRYV(add(*std::exchange(releases_[next_], nullptr)->unpack()));
    ++next_;
    bytes += zip_.take();
    if (bytes.size() >= enough) return bytes;
  }
  if (!releases_.empty()) TRYV(zip_.add(std::string(kManifestFile), write_manifest(listing_)));
  TRY(const std::string rest, zip_.finish());
  finished_ = true;
  return bytes + rest;
}

Task<Result<ExportPtr>> export_configs(Context& context, const Call& call, const std::string& environment,
                                       const std::string& application) {
  const std::string prefix = prefix_of(environment, application);
  CO_TRYV(check_name(environment, "environment"));
  if (!application.empty()) CO_TRYV(check_name(application, "application"));
  std::vector<view::PackedPtr> releases = list_readable(context.view, *call.caller, prefix);
  CO_TRYV(show_all(context.keyring.get(), call, releases));
  if (releases.empty()) {
    CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_export, prefix, environment, application));
    CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
      return must_exist(queries, environment, application);
    }));
  }
  CO_TRYV(check_total(context.limits, releases));
  co_return std::make_shared<Export>(call.note != nullptr ? *call.note : std::any(), std::move(releases), prefix,
                                     context.cluster_id);
}

Task<Result<std::string>> next_piece(Context& context, identity::Owner owner, Export& from, std::size_t enough) {
  Result<std::string> piece;
  co_await context.workers.run(Work::scan, std::move(owner), [&] {
    try {
      piece = from.next(enough);
    } catch (const std::bad_alloc&) {
      piece = fail(out_of_memory());
    }
  });
  co_return piece;
}

}  // namespace cc::service
