// Puts the result of a promotion into a directory that `apply` publishes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "cli/session.h"
#include "contract/configs/promote.h"

namespace cc::cli {

struct PromotedFile {
  std::string name{};                    // Relative to the directory.
  std::optional<std::string> content{};  // Absent if the file is deleted.
  ConfigFormat format = ConfigFormat::text;
};

struct PromotionDirectory {
  Path path{};         // Has the target environment, or the part of it that was exported there.
  bool prune = false;  // Deletes the files of configs that only the target has.
  bool force = false;  // Replaces files that differ from what is published.
};

// Returns the files for the response to a request with `as_files`, and writes nothing. Fails if a content is invalid,
// or if a file has edits that would be lost. Adds a notice for each secret config, because it gets no file.
Result<std::vector<PromotedFile>> plan_promoted_files(Session& session, const PromotionDirectory& directory,
                                                      const contract::PromotionResponse& promotion);

// Writes and deletes the files. Adds those to the directory's manifest whose names do not tell `apply` enough.
Result<> write_promoted_files(const Path& directory, const std::vector<PromotedFile>& files);

}  // namespace cc::cli
