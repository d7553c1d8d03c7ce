// The part of `diff` that compares two scopes, or one scope at two times, key by key.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "cli/session.h"
#include "contract/configs/compare.h"

namespace cc::cli {

struct DiffOptions {
  std::string left, right;  // `right` is a scope, or a release range of the config `left`
  std::string left_as_of, right_as_of, file, encoding;
  bool include_environment_specific = false, show_text_diff = false, fail_on_diff = false;
  ReadConsistency read_consistency;
};

// The key of a row, with the name of its list item: "routes[2].uri (cart)".
std::string format_diff_key(const contract::KeyDiff& key_diff);

// Formats the two values of a row. In long values, equal parts are replaced by "…" and all differences are kept.
std::pair<std::string, std::string> format_diff_values(const std::optional<std::string>& left,
                                                       const std::optional<std::string>& right);

// Prints the differences, and returns whether there are any.
Result<bool> print_scope_diff(Session& session, DiffOptions options);

}  // namespace cc::cli
