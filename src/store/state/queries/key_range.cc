#include "store/state/queries/key_range.h"

#include <array>

namespace cc::state {
namespace {

std::array<const std::string*, 3> parts_of_filter(const ConfigFilter& filter) {
  return {&filter.environment, &filter.application, &filter.cluster};
}

bool agrees(const std::string& wanted, std::string_view part) {
  return wanted.empty() || wanted == part;
}

// The key with `wanted` from `head` on, if that is greater than the key. Otherwise the first key after all keys with
// this head, which ends with '/'.
std::optional<std::string> behind(std::string_view key, std::size_t head, const std::string& wanted) {
  std::string next(key.substr(0, head));
  if (key.substr(head) < wanted) return next + wanted;
  if (next.empty()) return std::nullopt;
  next.back() = '/' + 1;
  return next;
}

}  // namespace

std::string KeyRange::start(const std::string& after) const {
  if (!after.empty()) return after + '\0';  // the first text after the key
  std::string from;
  for (const std::string* wanted : parts_of_filter(filter_)) {
    if (wanted->empty()) return from;
    from += *wanted + '/';
  }
  return from + filter_.prefix;
}

bool KeyRange::matches_parts(std::string_view key) const {
  const KeyParts parts = parts_of(key);
  return agrees(filter_.environment, parts.environment) && agrees(filter_.application, parts.application) &&
         agrees(filter_.cluster, parts.cluster) && parts.name.starts_with(filter_.prefix);
}

bool KeyRange::has_text(std::string_view key) const {
  return filter_.in != ConfigFilter::In::names || key.contains(filter_.text);
}

std::optional<std::string> KeyRange::next_match(std::string_view key) const {
  std::size_t head = 0;  // the key matches up to this position
  for (const std::string* wanted : parts_of_filter(filter_)) {
    const std::size_t slash = key.find('/', head);
    if (!wanted->empty() && key.substr(head, slash - head) != *wanted) return behind(key, head, *wanted + '/');
    head = slash + 1;
  }
  return behind(key, head, filter_.prefix);
}

}  // namespace cc::state
