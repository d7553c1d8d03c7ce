#include "store/consensus/wire.h"

#include <string>

#include <boost/json/serialize.hpp>

#include "base/error_json.h"

namespace cc::consensus {

peer::Error to_proto(const Error& error) {
  peer::Error out;
  out.set_code(std::string(to_string(error.code)));
  out.set_message(error.message);
  out.set_reason(std::string(error.reason));
  out.set_values(boost::json::serialize(error.values));
  return out;
}

Error from_proto(const peer::Error& error) {
  boost::json::object object{{"code", error.code()}, {"message", error.message()}};
  if (!error.reason().empty()) {
    object["reason"] = error.reason();
    object["values"] = parse_json_object_or_empty(error.values());
  }
  return error_from_json(object).value();  // it limits what the values can make of a sentence
}

}  // namespace cc::consensus
