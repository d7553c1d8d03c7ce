#include "documents/keys/stages.h"

#include <array>
#include <span>

#include "documents/keys/word_list.h"

namespace cc {
namespace {

std::span<const std::string_view> find_stage_row(std::string_view word) {
  static constexpr std::array kStages{WordList("prd production prod"),
                                      WordList("stag stg stage staging"),
                                      WordList("develop development dev"),
                                      WordList("tst testing test"),
                                      WordList("preproduction pre-production pre-prod preprod"),
                                      WordList("non-prod nonprod"),
                                      WordList("sbx sandbox"),
                                      WordList("qa"),
                                      WordList("uat")};
  for (const WordList& spellings : kStages)
    if (spellings.contains(word)) return spellings.words();
  return {};
}

}  // namespace

std::vector<std::string_view> list_stage_spellings(std::string_view word) {
  const auto row = find_stage_row(word);
  return {row.begin(), row.end()};
}

std::string_view find_stage(std::string_view word) {
  const auto row = find_stage_row(word);
  return row.empty() ? std::string_view() : row.back();
}

}  // namespace cc
