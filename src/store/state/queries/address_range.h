// The keys that a ConfigFilter selects, and an iteration over them: a range query as far as the filter is a prefix, and
// a seek to the next possible key after a long run of others.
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

class AddressRange {
 public:
  explicit AddressRange(const ConfigFilter& filter) : filter_(filter) {}

  // Calls `visitor(rows)` for all selected rows after `after_address`, in order of key, until it returns false. The
  // first column is the key. `seek(key)` must query all rows from a key on, in order of key. Text search in the content
  // is up to `visitor`.
  template <class SeekFn, class Visitor>
  void scan(const std::string& after_address, const SeekFn& seek, const Visitor& visitor) const;
  bool contains(std::string_view address) const { return matches_parts(address) && matches_text(address); }

 private:
  static constexpr int kMaxSkippedBeforeSeek = 16;  // a seek costs about as much as ten steps

  std::string start_address(const std::string& after_address) const;
  bool matches_parts(std::string_view address) const;  // all conditions except text
  bool matches_text(std::string_view address) const;
  // The smallest key after a key that does not match, for which matches_parts() may be true.
  std::optional<std::string> next_candidate_address(std::string_view address) const;

  const ConfigFilter& filter_;
};

template <class SeekFn, class Visitor>
void AddressRange::scan(const std::string& after_address, const SeekFn& seek, const Visitor& visitor) const {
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
