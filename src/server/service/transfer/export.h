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

// Produces the zip in chunks, so that it is never held in memory as a whole. Not thread-safe.
class ExportStream {
 public:
  // All `releases` must be under `address_prefix`, such as "dev/" or "dev/shop/". Secrets are masked unless they were
  // revealed in `secret_accesses`.
  ExportStream(std::any secret_accesses, std::vector<view::PackedReleasePtr> releases, std::string address_prefix,
               const std::string& cluster_id);

  // Returns the next chunk, which has at least `min_bytes` unless it is the last. Blocks.
  Result<std::string> next_chunk(std::size_t min_bytes);
  bool is_finished() const { return finished_; }
  std::uint64_t largest_config_bytes() const;  // only valid before the first next_chunk()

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

// Exports the published configs that the caller may read. Secret ones are masked, unless `reveals` is set and the
// caller may see them. Encrypted values stay encrypted. Files are named <app>/<cluster>/<name>, or <cluster>/<name> for
// a single application. kExportManifestFileName lists their formats and revisions. Fails with not_found if the
// environment or application does not exist, and with exhausted if the total size exceeds limits.transfer.
Task<Result<ExportStreamPtr>> export_configs(ServiceContext& services, const RequestContext& ctx,
                                             const std::string& environment, const std::string& application,
                                             bool reveals);
// Runs ExportStream::next_chunk() on a worker thread.
Task<Result<std::string>> read_export_chunk(ServiceContext& services, identity::QuotaOwner owner, ExportStream& stream,
                                            std::size_t min_bytes);

}  // namespace cc::service
