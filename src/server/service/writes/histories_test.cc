#include <cstdlib>

#include "base/text/text.h"
#include "server/service/writes/histories_fixture.h"

namespace cc::service {
namespace {

unsigned history_setting(const char* name, unsigned fallback) {
  const char* const value = std::getenv(name);
  return value == nullptr ? fallback : static_cast<unsigned>(parse_uint(value, name).value());
}

// script/soak --histories runs many more.
TEST_F(AuthorHistories, ChangeAKeyOnlyFromWhatItsAuthorSaw) {
  run_histories(history_setting("CC_SEED", 1), history_setting("CC_SEEDS", 60));
}

}  // namespace
}  // namespace cc::service
