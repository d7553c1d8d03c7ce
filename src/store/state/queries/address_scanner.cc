#include "store/state/queries/address_scanner.h"

#include <array>

namespace cc::state {
namespace {

std::array<const std::string*, 3> filter_segments(const ConfigFilter& filter) {
  return {&filter.environment, &filter.application, &filter.cluster};
}

bool matches_segment(const std::string& expected, std::string_view part) {
  return expected.empty() || expected == part;
}

// Returns the first `head` bytes of `address` followed by `expected`, if that sorts after `address`. Otherwise returns
// the first string after all addresses with that prefix, which ends with '/'.
std::optional<std::string> next_seek_target(std::string_view address, std::size_t head, const std::string& expected) {
  std::string next(address.substr(0, head));
  if (address.substr(head) < expected) return next + expected;
  if (next.empty()) return std::nullopt;
  next.back() = '/' + 1;
  return next;
}

}  // namespace

std::string AddressScanner::start_address(const std::string& after_address) const {
  if (!after_address.empty()) return after_address + '\0';  // the smallest greater string
  std::string from;
  for (const std::string* expected : filter_segments(filter_)) {
    if (expected->empty()) return from;
    from += *expected + '/';
  }
  return from + filter_.name_prefix;
}

bool AddressScanner::matches_parts(std::string_view address) const {
  const ConfigAddressParts parts = split_config_address(address);
  return matches_segment(filter_.environment, parts.environment) &&
         matches_segment(filter_.application, parts.application) && matches_segment(filter_.cluster, parts.cluster) &&
         parts.name.starts_with(filter_.name_prefix);
}

bool AddressScanner::matches_text(std::string_view address) const {
  return filter_.search_target != ConfigFilter::SearchTarget::names || address.contains(filter_.search_text);
}

std::optional<std::string> AddressScanner::next_candidate_address(std::string_view address) const {
  std::size_t head = 0;  // the address matches up to this offset
  for (const std::string* expected : filter_segments(filter_)) {
    const std::size_t slash = address.find('/', head);
    if (!expected->empty() && address.substr(head, slash - head) != *expected)
      return next_seek_target(address, head, *expected + '/');
    head = slash + 1;
  }
  return next_seek_target(address, head, filter_.name_prefix);
}

}  // namespace cc::state
