#include "restart_keys.h"

#include <algorithm>
#include <iterator>

#include <nlohmann/json.hpp>

namespace config_center::detail {
namespace {

constexpr std::size_t kMaxReported = 20;

using Leaves = std::set<std::pair<std::string, std::string>>;

void add_leaves(Leaves& leaves, const nlohmann::json& values, const std::string& parent,
                const std::vector<std::string>& prefixes) {
  for (const auto& member : values.items()) {
    const std::string key = parent + member.key();
    const auto covers = [&](const std::string& prefix) { return (key + ".").rfind(prefix + ".", 0) == 0; };
    if (member.value().is_object()) {
      add_leaves(leaves, member.value(), key + ".", prefixes);
    } else if (!member.value().is_null() && std::any_of(prefixes.begin(), prefixes.end(), covers)) {
      leaves.emplace(key, member.value().dump());
    }
  }
}

}  // namespace

std::vector<std::string> RestartKeys::update(const RawSnapshot& snapshot) {
  if (settings_.restart_keys.empty()) return {};
  Leaves leaves, different;
  add_leaves(leaves, nlohmann::json::parse(snapshot.body).at("values"), "", settings_.restart_keys);
  if (!first_) first_ = leaves;
  std::set_symmetric_difference(first_->begin(), first_->end(), leaves.begin(), leaves.end(),
                                std::inserter(different, different.end()));

  const auto earlier = std::exchange(changed_, {});
  std::vector<std::string> reported;
  std::string added;
  for (const auto& [key, value] : different) {
    if (!changed_.insert(key).second) continue;
    if (reported.size() < kMaxReported) reported.push_back(key);
    if (!earlier.count(key)) added += (added.empty() ? "" : ", ") + key;
  }
  if (!added.empty()) log(settings_.logger, Level::warning, "These keys have changed, and need a restart: " + added);
  return reported;
}

}  // namespace config_center::detail
