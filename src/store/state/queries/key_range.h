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

inline bool is_visible(const Visible& visible, std::string_view key) {
  return !visible || visible(ConfigKey::of(parts_of(key)));
}

class KeyRange {
 public:
  explicit KeyRange(const ConfigFilter& filter) : filter_(filter) {}

  // Calls `each(rows)` for all selected rows after `after`, in order of key, until it returns false. The first column
  // is the key. `rows_from(key)` must query all rows from a key on, in order of key. Text search in the content is up
  // to `each`.
  template <class RowsFrom, class Each>
  void walk(const std::string& after, const RowsFrom& rows_from, const Each& each) const;
  bool contains(std::string_view key) const { return matches_parts(key) && has_text(key); }

 private:
  static constexpr int kPassedBeforeSeeking = 16;  // a seek costs about as much as ten steps

  std::string start(const std::string& after) const;
  bool matches_parts(std::string_view key) const;  // all conditions except text
  bool has_text(std::string_view key) const;
  // The smallest key after a key that does not match, for which matches_parts() may be true.
  std::optional<std::string> next_match(std::string_view key) const;

  const ConfigFilter& filter_;
};

template <class RowsFrom, class Each>
void KeyRange::walk(const std::string& after, const RowsFrom& rows_from, const Each& each) const {
  for (std::optional<std::string> from = start(after); from;) {
    Rows rows = rows_from(*std::exchange(from, std::nullopt));
    for (int passed = 0; passed < kPassedBeforeSeeking && rows.next();) {
      const std::string_view key = rows.view(0);
      if (matches_parts(key)) {
        passed = 0;
        if (has_text(key) && !each(rows)) return;
      } else if (++passed == kPassedBeforeSeeking) {
        from = next_match(key);
      }
    }
  }
}

}  // namespace cc::state
