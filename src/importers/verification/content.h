// Extracts the content that an application would see from a response, and compares such contents.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "importers/source_client.h"
#include "importers/verification/finding.h"
#include "net/http/client/client.h"

namespace cc::verification {

using importers::array_or_empty;
using importers::member_or_null;
using importers::parse_json_or_null;
using importers::string_field;

struct ObservedContent {
  bool exists = false;
  std::map<std::string, boost::json::value> values_by_key{};
  std::vector<std::vector<std::string>> key_orders{};  // lists of keys whose order an application can rely on
  std::string text{};
  std::string config_type{};         // Nacos only; empty if unknown.
  std::string encrypted_data_key{};  // Nacos only; the client needs it to decrypt `text`.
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

// A "not found" response yields content with `exists` false. Returns nullopt for other errors and malformed bodies.
std::optional<ObservedContent> parse_content(ResponseFormat format, const http::ClientResponse& response);
ObservedContent content_from_key_values(const boost::json::object& key_values);
// Returns `key_values` as a client would read them from a properties file. All values must be strings.
ObservedContent content_from_properties(const boost::json::object& key_values);

// Returns one finding per difference. The caller fills in the subject and the other members that identify the probe.
std::vector<Finding> compare_contents(const ObservedContent& expected, const ObservedContent& actual);

}  // namespace cc::verification
