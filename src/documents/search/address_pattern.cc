#include "documents/search/address_pattern.h"

#include "model/name_mappings.h"

namespace cc {

bool matches_address_pattern(std::string_view pattern, std::string_view address) noexcept {
  for (std::size_t slash = pattern.find('/'); slash != std::string_view::npos; slash = pattern.find('/')) {
    const std::size_t end = address.find('/');
    if (end == std::string_view::npos || !matches_wildcards(pattern.substr(0, slash), address.substr(0, end)))
      return false;
    pattern.remove_prefix(slash + 1);
    address.remove_prefix(end + 1);
  }
  return !address.contains('/') && matches_wildcards(pattern, address);
}

std::string_view literal_prefix(std::string_view pattern) noexcept {
  return pattern.substr(0, pattern.find('*'));
}

}  // namespace cc
