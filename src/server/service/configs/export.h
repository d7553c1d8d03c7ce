// Exports a whole environment or application as a zip.
#pragma once

#include <any>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "base/system/zip.h"
#include "documents/import/export_manifest.h"
#include "server/service/context.h"

namespace cc::service {

// Produces the zip in pieces, so that memory use does not depend on its size.
class Export {
 public:
  // `place`: "dev/", "dev/shop/". All `releases` are below it. `note`: of the request that has opened them.
  Export(std::any note, std::vector<view::PackedPtr> releases, std::string place, const std::string& cluster_id);

  // The next piece, `enough` bytes or slightly more; the last one may be shorter. Blocks.
  Result<std::string> next(std::size_t enough);
  bool finished() const { return finished_; }
  std::uint64_t largest() const;  // size of the largest config

 private:
  Result<> add(const Release& release);

  const std::any note_;
  std::vector<view::PackedPtr> releases_;
  std::size_t next_ = 0;
  std::string place_;
  ExportManifest listing_;
  ZipWriter zip_;
  bool finished_ = false;
};
using ExportPtr = std::shared_ptr<Export>;

// Exports the published configs that the caller may read, with secrets masked, as <app>/<cluster>/<name>, or for one
// application as <cluster>/<name>, and kManifestFile with format and revision of each. not_found when the environment
// or application does not exist; exhausted when the total size exceeds limits.transfer.
Task<Result<ExportPtr>> export_configs(Context& context, const Call& call, const std::string& environment,
                                       const std::string& application);
// Export::next() on a worker thread.
Task<Result<std::string>> next_piece(Context& context, identity::Owner owner, Export& from, std::size_t enough);

}  // namespace cc::service
