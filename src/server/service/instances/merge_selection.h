// Predicts whether a program that gets merged configs would also get a config that does not exist yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "documents/merge/source_selection.h"

namespace cc::service {

// What select_property_sources() has done for a program, as far as it decides about new configs. Other nodes get it
// with the program's prefix records.
struct MergeSelection {
  // Depends only on what the program asks for. One instance can make several requests. Not sent to other nodes.
  std::uint64_t request_hash = 0;
  std::string cluster{};
  // The sorted hash64() of each address at which a config with keys is used, whether or not there is one.
  std::vector<std::uint64_t> address_hashes{};
  std::vector<std::uint64_t> hidden_hashes{};  // likewise, where another config would take its place
  // The rest is for the names that are found by listing directories, as in MergeOrderQuery. Spring lists none, and then
  // `profiles` is empty.
  std::vector<std::string> names{};
  std::vector<std::string> profiles{}, main_profiles{}, active_profiles{};  // see PropertySourceSelection
  std::vector<std::string> patterns{};                                      // of its MergeDeclaration
  std::string listed_application{};  // all of its configs are considered; empty if the program has named them

  bool operator==(const MergeSelection&) const = default;
  std::size_t size_bytes() const;  // approximate
  // Returns those of `addresses` that the program would merge if one change created them all, with keys. They must be
  // in one application that it reads.
  std::vector<std::string_view> select(std::span<const std::string_view> addresses) const;
};
// Null stands for a program that would read any config.
using MergeSelectionPtr = std::shared_ptr<const MergeSelection>;

// `selection` is the result of `query`. Returns null if it is too large to be kept for each instance.
MergeSelectionPtr make_merge_selection(const PropertySourceQuery& query, const PropertySourceSelection& selection);

}  // namespace cc::service
