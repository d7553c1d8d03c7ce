// Keeps the revisions of an exported folder up to date (folder_manifest.h), so that changes made with the folder are
// not conflicts later. All functions do nothing for a folder that was not exported from `where`, and for other files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "cli/session.h"
#include "contract/configs/transfer.h"

namespace cc::cli {

// After an import: the imported revisions are the new base. `outcome`: the response of the server.
Result<> note_revisions(const Path& folder, std::string_view where, const contract::Imported& outcome);

// After a change request: the proposed contents become the base when they are published, see renew_revisions().
// `outcome`: the response to the dry run of the import.
Result<> note_proposal(const Path& folder, std::string_view where, const contract::Imported& outcome);

struct NotedDraft {
  std::string key;
  Format format = Format::text;
  std::string md5;
};
// The same after saving drafts.
Result<> note_drafts(const Path& folder, std::string_view where, const std::vector<NotedDraft>& drafts);

// Must be called before the revisions are used. If proposed contents were published since, the folder is based on these
// releases.
Result<> renew_revisions(Session& session, const Path& folder);

}  // namespace cc::cli
