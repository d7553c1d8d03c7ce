#include "cli/releases/transfer/import_drafts.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/zip.h"
#include "base/text/table.h"
#include "cli/address.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/release_output.h"
#include "cli/releases/older_drafts.h"
#include "cli/releases/transfer/folder_revisions.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/releases.h"
#include "documents/formats/env.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

struct DraftToSave {
  ConfigKey key;
  const ZipEntry* file = nullptr;
  bool is_new = false;
  std::optional<Version> base_version{};  // the exported release; absent: the newest
};

// The version of the config at the revision of the export. nullopt if it is the newest one, or unknown.
Result<std::optional<Version>> exported_version(Session& session, const ConfigKey& key, const Published& before,
                                                const ManifestEntry* listed) {
  if (listed == nullptr || listed->revision == 0 || listed->revision == before.revision) return std::nullopt;
  TRY(const auto history, session.list(contract::kReadHistory, {.key = key}));
  for (const ReleaseInfo& each : history)
    if (each.revision == listed->revision) return each.version;
  return std::nullopt;
}

// The configs whose content differs from the published one. Returns conflict, before anything is saved, if another user
// has a draft of one of them.
Result<std::vector<DraftToSave>> drafts_to_save(Session& session, const ImportOptions& options, const Tree& tree) {
  std::vector<DraftToSave> out;
  Progress progress(translated("comparing"), tree.entries.size());
  for (const ZipEntry& each : tree.entries) {
    TRY(ConfigKey key, parse_key(fmt::format("{}/{}", options.where, each.name)));
    TRY(const auto before, published(session, key));
    progress.advance();
    if (before && before->content == each.content) continue;
    const ManifestEntry* const listed = tree.listing.find(each.name);
    if (listed != nullptr && listed->secret && !(before && before->secret)) {
      return fail(Code::invalid_argument, translated("{} is secret in the source, but its draft would not be: import "
                                                     "it without --draft, or with --change-request TITLE",
                                                     key.to_string()));
    }
    DraftToSave draft{.key = std::move(key), .file = &each, .is_new = !before};
    if (before && !options.force) {
      TRY(draft.base_version, exported_version(session, draft.key, *before, listed));
    }
    if (!options.force) TRYV(check_draft_is_own(session, draft.key));
    out.push_back(std::move(draft));
  }
  return out;
}

// Names own drafts of configs that are equal now, such as those of an earlier import of the same folder.
void find_older_drafts(Session& session, const ImportOptions& options, const Tree& tree,
                       const std::vector<DraftToSave>& saved) {
  std::set<std::string> equal;
  for (const ZipEntry& each : tree.entries)
    equal.insert(fmt::format("{}/{}", options.where, each.name));
  for (const DraftToSave& draft : saved)
    equal.erase(draft.key.to_string());
  if (equal.empty()) return;
  const auto where = parse_where(options.where);
  if (!where) return;
  if (const auto drafts = session.list(contract::kListDrafts, {*where}))
    name_older_drafts(session, *drafts, [&](const std::string& key) { return equal.contains(key); });
}

}  // namespace

Result<> check_no_new_data_keys(Session& session, const ImportOptions& options, const Tree& tree) {
  for (const ZipEntry& each : tree.entries) {
    const ManifestEntry* const listed = tree.listing.find(each.name);
    if (listed == nullptr || listed->encrypted_data_key.empty()) continue;
    TRY(const ConfigKey key, parse_key(fmt::format("{}/{}", options.where, each.name)));
    TRY(const auto before, published(session, key));
    const bool is_published =
        before && (before->masked ? before->revision == listed->revision : before->content == each.content);
    if (!is_published) return fail(errors::DataKeyWouldBeLost{.key = key.to_string()});
  }
  return {};
}

Result<> save_drafts(Session& session, const ImportOptions& options, const Tree& tree, const Sources& sources) {
  TRY(const std::vector<DraftToSave> drafts, drafts_to_save(session, options, tree));
  boost::json::array saved;
  std::vector<NotedDraft> noted;
  Table table(sources.empty() ? columns({"DRAFT", "CONFIG"}) : columns({"SOURCE", "CONFIG", "FORMAT", "DRAFT"}));
  Progress progress(translated("saving drafts"), drafts.size());
  for (const DraftToSave& draft : drafts) {
    const std::string name = draft.key.to_string();
    const ManifestEntry* const listed = tree.listing.find(draft.file->name);
    const Format format =
        listed != nullptr ? listed->format : format_of_new_config(draft.file->name, draft.file->content);
    if (!session.dry_run) {
      auto outcome = session.call(contract::kSaveDraft,
                                  {.key = draft.key,
                                   .content = draft.file->content,
                                   .format = listed != nullptr ? std::optional(listed->format) : std::nullopt,
                                   .base_version = draft.base_version,
                                   .force = options.force});
      if (!outcome) {
        return fail(std::move(outcome).error().with_context(translated_plural(
            saved.size(), "{} ({} draft saved before it)", "{} ({} drafts saved before it)", name, saved.size())));
      }
      noted.push_back({name, format, outcome->md5});
    }
    progress.advance();
    saved.push_back({{"key", name}, {"new", draft.is_new}});
    const std::string change = draft.is_new ? translated("new") : translated("changes");
    if (const auto source = sources.find(draft.file->name); source != sources.end()) {
      saved.back().as_object()["source"] = source->second;
      table.add({source->second, name, std::string(to_string(format)), change});
    } else {
      table.add({change, name});
    }
  }
  if (!session.dry_run) {
    find_older_drafts(session, options, tree, drafts);
    if (auto done = note_drafts(options.from, options.where, noted); !done) {
      if (!session.notice.empty()) session.notice += '\n';
      session.notice +=
          translated("{}: export again before you import this folder again", translated_error(done.error()));
    }
  }
  const std::size_t count = saved.size(), equal = tree.entries.size() - count;
  return session.print({{"drafts", std::move(saved)}, {"unchanged", equal}}, [&] {
    return table.to_text() +
           (session.dry_run
                ? translated_plural(count, "would save {} draft from {}; {} unchanged; nothing was changed\n",
                                    "would save {} drafts from {}; {} unchanged; nothing was changed\n", count,
                                    options.from, equal)
                : translated_plural(count, "saved {} draft from {}; {} unchanged\n",
                                    "saved {} drafts from {}; {} unchanged\n", count, options.from, equal));
  });
}

}  // namespace cc::cli
