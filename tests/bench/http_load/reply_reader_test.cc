#include "http_load/reply_reader.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::bench {
namespace {

using testing::ElementsAre;

constexpr std::string_view kTwo =
    "HTTP/1.1 200 OK\r\nServer: x\r\nContent-Length: 5\r\n\r\nhello"
    "HTTP/1.1 503 Busy\r\ncontent-length:0\r\n\r\n";

TEST(ReplyReader, ParsesResponsesSplitAtAnyByte) {
  for (std::size_t first = 0; first <= kTwo.size(); ++first) {
    for (std::size_t second = first; second <= kTwo.size(); ++second) {
      ReplyReader reader;
      std::vector<unsigned> statuses;
      const auto record = [&](unsigned status) { statuses.push_back(status); };
      ASSERT_TRUE(reader.feed(kTwo.substr(0, first), record));
      ASSERT_TRUE(reader.feed(kTwo.substr(first, second - first), record));
      ASSERT_TRUE(reader.feed(kTwo.substr(second), record));
      ASSERT_THAT(statuses, ElementsAre(200, 503)) << "cut at " << first << " and " << second;
    }
  }
}

TEST(ReplyReader, ParsesResponsesWithoutABody) {
  ReplyReader reader;
  std::vector<unsigned> statuses;
  // A 304 may contain the length that the content would have.
  ASSERT_TRUE(reader.feed("HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n",
                          [&](unsigned status) { statuses.push_back(status); }));
  EXPECT_THAT(statuses, ElementsAre(304, 204));
}

TEST(ReplyReader, RejectsUnknownResponses) {
  const auto nothing = [](unsigned) { FAIL(); };
  EXPECT_FALSE(ReplyReader().feed("SSH-2.0-OpenSSH_9.2\r\n\r\n", nothing));
  EXPECT_FALSE(ReplyReader().feed("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", nothing));
  EXPECT_FALSE(ReplyReader().feed("HTTP/1.1 200 OK\r\nContent-Length: many\r\n\r\n", nothing));
  EXPECT_FALSE(ReplyReader().feed(std::string(100'000, 'x'), nothing));
}

}  // namespace
}  // namespace cc::bench
