// What an application reads from a response, and how two such contents differ.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "client/importers/verification/finding.h"
#include "net/http/client/client.h"

namespace cc::verification {

struct Content {
  bool exists = false;
  std::map<std::string, boost::json::value> keys{};
  std::vector<std::vector<std::string>> orders{};  // lists of keys whose order an application can rely on
  std::string text{};
  std::string type{};      // Nacos; empty: unknown
  std::string data_key{};  // Nacos: with which the client must decrypt the text
};

enum class Form : std::uint8_t {
  text,
  properties,
  json_keys,
  apollo_namespace,
  consul_entry,
  nacos_config,
  nacos_3_config,
  spring_environment,
};

// nullopt if the response is neither the content nor "not found".
std::optional<Content> content_of(Form form, const http::ClientResponse& response);
Content content_of_keys(const boost::json::object& keys);
// As a client reads them from a file of properties. requires: the values are strings
Content content_of_properties(const boost::json::object& keys);

// The findings have no request yet.
std::vector<Finding> compare(const Content& before, const Content& now);

// null if the text is no JSON, or if there is no such member.
boost::json::value json_in(std::string_view text);
const boost::json::value& member_in(const boost::json::value& object, std::string_view member);

}  // namespace cc::verification
