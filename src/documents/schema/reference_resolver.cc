#include "documents/schema/reference_resolver.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/schema/errors.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

std::string_view json_string_member(const json::object& object, std::string_view name) {
  const json::value* const member = object.if_contains(name);
  return member != nullptr && member->is_string() ? std::string_view(member->get_string()) : std::string_view();
}

// A simple form of RFC 3986, for relative names of schemas and complete addresses.
std::string resolve_uri(std::string_view base, std::string_view uri) {
  if (uri.empty()) return std::string(base);
  if (uri.contains("://") || uri.starts_with("urn:")) return std::string(uri);
  const std::size_t host = base.find("://");
  if (uri.starts_with('/') && host != std::string_view::npos)
    return std::string(base.substr(0, base.find('/', host + 3))).append(uri);
  return std::string(base.substr(0, base.rfind('/') + 1)).append(uri);
}

std::string unescape_pointer_token(std::string_view token) {
  std::string out;
  for (std::size_t i = 0; i < token.size(); ++i) {
    const bool escaped = token[i] == '~' && i + 1 < token.size();
    out += !escaped ? token[i] : token[++i] == '1' ? '/' : '~';
  }
  return out;
}

}  // namespace

ReferenceResolver::ReferenceResolver(const json::value& root, bool ignore_ref_siblings)
    : ignore_ref_siblings_(ignore_ref_siblings) {
  resources_by_uri_[""] = &root;
  uris_by_resource_[&root] = "";
  index_schema(root, root);
}

void ReferenceResolver::index_schema(const json::value& value, const json::value& resource) {
  const json::value* within = &resource;
  if (const json::object* const object = value.if_object()) {
    std::string_view id = json_string_member(*object, "$id");
    if (id.empty()) id = json_string_member(*object, "id");
    if (ignore_ref_siblings_ && object->contains("$ref")) id = {};
    if (const std::string_view uri = id.substr(0, id.find('#')); !uri.empty()) {
      const std::string absolute_uri = resolve_uri(uris_by_resource_[&resource], uri);
      resources_by_uri_[absolute_uri] = &value;
      uris_by_resource_[&value] = absolute_uri;
      within = &value;
    }
    if (id.starts_with('#')) anchors_[{within, std::string(id.substr(1))}] = {&value, within};
    for (const std::string_view name : {"$anchor", "$dynamicAnchor"}) {
      if (const std::string_view anchor = json_string_member(*object, name); !anchor.empty())
        anchors_[{within, std::string(anchor)}] = {&value, within};
    }
    for (const auto& member : *object)
      index_schema(member.value(), *within);
  } else if (const json::array* const array = value.if_array()) {
    for (const json::value& item : *array)
      index_schema(item, *within);
  }
}

SchemaLocation ReferenceResolver::locate(const json::value& value, const json::value& base_schema) const {
  return {&value, uris_by_resource_.contains(&value) ? &value : &base_schema};
}

SchemaLocation ReferenceResolver::follow_json_pointer(SchemaLocation start, std::string_view pointer) const {
  for (const std::string_view token : split(pointer.substr(1), '/')) {
    const json::value* next = nullptr;
    if (const json::object* const object = start.value->if_object())
      next = object->if_contains(unescape_pointer_token(token));
    if (const json::array* const array = start.value->if_array()) {
      const auto index = parse_uint(token, "an index");
      if (index && *index < array->size()) next = &(*array)[*index];
    }
    if (next == nullptr) return {};
    start = locate(*next, *start.base_schema);
  }
  return start;
}

Result<SchemaLocation> ReferenceResolver::resolve(std::string_view reference, const json::value& base_schema) const {
  const std::size_t hash = std::min(reference.find('#'), reference.size());
  const std::string uri = resolve_uri(uris_by_resource_.at(&base_schema), reference.substr(0, hash));
  const std::string fragment = percent_decode(reference.substr(std::min(hash + 1, reference.size()))).value_or("");
  const auto target = resources_by_uri_.find(uri);
  if (target == resources_by_uri_.end()) {
    return fail(errors::SchemaReferenceExternal{.reference = reference});
  }
  SchemaLocation found{target->second, target->second};
  if (fragment.starts_with('/')) {
    found = follow_json_pointer(found, fragment);
  } else if (!fragment.empty()) {
    const auto anchor = anchors_.find({target->second, fragment});
    found = anchor == anchors_.end() ? SchemaLocation() : anchor->second;
  }
  if (found.value == nullptr) return fail(errors::SchemaReferenceNotFound{.reference = reference});
  return found;
}

}  // namespace cc::schema
