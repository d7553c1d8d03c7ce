#include "documents/diff/diff_budget.h"

#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

bool admits(DiffBudget& budget, const std::string& yaml) {
  return budget.try_consume(ConfigFormat::yaml, yaml, ConfigFormat::yaml, yaml);
}

TEST(DiffBudget, RefusesAShortTextWithManyKeysAndKeepsRoomForOthers) {
  std::string aliases = "l0: &l0 [0,0,0,0,0,0,0,0,0,0]\n";
  for (int i = 1; i < 5; ++i)
    aliases += fmt::format("l{0}: &l{0} [{1},{1},{1},{1},{1},{1},{1},{1},{1},{1}]\n", i, fmt::format("*l{}", i - 1));
  DiffBudget budget(4u << 20);
  EXPECT_FALSE(admits(budget, aliases));
  EXPECT_TRUE(admits(budget, "a: 1\n"));
}

TEST(DiffBudget, LimitsEachDocumentAndTheirSum) {
  const std::string text = "a: " + std::string(997, 'x');
  DiffBudget budget(5000, 1000);
  EXPECT_FALSE(admits(budget, text + "x"));
  EXPECT_TRUE(admits(budget, text));
  EXPECT_TRUE(admits(budget, text));
  EXPECT_FALSE(admits(budget, text));
}

}  // namespace
}  // namespace cc
