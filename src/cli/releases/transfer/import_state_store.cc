#include "cli/releases/transfer/import_state_store.h"

#include "contract/configs/migration.h"

namespace cc::cli {

Result<> ImportStateStore::load() {
  TRY(const auto marks, session_.list_all(contract::kListImportMarks, {.prefix = prefix_}, {}, {"strong", ""}));
  for (const ImportCheckpoint& mark : marks)
    values_.emplace(mark.name.substr(prefix_.size()), mark.value);
  is_loaded_ = true;
  return {};
}

std::string ImportStateStore::get(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

std::map<std::string, std::string> ImportStateStore::list_by_prefix(const std::string& prefix) const {
  std::map<std::string, std::string> out;
  for (auto it = values_.lower_bound(prefix); it != values_.end() && it->first.starts_with(prefix); ++it) {
    if (!it->second.empty()) out.emplace(it->first.substr(prefix.size()), it->second);
  }
  return out;
}

Result<> ImportStateStore::set(const std::string& name, const std::string& value) {
  constexpr std::size_t kBatchSize = 20;
  if (get(name) == value) return {};
  values_[name] = value;
  pending_.push_back({prefix_ + name, value});
  return pending_.size() < kBatchSize ? Result<>() : flush();
}

Result<> ImportStateStore::flush() {
  if (is_loaded_ && !pending_.empty() && !session_.dry_run) TRYV(session_.call(contract::kPutImportMarks, {pending_}));
  pending_.clear();
  return {};
}

}  // namespace cc::cli
