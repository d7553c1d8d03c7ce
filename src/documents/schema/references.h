// Resolves `$ref` within a document of JSON Schema, with `$id`, `$anchor` and JSON pointers. Internal to this folder.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/value.hpp>

#include "base/result.h"

namespace cc::schema {

// A part of the document, and the enclosing schema whose `$id` is the base of its references.
struct Part {
  const boost::json::value* value = nullptr;
  const boost::json::value* resource = nullptr;
};

class References {
 public:
  // `root` must outlive it, and be nested at most 100 levels. `ref_is_alone`: other keywords next to `$ref` are
  // ignored.
  References(const boost::json::value& root, bool ref_is_alone);

  // A part with an `$id` is the beginning of another resource.
  Part at(const boost::json::value& value, const boost::json::value& resource) const;
  // Returns invalid_argument if the target is not in the document.
  Result<Part> find(std::string_view reference, const boost::json::value& resource) const;

 private:
  void add(const boost::json::value& value, const boost::json::value& resource);
  Part follow(Part from, std::string_view pointer) const;

  bool ref_is_alone_;
  std::map<std::string, const boost::json::value*, std::less<>> resources_;  // by address
  std::map<const boost::json::value*, std::string> addresses_;
  std::map<std::pair<const boost::json::value*, std::string>, Part> anchors_;
};

}  // namespace cc::schema
