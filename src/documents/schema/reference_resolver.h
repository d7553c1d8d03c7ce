// Resolves `$ref` within a document of JSON Schema, with `$id`, `$anchor` and JSON pointers. Internal to this
// directory.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/value.hpp>

#include "base/result.h"

namespace cc::schema {

// A part of the document, and the enclosing schema whose `$id` is the base of its references.
struct SchemaLocation {
  const boost::json::value* value = nullptr;
  const boost::json::value* base_schema = nullptr;
};

class ReferenceResolver {
 public:
  // `root` must outlive it, and be nested at most 100 levels. `ignore_ref_siblings`: other keywords next to `$ref` are
  // ignored.
  ReferenceResolver(const boost::json::value& root, bool ignore_ref_siblings);

  // A part with an `$id` is the beginning of another resource.
  SchemaLocation locate(const boost::json::value& value, const boost::json::value& base_schema) const;
  // Returns invalid_argument if the target is not in the document.
  Result<SchemaLocation> resolve(std::string_view reference, const boost::json::value& base_schema) const;

 private:
  void index_schema(const boost::json::value& value, const boost::json::value& resource);
  SchemaLocation follow_json_pointer(SchemaLocation start, std::string_view pointer) const;

  bool ignore_ref_siblings_;
  std::map<std::string, const boost::json::value*, std::less<>> resources_by_uri_;
  std::map<const boost::json::value*, std::string> uris_by_resource_;
  std::map<std::pair<const boost::json::value*, std::string>, SchemaLocation> anchors_;
};

}  // namespace cc::schema
