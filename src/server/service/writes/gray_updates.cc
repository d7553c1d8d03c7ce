#include "server/service/writes/gray_updates.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/changes/gray_release.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/merge_edit.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// A content that is about to be published.
struct NextContent {
  ConfigAddress address;
  ConfigFormat format = ConfigFormat::text;
  std::string_view stored{};  // As in a command, so possibly encrypted.
  ReleasePtr candidate{};     // In place of `stored`, for a change in progress.
  bool is_secret = false;
  bool is_migrated = false;
};

bool is_edited_in_progress(const ServiceContext& services, const ConfigAddress& address) {
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  return published != nullptr && published->overlay() != nullptr && !published->overlay()->changes().empty();
}

// Returns only the contents whose configs a change in progress edits.
std::vector<NextContent> list_next_contents(const ServiceContext& services, const log::Command& command) {
  std::vector<NextContent> contents;
  for (const log::PublishConfigs* const items : {&command.publish_configs(), &command.publish_change().configs()}) {
    for (const log::PublishConfigs::Item& item : items->configs()) {
      ConfigAddress address = from_proto(item.address());
      if (item.remove() || !is_edited_in_progress(services, address)) continue;
      contents.push_back({.address = std::move(address),
                          .format = parse_format(item.format()).value_or(ConfigFormat::text),
                          .stored = item.content(),
                          .is_secret = item.secret(),
                          .is_migrated = !items->migration().empty()});
    }
  }
  return contents;
}

// What the I/O thread knows about one config. The rest runs on a worker.
class GrayMerge {
 public:
  GrayMerge(const ServiceContext& services, const RequestContext& ctx, NextContent next)
      : ctx_(&ctx),
        keyring_(services.keyring),
        limits_(services.limits),
        next_(std::move(next)),
        published_(find_release_or_tombstone(services, next_.address)),
        policy_(make_content_policy(services, next_.address, next_.is_secret || published_->is_secret)) {}

  // Adds an update for each of `changes` that follows this config. Blocks.
  Result<> add_updates(const HistorySource& history, const std::vector<Change>& changes, log::GrayUpdates& out) const {
    for (const Change& change : changes) {
      const Edit* const edit = is_in_progress(change.state) ? change.find_edit(next_.address) : nullptr;
      const ReleasePtr gray = edit != nullptr ? published_->overlay->find(change.number) : nullptr;
      if (!gray || gray == next_.candidate || keeps_own_content(change, *edit)) continue;
      log::GrayUpdates::Update& update = *out.add_updates();
      update.set_change(change.number);
      update.set_address(published_->address_text);
      const bool has_secret = policy_.is_secret || gray->is_secret || edit->masked;
      // On the old server, a gray release overrides the later releases too. The migration sends its content next.
      const bool overrides = next_.is_migrated && change.title == kImportedGrayTitle;
      auto merged =
          merge(history, *edit, *gray, has_secret, overrides ? ContestedKeys::take_ours : ContestedKeys::conflict);
      if (!merged && overrides && !is_hidden_from_caller(*ctx_, *gray)) merged = reveal_content(*ctx_, *gray);
      TRYV(check_deadline(history.deadline()));
      update.set_conflicts(!merged);
      if (merged) {
        const bool encrypts = keyring_ && gray->is_secret;
        update.set_content(encrypts ? keyring_->encrypt(published_->address_text, *merged) : *std::move(merged));
        update.set_md5(md5_hex(update.content()));
        update.set_sha256(sha256_hex(update.content()));
      } else if (!has_secret) {
        for (std::string& key : list_conflicting_keys(std::move(merged).error()))
          update.add_conflicting_keys(std::move(key));
      }
    }
    return {};
  }

 private:
  std::expected<std::string, MergeConflict> merge(const HistorySource& history, const Edit& edit, const Release& gray,
                                                  bool has_secret, ContestedKeys contested) const {
    const std::unexpected unmergeable{MergeConflict()};
    // Only a gray release that 2.0 has started can have an older base.
    ReleasePtr base = published_;
    if (edit.base_release == 0) {
      base = std::make_shared<const Release>();
    } else if (edit.base_release != current_base(*published_)) {
      auto found = history.load_release(next_.address, edit.base_release);
      if (!found) return unmergeable;
      base = std::move(found->value);
    }
    if (gray.deleted || gray.format != next_.format || (edit.base_release != 0 && base->format != next_.format) ||
        ((has_secret || base->is_secret) && !authorize_secret_reveal(*ctx_, published_->address_text, 0)))
      return unmergeable;
    const std::optional<std::string> next =
        next_.candidate ? reveal_content(*ctx_, *next_.candidate)
                        : decrypt_without_access_check(keyring_.get(), published_->address_text, next_.stored);
    if (!next) return unmergeable;
    const std::string& ours = reveal_content(*ctx_, gray);
    auto merged = merge_encrypted_contents(keyring_.get(), next_.address,
                                           {gray.format, reveal_content(*ctx_, *base), *next, ours}, contested,
                                           history.deadline());
    if (!merged || *merged == ours || *merged == *next) return merged;
    if (!validate_content_size(limits_, *merged, next_.address.name) ||
        !check_content(policy_, gray.format, *merged, next_.address.name, history.deadline()))
      return unmergeable;
    return merged;
  }

  const RequestContext* ctx_;
  encryption::KeyringPtr keyring_;
  SizeLimits limits_;
  NextContent next_;
  ReleasePtr published_;
  ContentPolicy policy_;
};

Task<Result<>> merge_into_gray_releases(ServiceContext& services, const RequestContext& ctx,
                                        std::vector<NextContent> contents, log::GrayUpdates& out) {
  out.set_revision(services.view.revision());
  if (contents.empty()) co_return Result<>{};
  std::map<std::pair<std::string, std::string>, std::vector<GrayMerge>> by_application;
  for (NextContent& next : contents) {
    auto& merges = by_application[{next.address.environment, next.address.application}];
    merges.emplace_back(services, ctx, std::move(next));
  }
  // A rollback must not wait for the threads of the archive.
  co_return co_await run_on_worker(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
        const state::Queries queries = services.queries.with_deadline(deadline);
        const HistorySource history(*ctx.caller, queries, nullptr, keyring.get(), deadline);
        for (const auto& [scope, merges] : by_application) {
          TRY(const std::vector<Change> changes, queries.list_active_changes(scope.first, scope.second));
          for (const GrayMerge& merge : merges)
            TRYV(merge.add_updates(history, changes, out));
        }
        return {};
      });
}

}  // namespace

bool lacks_gray_updates(const ServiceContext& services, const log::Command& command) {
  const bool publishes = (command.has_publish_configs() && !command.publish_configs().has_targeting()) ||
                         (command.publish_change().has_configs() && !command.publish_change().has_targeting());
  return publishes && services.command_version >= state::kCommandVersion21 && !command.has_gray_updates();
}

bool meets_changes_in_progress(const ServiceContext& services, const log::Command& command) {
  return !list_next_contents(services, command).empty();
}

Task<Result<>> add_gray_updates(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  return merge_into_gray_releases(services, ctx, list_next_contents(services, command),
                                  *command.mutable_gray_updates());
}

Task<Result<>> add_gray_updates(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                log::Command& command) {
  if (services.command_version < state::kCommandVersion21) co_return Result<>{};
  std::vector<NextContent> contents;
  for (const Edit& edit : change.edits) {
    const ReleasePtr published = services.view.find(edit.address.to_string());
    if (edit.remove || !published || !published->overlay || published->overlay->changes().size() < 2) continue;
    if (ReleasePtr candidate = published->overlay->find(change.number)) {
      contents.push_back({.address = edit.address,
                          .format = candidate->format,
                          .candidate = candidate,
                          .is_secret = candidate->is_secret,
                          .is_migrated = !change.migration.empty()});
    }
  }
  co_return co_await merge_into_gray_releases(services, ctx, std::move(contents), *command.mutable_gray_updates());
}

}  // namespace cc::service
