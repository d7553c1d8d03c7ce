// Keeps the revisions of an exported directory up to date (directory_manifest.h), so that changes made with the
// directory are not conflicts later. All functions do nothing for a directory that was not exported from `scope`, and
// for other files.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "cli/session.h"
#include "contract/configs/import_export.h"

namespace cc::cli {

// The revisions of the published configs by address.
Result<std::map<std::string, Revision>> fetch_current_revisions(Session& session, const std::string& scope);

// Makes the revisions in the server's `import_result` the new base. What is not published yet becomes the base
// when it is; see refresh_base_revisions().
Result<> record_imported_revisions(const Path& directory, std::string_view scope,
                                   const contract::ImportResponse& import_result);

struct DraftDigest {
  std::string address;
  ConfigFormat format = ConfigFormat::text;
  std::string md5;
};
// Like record_imported_revisions(), but for contents saved as drafts.
Result<> record_saved_drafts(const Path& directory, std::string_view scope, const std::vector<DraftDigest>& drafts);

// For a single file that is sent to the config from which it was exported. Pipelines have their own check.
Result<std::optional<Revision>> find_exported_revision(Session& session, const Path& file,
                                                       const ConfigAddress& address);
// Makes `revision`, which has exactly `content`, the base of such a file.
Result<> record_published_file(const Path& file, const ConfigAddress& address, Revision revision,
                               std::string_view content);

// Must be called before the revisions are used. If proposed contents were published since, the directory is based on
// these releases.
Result<> refresh_base_revisions(Session& session, const Path& directory);

}  // namespace cc::cli
