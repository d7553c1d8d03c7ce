#include "config_center/detail/key_usage.h"

#include <algorithm>

#include <nlohmann/json.hpp>

namespace config_center::detail {
namespace {

bool is_at_or_below(const std::string& pointer, const std::string& parent) {
  return (pointer + '/').rfind(parent + '/', 0) == 0;
}

}  // namespace

std::string find_misspelling(const KeyUsage& applied, const KeyUsage& next) {
  std::set<std::string> lost, known;
  for (const auto& [member, key] : applied.taken) {
    if (next.missing.count(member)) lost.insert(key);
  }
  if (lost.empty()) return "";
  for (const std::string& key : applied.unused) {
    known.insert(without_indexes(key));
  }
  for (const std::string& key : next.unused) {
    if (!known.count(without_indexes(key))) return *lost.begin() + " is gone, and no field takes the new key " + key;
  }
  return "";
}

bool takes_any(const KeyUsage& keys, const std::vector<std::string>& pointers) {
  return std::any_of(pointers.begin(), pointers.end(), [&](const std::string& pointer) {
    return std::none_of(keys.unused_pointers.begin(), keys.unused_pointers.end(),
                        [&](const std::string& unused) { return is_at_or_below(pointer, unused); });
  });
}

std::vector<std::string> unused_keys_with(const KeyUsage& keys, const std::vector<std::string>& pointers) {
  std::vector<std::string> found;
  for (const std::string& unused : keys.unused_pointers) {
    const auto is_inside = [&](const std::string& pointer) { return is_at_or_below(pointer, unused); };
    if (std::any_of(pointers.begin(), pointers.end(), is_inside)) found.push_back(unused);
  }
  return found;
}

std::string without_values(const std::string& body, const std::vector<std::string>& pointers) {
  auto snapshot = nlohmann::json::parse(body);
  for (const std::string& pointer : pointers) {
    const nlohmann::json::json_pointer path("/values" + pointer);
    if (!snapshot.contains(path)) continue;
    snapshot.at(path) = nullptr;
    if (auto& parent = snapshot.at(path.parent_pointer()); parent.is_object()) parent.erase(path.back());
  }
  return snapshot.dump();
}

std::string without_indexes(const std::string& key) {
  std::string result = key;
  for (std::size_t begin = result.find('['); begin != std::string::npos; begin = result.find('[', begin + 1)) {
    const std::size_t end = result.find_first_not_of("0123456789", begin + 1);
    if (end != std::string::npos && result[end] == ']') result.erase(begin + 1, end - begin - 1);
  }
  return result;
}

}  // namespace config_center::detail
