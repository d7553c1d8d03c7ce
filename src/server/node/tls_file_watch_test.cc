#include "server/node/tls_file_watch.h"

#include <gtest/gtest.h>

namespace cc::node {
namespace {

using Due = TlsFileWatch::Due;

class TlsFileWatchTest : public testing::Test {
 protected:
  TempDirectory folder_;
  const Path certificate_ = folder_.path() / "tls.crt", key_ = folder_.path() / "tls.key";
  TlsFileWatch watch_{{certificate_, key_, ""}};
};

TEST_F(TlsFileWatchTest, ReportsAChangeOnceWhenTheFilesHaveStoppedChanging) {
  EXPECT_EQ(watch_.check(), Due::nothing);
  ASSERT_TRUE(write_file(certificate_, "new"));
  EXPECT_EQ(watch_.check(), Due::nothing);
  ASSERT_TRUE(write_file(key_, "new"));
  EXPECT_EQ(watch_.check(), Due::nothing);
  EXPECT_EQ(watch_.check(), Due::reload);
  watch_.loaded(true);
  ASSERT_TRUE(write_file(key_, "new"));
  for (unsigned i = 0; i <= TlsFileWatch::kChecksUntilRetry; ++i)
    EXPECT_EQ(watch_.check(), Due::nothing);
}

TEST_F(TlsFileWatchTest, TriesRefusedFilesAgain) {
  watch_.loaded(false);
  for (unsigned i = 1; i < TlsFileWatch::kChecksUntilRetry; ++i)
    EXPECT_EQ(watch_.check(), Due::nothing);
  EXPECT_EQ(watch_.check(), Due::retry);
}

}  // namespace
}  // namespace cc::node
