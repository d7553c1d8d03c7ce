#include "server/service/writes/merge_edit.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/service/checks/content_policy.h"
#include "server/service/configs/interventions.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/errors.h"
#include "store/encryption/inline_values.h"

namespace cc::service {
namespace {

LocalizedMessage describe_other_release(const ReleaseInfo& release) {
  constexpr std::size_t kMaxCommentBytes = 80;
  const std::string time = format_timestamp(release.published_at);
  if (release.revision == 0) return errors::OtherSideGone{};
  if (release.deleted) return errors::OtherSideDeleted{.author = release.author, .time = time};
  LocalizedMessage published =
      errors::OtherSidePublished{.author = release.author, .release = release.number, .time = time};
  if (release.comment.empty()) return published;
  return errors::OtherSideWithComment{.change = published,
                                      .comment = escape_unprintable(release.comment, kMaxCommentBytes)};
}

class EditMerge {
 public:
  EditMerge(const RequestContext& ctx, const HistorySource& history, const encryption::Keyring* keyring,
            const Release& published, const BasedEdit& edit)
      : ctx_(ctx), history_(history), keyring_(keyring), published_(published), edit_(edit) {}

  Result<std::string> run() {
    std::string ours(edit_.content.value_or(""));
    TRY(const ReleasePtr base, load(edit_.base_release));
    // A restore or a rollback publishes an earlier content under a new number.
    if (base && !base->deleted && !published_.deleted && base->sha256 == published_.sha256 &&
        base->format == published_.format)
      return ours;
    TRY(const std::vector<ReleaseInfo> newer, list_newer_releases());
    const ReleaseInfo* other = &published_;
    MergeConflict conflict;
    if (base && can_merge(*base)) {
      TRY(ours, encrypt_revealed_values(*base, std::move(ours)));
      auto merged = merge(*base, published_, ours, ContestedKeys::conflict);
      if (merged && *merged == reveal_content(ctx_, published_)) TRYV(check_takes_nothing_back(base, newer, ours));
      if (merged) return *std::move(merged);
      conflict = std::move(merged).error();
      TRY(merged, merge_release_by_release(base, newer, ours, other));
      // A step loses the edit of a key if one release has the same edit, and the next one changes that key again.
      if (merged && merge_text(*base, *merged, ours, ContestedKeys::conflict)) return *std::move(merged);
      if (!merged && other != &published_ && !merged.error().keys.empty()) conflict = std::move(merged).error();
    }
    TRYV(check_deadline(history_.deadline()));
    const auto is_own = [&](const ReleaseInfo& release) { return is_own_earlier_request(release); };
    if (edit_.stored != nullptr && edit_.stored->overwrites && !newer.empty() && std::ranges::all_of(newer, is_own))
      return std::string(edit_.content.value_or(""));
    // All readers of a change see why it cannot be published.
    if (edit_.change != nullptr && involves_secret(base.get())) conflict = {};
    return fail(conflict_error(*other, base.get(), std::move(conflict)));
  }

 private:
  using Merged = std::expected<std::string, MergeConflict>;

  // Returns a tombstone for the number 0, and null if the history lacks the release.
  Result<ReleasePtr> load(ReleaseNumber number) const {
    if (number == 0) {
      auto absent = std::make_shared<Release>();
      absent->deleted = true;
      return absent;
    }
    auto found = history_.load_release(published_.address, number);
    if (found) return std::move(found->value);
    return found.error().code == Code::not_found ? Result<ReleasePtr>() : fail(std::move(found).error());
  }

  // Returns the releases after the base, oldest first. Returns none if they are too many to look at, or if the config
  // was deleted in between.
  Result<std::vector<ReleaseInfo>> list_newer_releases() const {
    constexpr std::size_t kMaxReleases = 20;
    std::vector<ReleaseInfo> newer;
    if (published_.deleted || published_.number <= edit_.base_release ||
        published_.number - edit_.base_release > kMaxReleases)
      return newer;
    TRY(auto page, history_.list_releases(published_.address, {.limit = 2 * kMaxReleases, .cursor = {}}));
    for (ReleaseInfo& release : page.value.items | std::views::reverse) {
      if (release.revision > published_.revision || release.number < edit_.base_release) continue;
      if (release.deleted) return std::vector<ReleaseInfo>();
      if (release.number != edit_.base_release) newer.push_back(std::move(release));
    }
    if (newer.size() != published_.number - edit_.base_release) newer.clear();
    return newer;
  }

  bool involves_secret(const Release* base) const {
    return edit_.is_secret || published_.is_secret || (base != nullptr && base->is_secret);
  }

  bool can_merge(const Release& base) const {
    // A merged rollback would skip the steps with a content that no instance has run.
    const bool is_rollback = edit_.stored != nullptr && edit_.stored->rolled_back_from != 0;
    if (!edit_.content || is_rollback || published_.deleted || published_.load_error || base.load_error ||
        published_.format != edit_.format || (!base.deleted && base.format != edit_.format))
      return false;
    return !involves_secret(&base) ||
           (edit_.is_written_by_caller && authorize_secret_reveal(ctx_, published_.address_text, published_.number));
  }

  // An author who has seen the values of the base in clear text has not changed them by sending them back.
  Result<std::string> encrypt_revealed_values(const Release& base, std::string content) const {
    const std::string& text = reveal_content(ctx_, base);
    if (keyring_ == nullptr || edit_.stored != nullptr || !encryption::has_encrypted_values(text) ||
        !authorize_secret_reveal(ctx_, published_.address_text, base.number))
      return content;
    return encryption::reencrypt_revealed_values(*keyring_, published_.address, {base.format, text},
                                                 {edit_.format, content}, encryption::PlaintextPolicy::allow,
                                                 history_.deadline());
  }

  Merged merge_text(const Release& base, std::string_view theirs, std::string_view ours,
                    ContestedKeys contested) const {
    return merge_encrypted_contents(keyring_, published_.address,
                                    {edit_.format, reveal_content(ctx_, base), theirs, ours}, contested,
                                    history_.deadline());
  }
  Merged merge(const Release& base, const Release& theirs, std::string_view ours, ContestedKeys contested) const {
    return merge_text(base, reveal_content(ctx_, theirs), ours, contested);
  }

  // Sets `other` to the release at which the merge fails. It merges nothing if `newer` is empty.
  Result<Merged> merge_release_by_release(ReleasePtr previous, const std::vector<ReleaseInfo>& newer,
                                          std::string_view ours, const ReleaseInfo*& other) const {
    Merged merged = std::string(ours);
    for (const ReleaseInfo& info : newer) {
      TRY(ReleasePtr release, load(info.number));
      if (!release || release->format != edit_.format || release->load_error ||
          (release->is_secret && !published_.is_secret))
        return Merged(std::unexpect);
      merged = merge(*previous, *release, *merged,
                     is_own_earlier_request(info) ? ContestedKeys::take_ours : ContestedKeys::conflict);
      if (!merged) {
        other = &info;
        return merged;
      }
      previous = std::move(release);
    }
    return newer.empty() ? Merged(std::unexpect) : merged;
  }

  // An edit that changes nothing once it is merged, but lacks what its author has published since, can only be meant to
  // take that back.
  Result<> check_takes_nothing_back(ReleasePtr previous, const std::vector<ReleaseInfo>& newer,
                                    std::string_view ours) const {
    if (edit_.change != nullptr || !edit_.is_written_by_caller) return {};
    for (const ReleaseInfo& info : newer) {
      TRY(ReleasePtr release, load(info.number));
      if (!release || release->format != edit_.format || release->load_error ||
          (release->is_secret && !published_.is_secret))
        return {};
      if (is_written_by(*ctx_.caller, info) &&
          merge(*previous, *release, ours, ContestedKeys::take_ours).value_or("") != ours)
        return fail(conflict_error(info, errors::EditWouldBeIgnored{.release = edit_.base_release}, {}));
      previous = std::move(release);
    }
    return {};
  }

  // Whoever publishes twice during a rollout knows the first content, although no release had it yet.
  bool is_own_earlier_request(const ReleaseInfo& release) const {
    const Change* const change = edit_.change;
    return change != nullptr && change->is_pending() && !change->publish_at && edit_.stored->approvals_needed == 0 &&
           release.change_number != 0 && release.change_number < change->number && !release.rolled_back_from &&
           release.emergency_reason.empty() &&
           edit_.stored->author == (release.draft_author.empty() ? release.author : release.draft_author);
  }

  LocalizedMessage describe_cause(const Release* base, const std::vector<std::string>& keys, std::size_t line) const {
    if (!keys.empty()) return errors::BothChangeKeys{.keys = keys};
    if (line != 0 && edit_.base_release != 0)
      return errors::BothChangeLine{.line = line, .release = edit_.base_release};
    if (!edit_.content || published_.deleted) return errors::EditsCannotBeMerged{};
    if (base == nullptr) return errors::BaseReleaseMissing{.release = edit_.base_release};
    if (published_.format != edit_.format || (!base->deleted && base->format != edit_.format))
      return errors::EditHasOtherFormat{};
    if (involves_secret(base) && !(edit_.is_written_by_caller && can_reveal_secret(*ctx_.caller, published_.address)))
      return errors::SecretNotMerged{};
    return errors::EditsCannotBeMerged{};
  }

  Error conflict_error(const ReleaseInfo& other, const Release* base, MergeConflict conflict) const {
    const std::size_t line = conflict.line;
    const std::vector<std::string> keys = list_conflicting_keys(std::move(conflict));
    return conflict_error(other, describe_cause(base, keys, line), keys);
  }
  Error conflict_error(const ReleaseInfo& other, const LocalizedMessage& cause,
                       const std::vector<std::string>& keys) const {
    const LocalizedMessage remedy = edit_.change == nullptr ? LocalizedMessage(errors::RepeatTheEdit{})
                                                            : errors::UpdateTheChange{.number = edit_.change->number};
    Error error = errors::EditConflict{
        .key = published_.address_text, .other = describe_other_release(other), .cause = cause, .remedy = remedy};
    error.details_json =
        boost::json::serialize(boost::json::object{{"address", published_.address_text},
                                                   {"revision", published_.deleted ? 0 : published_.revision},
                                                   {"release", published_.number},
                                                   {"deleted", published_.deleted},
                                                   {"author", other.author},
                                                   {"comment", other.comment},
                                                   {"time", format_timestamp(other.published_at)},
                                                   {"base_release", edit_.base_release},
                                                   {"keys", boost::json::value_from(keys)}});
    return error;
  }

  const RequestContext& ctx_;
  const HistorySource& history_;
  const encryption::Keyring* const keyring_;
  const Release& published_;
  const BasedEdit& edit_;
};

}  // namespace

bool has_outdated_base(const ServiceContext& services, const Edit& edit) {
  const view::PackedRelease* const published = services.view.find_packed(edit.address.to_string());
  return (published == nullptr || published->is_deleted() ? 0 : published->revision()) != edit.base_revision;
}

Result<std::string> merge_with_published(const RequestContext& ctx, const HistorySource& history,
                                         const encryption::Keyring* keyring, const Release& published,
                                         const BasedEdit& edit) {
  if (!edit.content && published.deleted) return std::string();
  return EditMerge(ctx, history, keyring, published, edit).run();
}

std::expected<std::string, MergeConflict> merge_encrypted_contents(const encryption::Keyring* keyring,
                                                                   const ConfigAddress& address,
                                                                   const ThreeWayContents& input,
                                                                   ContestedKeys contested, const Deadline& deadline) {
  if (keyring == nullptr || keyring->key_count() == 1)
    return merge_contents(input.format, input.base, input.theirs, input.ours, contested, deadline);
  const auto with_latest_key = [&](std::string_view text) {
    return encryption::reencrypt_values(*keyring, address.environment + "/" + address.application, text)
        .value_or(std::string(text));
  };
  return merge_contents(input.format, with_latest_key(input.base), with_latest_key(input.theirs),
                        with_latest_key(input.ours), contested, deadline);
}

std::vector<std::string> list_conflicting_keys(MergeConflict conflict) {
  constexpr std::size_t kMaxKeys = 10, kMaxKeyBytes = 200;
  conflict.keys.resize(std::min(conflict.keys.size(), kMaxKeys));
  for (std::string& key : conflict.keys)
    key = escape_unprintable(key, kMaxKeyBytes);
  return std::move(conflict.keys);
}

}  // namespace cc::service
