#include "cli/configs/unseen_changes.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/seen_releases.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "contract/configs/releases.h"
#include "contract/identity/login.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/merge.h"
#include "documents/diff/merge_contents.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"

namespace cc::cli {
namespace {

using History = std::vector<contract::HistoryEntry>;

// The newest is first. Empty if the config is not known, or the caller may not read its history.
Result<History> read_recent_history(Session& session, const ConfigAddress& address, std::size_t limit) {
  auto page = session.call(contract::kReadReleaseHistory, {.address = address, .page = {.limit = limit}});
  if (page) return std::move(page->items);
  if (page.error().code == Code::not_found || page.error().code == Code::permission_denied) return History();
  return fail(std::move(page).error());
}

const std::string& content_author(const ReleaseInfo& release) {
  return release.draft_author.empty() ? release.author : release.draft_author;
}

// Revisions only increase, even in a restore, after which release numbers are used again.
bool is_published_after(const ReleaseInfo& release, const SeenRelease& seen) {
  if (seen.revision != 0) return release.revision > seen.revision;
  return release.number > seen.number || (release.deleted && release.number == seen.number);
}

std::optional<PublishedConfig> try_fetch_release(Session& session, const ConfigAddress& address, ReleaseNumber number) {
  auto response = fetch_release(session, address, number);
  if (!response) return std::nullopt;
  auto release = parse_published_config(*std::move(response));
  return release && !release->is_masked ? std::optional(*std::move(release)) : std::nullopt;
}

// Returns the keys that were changed from `seen` to `latest` and that `file` has otherwise, or nullopt if it has all
// changes. The list is empty if no key describes what would be lost.
std::optional<std::vector<std::string>> find_undone_keys(const PublishedConfig& seen, const PublishedConfig& latest,
                                                         std::string_view file) {
  if (merge_lines(seen.content, latest.content, file) == file) return std::nullopt;
  const ConfigFormat format = latest.format;
  if (!validate_syntax(seen.format, seen.content) || !validate_syntax(format, latest.content))
    return std::vector<std::string>();
  const auto list_keys = [&](ConfigFormat other_format, std::string_view other) {
    std::set<std::string> keys;
    for (ChangedKey& row : diff_keys(other_format, other, format, latest.content).value_or(std::vector<ChangedKey>()))
      keys.insert(std::move(row.key));
    return keys;
  };
  const std::set<std::string> changed = list_keys(seen.format, seen.content);
  std::vector<std::string> undone(changed.begin(), changed.end());
  if (changed.empty() || !can_flatten(format) || !validate_syntax(format, file)) return undone;
  // The numbers of list items and documents differ between the texts, so these are compared as a whole.
  const auto outer_key = [](const std::string& key) { return key.substr(0, std::min(key.find('['), key.find(" ("))); };
  std::set<std::string> differing;
  for (const std::string& key : list_keys(format, file))
    differing.insert(key.starts_with('(') ? "" : outer_key(key));
  if (differing.contains("")) return undone;
  std::erase_if(undone, [&](const std::string& key) { return !differing.contains(outer_key(key)); });
  return undone.empty() ? std::nullopt : std::optional(std::move(undone));
}

std::string format_first_names(std::vector<std::string> names) {
  constexpr std::size_t kMaxNames = 10;
  if (names.size() > kMaxNames) {
    names.resize(kMaxNames);
    names.emplace_back("…");
  }
  return escape_for_terminal(format_list(names));
}

Error make_refusal(const ReleaseInfo& latest, const std::vector<std::string>& authors,
                   const std::vector<std::string>& keys, std::optional<ReleaseNumber> base) {
  const std::string& address = latest.address_text;
  if (latest.deleted) {
    return {Code::conflict, tr("{} deleted {} after you last read or wrote it; nothing was changed\n"
                               "to create it again, add --force",
                               format_actor(latest.author), address)};
  }
  const std::string names = format_first_names(authors);
  const std::string problem =
      keys.empty() ? tr("{} changed {} after you last read or wrote it, and this file would undo that; nothing was "
                        "changed\n",
                        names, address)
                   : tr("{} changed {} after you last read or wrote it, and this file would undo that for {}; nothing "
                        "was changed\n",
                        names, address, format_first_names(keys));
  return {Code::conflict, problem + (base ? tr("to merge your edits with theirs, add --base-release {}", *base)
                                          : tr("get the config again, and repeat your edits in that content"))};
}

Result<FileBase> compare_with_newer_releases(Session& session, const ConfigAddress& address, const SeenRelease& seen,
                                             std::string_view content, bool offers_merge = true) {
  TRY(History history, read_recent_history(session, address, 1));
  if (!history.empty() && is_published_after(history.front(), seen)) {
    TRY(history, read_recent_history(session, address, PageRequest::kMaxLimit));
  }
  if (history.empty()) return FileBase();
  const ReleaseInfo& latest = history.front();
  FileBase up_to_date{.checked_revision = latest.deleted ? 0 : latest.revision,
                      .release = latest.deleted ? 0 : latest.number};
  if (!is_published_after(latest, seen)) return up_to_date;

  TRY(const auto caller, session.call(contract::kWhoAmI));
  const auto is_own = [&](const ReleaseInfo& release) { return content_author(release) == caller.name; };
  std::vector<std::string> authors;
  auto release = history.begin();
  for (; release != history.end() && is_published_after(*release, seen); ++release) {
    const std::string author = format_actor(content_author(*release));
    if (!is_own(*release) && std::ranges::count(authors, author) == 0) authors.push_back(author);
  }
  if (authors.empty() || (latest.deleted && is_own(latest))) return up_to_date;

  // A file that has created the config is based on the release that it made, however long that had to wait.
  const bool was_created =
      (release == history.end() ? seen.number == 0 && history.back().number == 1 : release->deleted) &&
      is_own(*std::prev(release));
  if (was_created) --release;
  // A purge or a restore may have removed the release that the user has seen.
  const bool has_base =
      !latest.deleted && release != history.end() && !release->deleted &&
      (was_created || (seen.revision != 0 ? release->revision == seen.revision : release->number == seen.number));
  const auto before = has_base ? try_fetch_release(session, address, release->number) : std::nullopt;
  const auto current = latest.deleted ? std::nullopt : try_fetch_release(session, address, latest.number);
  if (current && current->content == content) return up_to_date;
  std::vector<std::string> keys;
  if (before && current) {
    auto undone = find_undone_keys(*before, *current, content);
    if (!undone) return up_to_date;
    // After the automatic rollback of the user's own release, a file that lacks its edit is the correction.
    const bool was_rolled_back = is_own(*release) && std::prev(release) == history.begin() &&
                                 latest.author == "system" && latest.rolled_back_from;
    if (was_rolled_back && find_undone_keys(*current, *before, content)) return up_to_date;
    // The message may end up in a log.
    if (!before->is_secret && !current->is_secret) keys = *std::move(undone);
  }
  const auto base = before ? std::optional(release->number) : std::nullopt;
  if (Result<> own = base ? check_file_has_own_edits(session, address, *base, content) : Result<>(); !own)
    return FileBase{.refusal = std::move(own).error()};
  return FileBase{.release = base, .refusal = make_refusal(latest, authors, keys, offers_merge ? base : std::nullopt)};
}

}  // namespace

Result<FileBase> find_file_base(Session& session, const ConfigAddress& address, const Path& file,
                                std::string_view content) {
  TRY(const std::optional<Revision> exported, find_exported_revision(session, file, address));
  const std::optional<SeenRelease> seen =
      exported ? SeenRelease{.revision = *exported} : SeenReleases::for_session(session).find(address.to_string());
  return seen ? compare_with_newer_releases(session, address, *seen, content) : FileBase();
}

Result<FileBase> check_file_undoes_nothing(Session& session, const ConfigAddress& address, const Path& file,
                                           std::string_view content) {
  TRY(FileBase base, find_file_base(session, address, file, content));
  if (base.refusal) return fail(*std::move(base.refusal));
  return base;
}

Result<> check_files_undo_nothing(Session& session, const std::string& scope,
                                  const std::map<std::string, std::string_view>& contents) {
  const SeenReleases memory = SeenReleases::for_session(session);
  std::optional<std::map<std::string, Revision>> current;
  for (const auto& [name, content] : contents) {
    const auto address = parse_config_address(name);
    const std::optional<SeenRelease> seen = address ? memory.find(name) : std::nullopt;
    if (!seen) continue;
    // A key may be allowed to publish, but not to list.
    if (!current) current = fetch_current_revisions(session, scope).value_or(std::map<std::string, Revision>());
    if (const auto found = current->find(name); found != current->end() && found->second <= seen->revision) continue;
    TRY(FileBase base, compare_with_newer_releases(session, *address, *seen, content, false));
    if (base.refusal) return fail(*std::move(base.refusal));
  }
  return {};
}

Result<> remember_applied_files(Session& session, const contract::ImportResponse& result) {
  SeenReleases seen = SeenReleases::for_session(session);
  if (result.published.size() > SeenReleases::kMaxFiles / 2) {
    std::vector<std::string> addresses;
    Revision revision = result.revision;
    for (const contract::ImportedConfig& config : result.published) {
      if (config.base_release == 0) addresses.push_back(config.address);
      revision = std::max(revision, config.revision);
    }
    seen.remember_directories(addresses, revision);
    return {};
  }
  for (const contract::ImportedConfig& config : result.published) {
    if (config.base_release != 0) continue;  // The file lacks what it was merged with.
    if (config.release_number != 0 || config.unchanged) {
      seen.remember(config.address, {config.release_number, config.revision});
    } else {
      TRY(const ConfigAddress address, parse_config_address(config.address));
      TRYV(remember_file_base(session, address, std::nullopt));
    }
  }
  return {};
}

Result<> check_file_has_own_edits(Session& session, const ConfigAddress& address, ReleaseNumber base_release,
                                  std::string_view content) {
  if (is_running_in_ci()) return {};
  TRY(History history, read_recent_history(session, address, PageRequest::kMaxLimit));
  std::erase_if(history, [&](const ReleaseInfo& release) { return release.number <= base_release || release.deleted; });
  const SeenRelease seen = SeenReleases::for_session(session).find(address.to_string()).value_or(SeenRelease());
  if (history.empty()) return {};
  TRY(const auto caller, session.call(contract::kWhoAmI));
  const auto latest = try_fetch_release(session, address, history.front().number);
  for (const ReleaseInfo& release : history) {
    if (!latest || content_author(release) != caller.name || release.rolled_back_from ||
        std::ranges::count(seen.key_edits, release.number) != 0)
      continue;
    const auto before = try_fetch_release(session, address, release.number - 1),
               after = try_fetch_release(session, address, release.number);
    // An edit that is no longer published needs no taking back.
    if (!before || !after || find_undone_keys(*before, *after, latest->content)) continue;
    const auto keys = find_undone_keys(*before, *after, content);
    if (!keys) continue;
    const std::string edited = keys->empty() || after->is_secret ? address.to_string() : format_first_names(*keys);
    return fail(Code::conflict, tr("you changed {} in release {}, but this file is based on release {} and has it "
                                   "otherwise; nothing was changed\n",
                                   edited, release.number, base_release) +
                                    tr("get the config again, and repeat your edits in that content"));
  }
  return {};
}

Result<> remember_file_base(Session& session, const ConfigAddress& address, std::optional<ReleaseNumber> base_release) {
  SeenReleases seen = SeenReleases::for_session(session);
  const std::string name = address.to_string();
  if (session.dry_run || !seen.is_enabled() || (!base_release && seen.find(name))) return {};
  TRY(const History history, read_recent_history(session, address, 1));
  if (history.empty()) {
    if (!base_release) seen.remember_no_release(name);
    return {};
  }
  const ReleaseInfo& latest = history.front();
  // The node refuses a release that does not exist yet. In the memory, it would hide all publishes up to it.
  if (base_release > latest.number) return {};
  if (base_release) {
    seen.remember_base(name, *base_release);
  } else {
    seen.remember(name, {latest.number, latest.revision});
  }
  return {};
}

std::string preview_merge(Session& session, const ConfigAddress& address,
                          const std::optional<PublishedConfig>& published, std::optional<ReleaseNumber> base_release,
                          std::string content) {
  if (!base_release || !published || published->is_masked || published->release_number == *base_release) return content;
  const ConfigFormat format = published->format;
  const auto base = try_fetch_release(session, address, *base_release);
  if (!base || !validate_syntax(format, published->content) || !validate_syntax(format, content)) return content;
  // The node has found no conflict, so a key that seems contested has a value that `get` has decrypted.
  return merge_contents(format, base->content, published->content, content, ContestedKeys::take_ours).value_or(content);
}

void add_base_release_option(CLI::App& command, std::optional<ReleaseNumber>& release) {
  command
      .add_option("--base-release", release,
                  "Release that the file was edited from: merge its edits with what has been published since")
      ->check(positive_integer())
      ->needs("--file")
      ->type_name("RELEASE");
}

}  // namespace cc::cli
