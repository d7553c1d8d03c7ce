#include "config_center/detail/key_usage.h"

#include <algorithm>

namespace config_center::detail {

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
                        [&](const std::string& unused) { return (pointer + '/').rfind(unused + '/', 0) == 0; });
  });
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
