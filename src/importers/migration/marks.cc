#include "importers/migration/marks.h"

#include "contract/configs/migration.h"

namespace cc::importers {

Result<> Marks::load() {
  TRY(const auto marks, target_->list_all(contract::kListImportMarks));
  for (const auto& [name, value] : marks) {
    if (const std::size_t slash = name.find('/'); slash != std::string::npos)
      values_[name.substr(0, slash)].emplace(name.substr(slash + 1), value);
  }
  is_loaded_ = true;
  return {};
}

std::string Marks::get(const std::string& name) const {
  const auto own = values_.find(migration_);
  return own != values_.end() && own->second.contains(name) ? own->second.at(name) : "";
}

std::map<std::string, std::string> Marks::list_by_prefix(const std::string& prefix) const {
  std::map<std::string, std::string> found;
  const auto own = values_.find(migration_);
  if (own == values_.end()) return found;
  for (auto it = own->second.lower_bound(prefix); it != own->second.end() && it->first.starts_with(prefix); ++it)
    found.emplace(it->first.substr(prefix.size()), it->second);
  return found;
}

std::vector<std::string> Marks::find_others(const std::string& name) const {
  std::vector<std::string> others;
  for (const auto& [migration, marks] : values_) {
    if (migration != migration_ && marks.contains(name)) others.push_back(migration);
  }
  return others;
}

std::string Marks::find_foreign_owner(const std::string& name) const {
  const std::vector<std::string> others = find_others(name);
  return others.empty() || !get(name).empty() ? "" : others.front();
}

Result<> Marks::set(const std::string& name, const std::string& value) {
  constexpr std::size_t kBatchSize = 20;
  if (get(name) == value) return {};
  values_[migration_][name] = value;
  if (value.empty()) values_[migration_].erase(name);
  pending_.push_back({migration_ + '/' + name, value});
  return pending_.size() < kBatchSize ? Result<>() : flush();
}

Result<> Marks::flush() {
  if (is_loaded_ && !pending_.empty() && !target_->is_dry_run)
    TRYV(target_->call(contract::kPutImportMarks, {pending_}));
  pending_.clear();
  return {};
}

}  // namespace cc::importers
