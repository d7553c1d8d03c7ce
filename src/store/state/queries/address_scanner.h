// Iterates over the addresses that a ConfigFilter selects, as a skip scan: it starts at the filter's prefix, and seeks
// to the next possible match after a long run of mismatches.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "store/state/queries/queries.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

inline bool is_visible(const VisibilityFilter& visibility_filter, std::string_view address) {
  return !visibility_filter || visibility_filter(ConfigAddress::from_parts(split_config_address(address)));
}

class AddressScanner {
 public:
  // `filter` must outlive this object.
  explicit AddressScanner(const ConfigFilter& filter) : filter_(filter) {}

  // Calls `visitor(rows)` for each selected row after `after_address` until it returns false. `seek(address)` must
  // return all rows from that address on, sorted by address, which is their first column. Searching contents is left to
  // `visitor`.
  template <class SeekFn, class Visitor>
  void scan(const std::string& after_address, const SeekFn& seek, const Visitor& visitor) const;
  bool matches_filter(std::string_view address) const { return matches_parts(address) && matches_text(address); }

 private:
  static constexpr int kMaxSkippedBeforeSeek = 16;  // a seek costs about as much as ten steps

  std::string start_address(const std::string& after_address) const;
  bool matches_parts(std::string_view address) const;  // all conditions except text
  bool matches_text(std::string_view address) const;
  // Given an address that does not match, returns the next one for which matches_parts() may be true, if any.
  std::optional<std::string> next_candidate_address(std::string_view address) const;

  const ConfigFilter& filter_;
};

template <class SeekFn, class Visitor>
void AddressScanner::scan(const std::string& after_address, const SeekFn& seek, const Visitor& visitor) const {
  for (std::optional<std::string> from = start_address(after_address); from;) {
    RowCursor rows = seek(*std::exchange(from, std::nullopt));
    for (int skipped = 0; skipped < kMaxSkippedBeforeSeek && rows.next();) {
      const std::string_view address = rows.get_string_view(0);
      if (matches_parts(address)) {
        skipped = 0;
        if (matches_text(address) && !visitor(rows)) return;
      } else if (++skipped == kMaxSkippedBeforeSeek) {
        from = next_candidate_address(address);
      }
    }
  }
}

}  // namespace cc::state
