#include "cli/releases/transfer/import_drafts.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/zip.h"
#include "cli/address.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/release_output.h"
#include "cli/configs/unseen_changes.h"
#include "cli/i18n.h"
#include "cli/releases/stale_drafts.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/terminal.h"
#include "contract/configs/releases.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

struct PendingDraft {
  ConfigAddress address;
  const ZipEntry* file = nullptr;
  bool is_new = false;
  std::optional<ReleaseNumber> base_release{};  // the exported release; absent: the latest
};

// The version of the config at the revision of the export. nullopt if it is the latest one, or unknown.
Result<std::optional<ReleaseNumber>> find_exported_release(Session& session, const ConfigAddress& address,
                                                           const PublishedConfig& before,
                                                           const ManifestEntry* manifest_entry) {
  if (manifest_entry == nullptr || manifest_entry->revision == 0 || manifest_entry->revision == before.revision)
    return std::nullopt;
  TRY(const auto history, session.list_all(contract::kReadReleaseHistory, {.address = address}));
  for (const ReleaseInfo& release : history)
    if (release.revision == manifest_entry->revision) return release.number;
  return std::nullopt;
}

// The configs whose content differs from the published one. Returns conflict, before anything is saved, if another user
// has a draft of one of them.
Result<std::vector<PendingDraft>> collect_pending_drafts(Session& session, const ImportOptions& options,
                                                         const ConfigTree& tree) {
  std::vector<PendingDraft> out;
  ProgressBar progress(tr("comparing"), tree.entries.size());
  for (const ZipEntry& entry : tree.entries) {
    TRY(ConfigAddress address, parse_config_address(fmt::format("{}/{}", options.target_scope, entry.name)));
    TRY(const auto before, fetch_published_config(session, address));
    progress.advance();
    if (before && (before->content == entry.content || (before->is_secret && is_masked_file(tree, entry)))) continue;
    const ManifestEntry* const manifest_entry = tree.manifest.find(entry.name);
    if (manifest_entry != nullptr && manifest_entry->secret && !(before && before->is_secret)) {
      return fail(Code::invalid_argument, tr("{} is secret in the source, but its draft would not be: import "
                                             "it without --draft, or with --change-request TITLE",
                                             address.to_string()));
    }
    PendingDraft draft{.address = std::move(address), .file = &entry, .is_new = !before};
    if (before && !options.force) {
      TRY(draft.base_release, find_exported_release(session, draft.address, *before, manifest_entry));
      if (draft.base_release)
        TRYV(check_file_has_own_edits(session, draft.address, *draft.base_release, entry.content));
    }
    if (!options.force) TRYV(check_draft_ownership(session, draft.address));
    out.push_back(std::move(draft));
  }
  return out;
}

// Names own drafts of configs that are equal now, such as those of an earlier import of the same directory.
void report_stale_import_drafts(Session& session, const ImportOptions& options, const ConfigTree& tree,
                                const std::vector<PendingDraft>& saved) {
  std::set<std::string> unchanged;
  for (const ZipEntry& entry : tree.entries)
    unchanged.insert(fmt::format("{}/{}", options.target_scope, entry.name));
  for (const PendingDraft& draft : saved)
    unchanged.erase(draft.address.to_string());
  if (unchanged.empty()) return;
  const auto scope = parse_address_filter(options.target_scope);
  if (!scope) return;
  if (const auto drafts = session.list_all(contract::kListDrafts, {*scope}))
    warn_about_stale_drafts(session, *drafts, [&](const std::string& address) { return unchanged.contains(address); });
}

}  // namespace

Result<> check_no_new_nacos_encryption_keys(Session& session, const ImportOptions& options, const ConfigTree& tree) {
  for (const ZipEntry& entry : tree.entries) {
    const ManifestEntry* const manifest_entry = tree.manifest.find(entry.name);
    if (manifest_entry == nullptr || manifest_entry->encrypted_data_key.empty()) continue;
    TRY(const ConfigAddress address, parse_config_address(fmt::format("{}/{}", options.target_scope, entry.name)));
    TRY(const auto before, fetch_published_config(session, address));
    const bool is_published =
        before && (before->is_masked ? before->revision == manifest_entry->revision : before->content == entry.content);
    if (!is_published) return fail(errors::DataKeyWouldBeLost{.key = address.to_string()});
  }
  return {};
}

Result<> import_as_drafts(Session& session, const ImportOptions& options, const ConfigTree& tree,
                          const OriginalNamesByPath& source_names) {
  TRY(const std::vector<PendingDraft> drafts, collect_pending_drafts(session, options, tree));
  boost::json::array saved;
  std::vector<DraftDigest> digests;
  TextTable table(source_names.empty() ? translate_table_headers({"DRAFT", "CONFIG"})
                                       : translate_table_headers({"SOURCE", "CONFIG", "FORMAT", "DRAFT"}));
  ProgressBar progress(tr("saving drafts"), drafts.size());
  for (const PendingDraft& draft : drafts) {
    const std::string name = draft.address.to_string();
    const ManifestEntry* const manifest_entry = tree.manifest.find(draft.file->name);
    const ConfigFormat format =
        manifest_entry != nullptr ? manifest_entry->format : format_from_extension(draft.file->name);
    if (!session.dry_run) {
      auto outcome =
          session.call(contract::kSaveDraft,
                       {.address = draft.address,
                        .content = draft.file->content,
                        .format = manifest_entry != nullptr ? std::optional(manifest_entry->format) : std::nullopt,
                        .base_release = draft.base_release,
                        .force = options.force});
      if (!outcome) {
        return fail(std::move(outcome).error().with_context(tr_plural(
            saved.size(), "{} ({} draft saved before it)", "{} ({} drafts saved before it)", name, saved.size())));
      }
      // The draft is saved, whether or not this safeguard works.
      (void)remember_file_base(session, draft.address, std::nullopt);
      digests.push_back({name, format, outcome->md5});
    }
    progress.advance();
    saved.push_back({{"address", name}, {"new", draft.is_new}});
    const std::string change = draft.is_new ? tr("new") : tr("changes");
    if (const auto source = source_names.find(draft.file->name); source != source_names.end()) {
      saved.back().as_object()["source"] = source->second;
      table.add_row({source->second, name, std::string(to_string(format)), change});
    } else {
      table.add_row({change, name});
    }
  }
  if (!session.dry_run) {
    report_stale_import_drafts(session, options, tree, drafts);
    if (auto recorded = record_saved_drafts(options.source_path, options.target_scope, digests); !recorded) {
      session.add_notice(
          tr("{}: export again before you import this directory again", localize_error(recorded.error())));
    }
  }
  const std::size_t count = saved.size(), unchanged = tree.entries.size() - count;
  return session.print({{"drafts", std::move(saved)}, {"unchanged", unchanged}}, [&] {
    return table.render() +
           (session.dry_run
                ? tr_plural(count, "would save {} draft from {}; {} unchanged; nothing was changed\n",
                            "would save {} drafts from {}; {} unchanged; nothing was changed\n", count,
                            options.source_path, unchanged)
                : tr_plural(count, "saved {} draft from {}; {} unchanged\n", "saved {} drafts from {}; {} unchanged\n",
                            count, options.source_path, unchanged));
  });
}

}  // namespace cc::cli
