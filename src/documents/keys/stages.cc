#include "documents/keys/stages.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

std::string_view find_stage_row(std::string_view word) {
  constexpr auto kStages = std::to_array<std::string_view>(
      {"prd production prod", "stag stg stage staging", "develop development dev", "tst testing test",
       "preproduction pre-production pre-prod preprod", "non-prod nonprod", "sbx sandbox", "qa", "uat"});
  const auto* const row =
      std::ranges::find_if(kStages, [&](std::string_view spellings) { return is_in_word_list(word, spellings); });
  return row != kStages.end() ? *row : std::string_view();
}

}  // namespace

std::vector<std::string_view> list_stage_spellings(std::string_view word) {
  std::vector<std::string_view> spellings;
  if (const std::string_view row = find_stage_row(word); !row.empty()) {
    for (const std::string_view spelling : split(row, ' '))
      spellings.push_back(spelling);
  }
  return spellings;
}

std::string_view find_stage(std::string_view word) {
  const std::string_view row = find_stage_row(word);
  return row.substr(row.rfind(' ') + 1);  // npos + 1 is 0.
}

}  // namespace cc
