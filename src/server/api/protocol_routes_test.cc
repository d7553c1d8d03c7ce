#include <fstream>
#include <set>
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/test_source_path.h"
#include "net/http/router.h"
#include "server/api/protocol.h"
#include "server/service/test_node.h"

namespace cc::api {
namespace {

// tests/integration/test_hidden_objects.py sends requests to each route of the file.
TEST(ProtocolRoutes, AreAllListedForTheTestOfPermissions) {
  service::TestNode node;
  http::Router router;
  for (const Protocol* protocol : protocols())
    protocol->add_routes(router, node.services(), {});
  std::set<std::string> served, listed;
  for (const http::Router::Route& route : router.routes()) {
    // RoutePrefix adds each handler a second time, with two slashes.
    if (!route.pattern.contains("//"))
      served.insert(fmt::format("{} {}", http::to_string(route.method), route.pattern));
  }
  std::ifstream file(source_path("tests/data/protocol_routes.txt"));
  for (std::string line; std::getline(file, line);)
    listed.insert(line);
  EXPECT_EQ(served, listed) << "add the route to tests/data/protocol_routes.txt";
}

}  // namespace
}  // namespace cc::api
