#include <cstdlib>

#include "base/test_source_path.h"
#include "store/state/changes/history_fixture.h"

namespace cc::state {
namespace {

TEST_F(RandomHistories, MatchTheModel) {
  run_histories(1, 200);
}

// tests/cluster/test_change_histories.py replays this file. Set CC_TEST_UPDATE_GOLDEN to write it again.
TEST_F(RandomHistories, HaveASampleForRealNodes) {
  std::string sample;
  for (unsigned seed = 1; seed <= 8 && !HasFailure(); ++seed) {
    run_history(seed, true);
    for (const boost::json::value& action : actions)
      sample += boost::json::serialize(boost::json::array{"app-" + std::to_string(seed), action}) + "\n";
  }
  const Path golden = source_path("tests/data/change_histories.jsonl");
  if (std::getenv("CC_TEST_UPDATE_GOLDEN") != nullptr) ASSERT_TRUE(write_file(golden, sample));
  EXPECT_TRUE(read_file(golden).value_or("") == sample);
}

}  // namespace
}  // namespace cc::state
