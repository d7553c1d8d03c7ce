#include "server/service/history/automatic_rollback.h"

#include <gtest/gtest.h>

namespace cc::service {
namespace {

TEST(ChangesAddress, GoesByTheKeyOrTheValue) {
  for (const char* const key :
       {"database", "db.hosts[0]", "dbHost", "REDIS_PORT", "kafka.bootstrap-servers", "queue_name"})
    EXPECT_TRUE(changes_address(key, "1", "2")) << key;
  for (const char* const value : {"https://b.example/x", "db-2:5432", "10.0.0.7", "Server=b;User=c"})
    EXPECT_TRUE(changes_address("primary", "a", value)) << value;
}

TEST(ChangesAddress, IgnoresSizesTimesAndOptions) {
  for (const char* const key : {"db.pool", "queue_size", "server.timeout", "maxPerHost", "report", "max_nodes"})
    EXPECT_FALSE(changes_address(key, "1", "12:30")) << key;
  EXPECT_FALSE(changes_address("url", "jdbc:mysql://a/b?ssl=1", "jdbc:mysql://a/b?ssl=0"));
}

}  // namespace
}  // namespace cc::service
