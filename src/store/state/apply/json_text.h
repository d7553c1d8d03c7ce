// Creates JSON objects for audit records and details of errors. They must not contain contents or secrets.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace cc::state {

inline std::string to_json_string(const boost::json::object& object) {
  return boost::json::serialize(object);
}

// Returns `object`, which is a serialized JSON object or "", with the comma-separated `members` appended.
inline std::string append_json_members(const std::string& object, const std::string& members) {
  if (object.size() <= 2) return "{" + members + "}";
  return object.substr(0, object.size() - 1) + "," + members + "}";
}

}  // namespace cc::state
