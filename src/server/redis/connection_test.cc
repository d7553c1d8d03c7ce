#include "server/redis/connection.h"

#include "base/crypto/test_certificate.h"
#include "base/test_errors.h"
#include "server/redis/primary.h"
#include "server/redis/redis_fixture.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class RedisTest : public testing::Test {
 protected:
  SystemClock clock;
  TestRedisServer server;
  Connection redis = server.connect().value();
};

TEST_F(RedisTest, RoundTripsBytes) {
  const std::string bytes("a\0b\r\n\xff", 6);
  ASSERT_TRUE(redis.execute({"SET", "key", bytes}));
  EXPECT_EQ(redis.execute({"GET", "key"})->text, bytes);
  EXPECT_EQ(redis.execute({"GET", "none"})->kind, Reply::Kind::nil);
  EXPECT_EQ(redis.execute({"INCRBY", "n", "-7"})->integer, -7);
  ASSERT_TRUE(redis.execute({"SET", "empty", std::string_view()}));
  EXPECT_EQ(redis.execute({"GET", "empty"})->kind, Reply::Kind::string);
}

TEST_F(RedisTest, PipelinesCommandsOfAnySizeInOrder) {
  const std::string large(1 << 20, 'x');
  for (int i = 0; i < 20; ++i)
    redis.queue_command({"ECHO", std::to_string(i) + large});
  const auto replies = redis.execute_pipeline();
  ASSERT_TRUE(replies) << replies.error().message;
  ASSERT_EQ(replies->size(), 20u);
  for (int i = 0; i < 20; ++i)
    EXPECT_TRUE(replies->at(static_cast<std::size_t>(i)).text.starts_with(std::to_string(i) + "x"));
}

TEST_F(RedisTest, NamesTheServerInErrors) {
  const auto refused = redis.execute({"INCR"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error().message, HasSubstr(to_string(server.address()) + ": ERR wrong number"));
  EXPECT_TRUE(redis.execute({"PING"})) << "the connection is still of use";
}

TEST_F(RedisTest, AppliesATransactionCompletelyOrNotAtAll) {
  ASSERT_TRUE(redis.execute({"WATCH", "watched"}));
  ASSERT_TRUE(server.connect()->execute({"SET", "watched", "by another"}));
  redis.begin_transaction();
  redis.queue_command({"SET", "mine", "1"});
  EXPECT_FALSE(redis.try_commit_transaction().value()) << "another client has changed it";
  EXPECT_EQ(redis.execute({"EXISTS", "mine"})->integer, 0);

  redis.begin_transaction();
  redis.queue_command({"SET", "mine", "1"});
  EXPECT_TRUE(redis.try_commit_transaction().value());

  redis.begin_transaction();
  redis.queue_command({"SET"});
  EXPECT_THAT(redis.try_commit_transaction().error().message, HasSubstr("wrong number of arguments"));
  redis.begin_transaction();
  redis.queue_command({"HSET", "mine", "is", "no hash"});
  EXPECT_THAT(redis.try_commit_transaction().error().message, HasSubstr("WRONGTYPE"));
}

TEST_F(RedisTest, StopsWaitingAtTheTimeout) {
  Connection hasty = server.connect({.clock = clock, .duration = 100ms}).value();
  server.send_signal(SIGSTOP);
  EXPECT_THAT(hasty.execute({"PING"}).error(), HasReason("redis_timed_out"));
  server.send_signal(SIGCONT);
}

TEST_F(RedisTest, StopsWaitingAfterAStopRequest) {
  std::stop_source stop;
  Connection patient = server.connect({.clock = clock, .stop = stop.get_token(), .duration = 1h}).value();
  server.send_signal(SIGSTOP);
  std::jthread stops([&] { stop.request_stop(); });
  EXPECT_THAT(patient.execute({"PING"}).error(), HasReason("redis_no_longer_needed"));
  server.send_signal(SIGCONT);
}

TEST_F(RedisTest, ReportsALostServer) {
  server.kill();
  EXPECT_FALSE(redis.execute({"PING"}));
  EXPECT_THAT(server.connect().error().message, HasSubstr("Connection refused"));
}

TEST_F(RedisTest, AcceptsAServerOnlyIfItIsThePrimary) {
  const ConnectOptions alone{.address = server.address()};
  auto found = connect_to_primary(alone, {.clock = clock});
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_TRUE(verify_primary(found->connection, alone, {.clock = clock}));

  ASSERT_TRUE(redis.execute({"REPLICAOF", "127.0.0.1", "1"}));
  EXPECT_THAT(verify_primary(found->connection, alone, {.clock = clock}).error(), HasReason("redis_not_primary"));
  EXPECT_FALSE(connect_to_primary(alone, {.clock = clock}));
}

TEST_F(RedisTest, NamesEachSentinelThatDoesNotAnswer) {
  const ConnectOptions options{
      .address = {}, .sentinels = {{"127.0.0.1", 1}, server.address()}, .sentinel_primary_name = "main"};
  EXPECT_THAT(connect_to_primary(options, {.clock = clock}).error().message,
              testing::AllOf(HasSubstr("127.0.0.1:1: Connection refused"), HasSubstr(to_string(server.address()))));
}

struct RedisTlsTest : testing::Test {
  Result<Connection> connect(const TlsOptions& tls) {
    return Connection::connect(server.address(), "", {.clock = clock}, tls);
  }

  SystemClock clock;
  TempDirectory directory;
  TestCertificateAuthority authority{directory.path()};
  TestRedisServer server{[this] {
                           authority.issue("redis");
                           return std::vector<std::string>{"--tls-cert-file",    authority.certificate_file("redis"),
                                                           "--tls-key-file",     authority.key_file("redis"),
                                                           "--tls-ca-cert-file", authority.ca_file(),
                                                           "--tls-auth-clients", "optional"};
                         }(),
                         {.enabled = true, .ca_file = authority.ca_file()}};
};

TEST_F(RedisTlsTest, ConnectsWithTls) {
  Connection redis = connect({.enabled = true, .ca_file = authority.ca_file()}).value();
  const std::string large(3'000'000, 'x');
  ASSERT_TRUE(redis.execute({"SET", "large", large}));
  EXPECT_EQ(redis.execute({"GET", "large"})->text, large);
  redis.begin_transaction();
  for (int i = 0; i < 1000; ++i)
    redis.queue_command({"INCR", "number"});
  EXPECT_TRUE(redis.try_commit_transaction().value());
  EXPECT_EQ(redis.execute({"GET", "number"})->text, "1000");
}

TEST_F(RedisTlsTest, RequiresACertificateOfTheAuthorityForItsAddress) {
  const TempDirectory other;
  const TestCertificateAuthority another(other.path());
  EXPECT_THAT(connect({.enabled = true, .ca_file = another.ca_file()}).error().message,
              testing::AllOf(HasReason("redis_certificate_untrusted"), HasSubstr("cache.tls.ca_file")));
  const Result<Connection> by_name =
      Connection::connect({.host = "ip6-localhost", .port = server.address().port}, "", {.clock = clock},
                          {.enabled = true, .ca_file = authority.ca_file()});
  EXPECT_FALSE(by_name);
}

TEST_F(RedisTlsTest, SendsAClientCertificate) {
  authority.issue("node");
  EXPECT_TRUE(connect({.enabled = true,
                       .ca_file = authority.ca_file(),
                       .certificate_file = authority.certificate_file("node"),
                       .key_file = authority.key_file("node")}));
}

TEST_F(RedisTlsTest, KeepsItsCertificateWhileTheNewOneLacksItsKey) {
  authority.issue("node");
  authority.issue("renewed");
  const TlsOptions tls{.enabled = true,
                       .ca_file = authority.ca_file(),
                       .certificate_file = authority.certificate_file("node"),
                       .key_file = authority.key_file("node")};
  ASSERT_TRUE(connect(tls));
  ASSERT_TRUE(write_file(tls.certificate_file, *read_file(authority.certificate_file("renewed"))));
  EXPECT_TRUE(connect(tls));
}

TEST_F(RedisTest, ReportsAServerWithoutTls) {
  EXPECT_THAT(
      Connection::connect(server.address(), "", {.clock = clock, .duration = 100ms}, {.enabled = true}).error().message,
      HasSubstr("cache.tls.enabled"));
}

TEST(RedisPasswordTest, Authenticates) {
  const SystemClock clock;
  std::vector<std::string> with_password{"--requirepass", "sesame"};
  TestRedisServer server(with_password);
  EXPECT_TRUE(Connection::connect(server.address(), "sesame", {.clock = clock}));
  EXPECT_THAT(Connection::connect(server.address(), "open", {.clock = clock}).error().message,
              HasSubstr("cache.password"));
  EXPECT_THAT(connect_to_primary({.address = server.address()}, {.clock = clock}).error().message,
              HasSubstr("cache.password"));
}

}  // namespace
}  // namespace cc::redis
