#include "server/node/tls_file_watcher.h"

#include <gtest/gtest.h>

namespace cc::node {
namespace {

using Due = TlsFileWatcher::Action;

class TlsFileWatcherTest : public testing::Test {
 protected:
  TempDirectory directory_;
  const Path certificate_ = directory_.path() / "tls.crt", key_ = directory_.path() / "tls.key";
  TlsFileWatcher watch_{{certificate_, key_, ""}};
};

TEST_F(TlsFileWatcherTest, ReportsAChangeOnceWhenTheFilesHaveStoppedChanging) {
  EXPECT_EQ(watch_.poll(), Due::none);
  ASSERT_TRUE(write_file(certificate_, "new"));
  EXPECT_EQ(watch_.poll(), Due::none);
  ASSERT_TRUE(write_file(key_, "new"));
  EXPECT_EQ(watch_.poll(), Due::none);
  EXPECT_EQ(watch_.poll(), Due::reload);
  watch_.record_load_result(true);
  ASSERT_TRUE(write_file(key_, "new"));
  for (unsigned i = 0; i <= TlsFileWatcher::kPollsUntilRetry; ++i)
    EXPECT_EQ(watch_.poll(), Due::none);
}

TEST_F(TlsFileWatcherTest, TriesRefusedFilesAgain) {
  watch_.record_load_result(false);
  for (unsigned i = 1; i < TlsFileWatcher::kPollsUntilRetry; ++i)
    EXPECT_EQ(watch_.poll(), Due::none);
  EXPECT_EQ(watch_.poll(), Due::retry);
}

}  // namespace
}  // namespace cc::node
