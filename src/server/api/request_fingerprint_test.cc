#include "server/api/request_fingerprint.h"

#include <gtest/gtest.h>

namespace cc::api {
namespace {

struct Fingerprinted {
  http::Method method = http::Method::put;
  std::string target = "/v1/users/li?a=1&b=2", body = "a password";
  std::string header = "Authorization", value = "Bearer first";
  std::string secret = "a secret";
  bool has_key = true;

  std::uint64_t fingerprint() const {
    http::Request request;
    request.method = method;
    request.target = target;
    request.body = body;
    request.add_header(header, value);
    if (has_key) request.add_header("Idempotency-Key", "once");
    return compute_request_fingerprint(request, secret);
  }
};

TEST(Fingerprint, IsEqualForARetryAndForADryRun) {
  for (const Fingerprinted& same :
       {Fingerprinted{.target = "/v1/users/li?b=2&a=1"}, Fingerprinted{.target = "/v1/users/li?a=1&dry_run=true&b=2"},
        Fingerprinted{.value = "Bearer second"}, Fingerprinted{.header = "Cookie"}, Fingerprinted{.has_key = false}})
    EXPECT_EQ(same.fingerprint(), Fingerprinted{}.fingerprint()) << same.target << same.header;
}

TEST(Fingerprint, DiffersForAnotherRequest) {
  for (const Fingerprinted& other :
       {Fingerprinted{.method = http::Method::post}, Fingerprinted{.target = "/v1/users/wang?a=1&b=2"},
        Fingerprinted{.target = "/v1/users/li?a=1&b=3"}, Fingerprinted{.body = "another password"},
        Fingerprinted{.header = "If-Match"}, Fingerprinted{.header = "If-None-Match"},
        Fingerprinted{.header = "X-Config-Emergency"}})
    EXPECT_NE(other.fingerprint(), Fingerprinted{}.fingerprint()) << other.target << other.header;
}

TEST(Fingerprint, CannotBeComputedWithoutTheSecret) {
  EXPECT_NE(Fingerprinted{.secret = "a guess"}.fingerprint(), Fingerprinted{}.fingerprint());
}

}  // namespace
}  // namespace cc::api
