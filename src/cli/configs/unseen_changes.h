// Keeps a file from undoing what others have published since its user last read or wrote the config (seen_releases.h).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "contract/configs/import_export.h"
#include "model/types.h"

namespace cc::cli {

// What a file is based on, as far as the command line knows. All members are empty if it knows nothing.
struct FileBase {
  // The revision that the config must still have when the file is sent; 0 if it is deleted.
  std::optional<Revision> checked_revision{};
  // The latest release if the file undoes nothing. Otherwise the one that the user has seen, if the file can be merged
  // from it.
  std::optional<ReleaseNumber> release{};
  // Set if the file would undo the change of another user. Names the keys, that user and the way out.
  std::optional<Error> refusal{};
};

// Compares `content`, which was read from `file`, with what others have published. A file of an export is based on that
// export, whatever its user has read since. Sends no request if nothing is known of the file and the config.
Result<FileBase> find_file_base(Session& session, const ConfigAddress& address, const Path& file,
                                std::string_view content);

// Like find_file_base(), but fails with FileBase::refusal.
Result<FileBase> check_file_undoes_nothing(Session& session, const ConfigAddress& address, const Path& file,
                                           std::string_view content);

// Like check_file_undoes_nothing(), for the files of a directory that is no export. `contents` are by address, in
// `scope`.
Result<> check_files_undo_nothing(Session& session, const std::string& scope,
                                  const std::map<std::string, std::string_view>& contents);
// Makes what these files have published, or else what they wait behind, their base.
Result<> remember_applied_files(Session& session, const contract::ImportResponse& result);

// Fails with conflict if `content` lacks an edit that the user has published since `base_release`. The file may take
// that edit back, which a merge would ignore. Edits with `set` were never in a file, and a pipeline's files are not
// checked.
Result<> check_file_has_own_edits(Session& session, const ConfigAddress& address, ReleaseNumber base_release,
                                  std::string_view content);

// For a file that is not published at once: a draft, a change or a gray release. The user may send a revised file after
// others have published, so its base is remembered: `base_release`, or else, if none is known, the latest release,
// the deletion, or that there is no release yet.
Result<> remember_file_base(Session& session, const ConfigAddress& address, std::optional<ReleaseNumber> base_release);

// For --dry-run, after the node has accepted it: returns `content` merged with `published` as the node would, or as it
// is if there is no base or the caller cannot read it.
std::string preview_merge(Session& session, const ConfigAddress& address,
                          const std::optional<PublishedConfig>& published, std::optional<ReleaseNumber> base_release,
                          std::string content);

// Needs the option --file.
void add_base_release_option(CLI::App& command, std::optional<ReleaseNumber>& release);

}  // namespace cc::cli
