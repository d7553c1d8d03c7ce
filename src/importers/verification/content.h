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

#include "importers/verification/finding.h"
#include "net/http/client/client.h"

namespace cc::verification {

struct ObservedContent {
  bool exists = false;
  std::map<std::string, boost::json::value> values_by_key{};
  std::vector<std::vector<std::string>> key_orders{};  // lists of keys whose order an application can rely on
  std::string text{};
  std::string config_type{};         // Nacos; empty: unknown
  std::string encrypted_data_key{};  // Nacos: with which the client must decrypt the text
};

enum class ResponseFormat : std::uint8_t {
  text,
  properties,
  json_keys,
  apollo_namespace,
  consul_entry,
  nacos_config,
  nacos_v3_config,
  spring_environment,
};

// nullopt if the response is neither the content nor "not found".
std::optional<ObservedContent> parse_content(ResponseFormat format, const http::ClientResponse& response);
ObservedContent content_from_keys(const boost::json::object& keys);
// As a client reads them from a file of properties. requires: the values are strings
ObservedContent content_from_properties(const boost::json::object& keys);

// The findings have no request yet.
std::vector<Finding> compare_contents(const ObservedContent& expected, const ObservedContent& actual);

// null if the text is no JSON, or if there is no such member.
boost::json::value parse_json_or_null(std::string_view text);
const boost::json::value& member_or_null(const boost::json::value& object, std::string_view member);

}  // namespace cc::verification
