#include "server/service/transfer/import_batches.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace cc::service {
namespace {

// The log applies so many in a few milliseconds.
constexpr std::size_t kMaxFilesPerBatch = 50;

}  // namespace

std::vector<ImportFiles> divide_import(const identity::Caller& caller, const ImportFiles& files) {
  if (files.empty()) return {};
  const auto changes =
      std::ranges::count_if(files, [&](const ImportFile* file) { return !leaves_unchanged(caller, *file); });
  if (std::cmp_less_equal(changes, kMaxChangesOfUndividedImport)) return {files};
  std::map<std::pair<bool, std::string_view>, ImportFiles> applications;
  for (const ImportFile* const file : files) {
    const std::string_view application = file->edit.address.application;
    applications[{application != caller.shared_application, application}].push_back(file);
  }
  std::vector<ImportFiles> batches;
  for (const auto& [order, own] : applications) {
    if (batches.empty() || batches.back().size() + own.size() > kMaxFilesPerBatch) batches.emplace_back();
    batches.back().insert(batches.back().end(), own.begin(), own.end());
  }
  return batches;
}

}  // namespace cc::service
