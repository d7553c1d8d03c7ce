#include "store/state/changes/history_fixture.h"

namespace cc::state {
namespace {

TEST_F(RandomHistories, MatchTheModelTenThousandTimes) {
  run_histories(1000, 10'000);
}

}  // namespace
}  // namespace cc::state
