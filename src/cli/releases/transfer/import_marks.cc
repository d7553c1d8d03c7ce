#include "cli/releases/transfer/import_marks.h"

#include "contract/configs/imports.h"

namespace cc::cli {

Result<> ImportMarks::load() {
  TRY(const auto all, session_.list(contract::kListImportMarks, {.prefix = prefix_}, {}, {"strong", ""}));
  for (const ImportMark& each : all)
    values_.emplace(each.name.substr(prefix_.size()), each.value);
  is_loaded_ = true;
  return {};
}

std::string ImportMarks::value_of(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

std::map<std::string, std::string> ImportMarks::below(const std::string& prefix) const {
  std::map<std::string, std::string> out;
  for (auto each = values_.lower_bound(prefix); each != values_.end() && each->first.starts_with(prefix); ++each) {
    if (!each->second.empty()) out.emplace(each->first.substr(prefix.size()), each->second);
  }
  return out;
}

Result<> ImportMarks::set(const std::string& name, const std::string& value) {
  constexpr std::size_t kBatch = 20;
  if (value_of(name) == value) return {};
  values_[name] = value;
  pending_.push_back({prefix_ + name, value});
  return pending_.size() < kBatch ? Result<>() : store();
}

Result<> ImportMarks::store() {
  if (is_loaded_ && !pending_.empty() && !session_.dry_run) TRYV(session_.call(contract::kPutImportMarks, {pending_}));
  pending_.clear();
  return {};
}

}  // namespace cc::cli
