// Exports a whole environment or application as a zip.
#pragma once

#include <any>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "base/zip.h"
#include "documents/import/export_manifest.h"
#include "server/service/context.h"

namespace cc::service {

// Produces the zip in pieces, so that memory use does not depend on its size.
class ExportStream {
 public:
  // `prefix`: "dev/", "dev/shop/". All `releases` are below it. `secret_accesses`: of the request that has opened them.
  ExportStream(std::any secret_accesses, std::vector<view::PackedReleasePtr> releases, std::string prefix,
               const std::string& cluster_id);

  // The next piece, `min_bytes` bytes or slightly more; the last one may be shorter. Blocks.
  Result<std::string> next_chunk(std::size_t min_bytes);
  bool is_finished() const { return finished_; }
  std::uint64_t max_config_bytes() const;  // size of the largest config

 private:
  Result<> add(const Release& release);

  const std::any secret_accesses_;
  std::vector<view::PackedReleasePtr> releases_;
  std::size_t next_index_ = 0;
  std::string prefix_;
  ExportManifest manifest_;
  ZipWriter zip_;
  bool finished_ = false;
};
using ExportStreamPtr = std::shared_ptr<ExportStream>;

// Exports the published configs that the caller may read, with secrets masked, as <app>/<cluster>/<name>, or for one
// application as <cluster>/<name>, and kManifestFile with format and revision of each. not_found when the environment
// or application does not exist; exhausted when the total size exceeds limits.transfer.
Task<Result<ExportStreamPtr>> export_configs(ServiceContext& services, const RequestContext& ctx,
                                             const std::string& environment, const std::string& application);
// ExportStream::next_chunk() on a worker thread.
Task<Result<std::string>> read_export_chunk(ServiceContext& services, identity::Owner owner, ExportStream& stream,
                                            std::size_t min_bytes);

}  // namespace cc::service
