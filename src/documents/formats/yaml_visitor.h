// The nodes of a YAML document in the order of the text, reported while the document is checked.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"

namespace cc {

struct YamlNode {
  enum class Kind { plain, quoted, null, alias, list, map };  // `quoted` includes block scalars
  Kind kind = Kind::null;
  std::size_t offset = 0;   // of its anchor or tag, if any; for an omitted node, of the next token
  bool is_key = false;      // a key of the surrounding map
  bool is_in_flow = false;  // inside a flow collection, or a flow collection itself
  std::string_view text;    // text of a scalar, without escapes; valid during the call
  std::string_view tag;     // "tag:yaml.org,2002:str" for !!str; empty if there is none
};

// The callbacks of a YAML check. The nodes are only valid if the check succeeds.
class YamlVisitor {
 public:
  virtual ~YamlVisitor() = default;
  virtual void on_document(std::size_t offset) = 0;
  virtual void on_anchor(std::string_view name, std::size_t offset) = 0;  // called before its node
  virtual void on_node(const YamlNode& node) = 0;                         // a collection is reported before its items
  virtual void on_collection_end() = 0;                                   // the current list or map ends
};

// Like validate_syntax(ConfigFormat::yaml, content), and reports the nodes to `visitor`. Offsets do not include the
// byte order mark.
Result<> visit_yaml(std::string_view content, YamlVisitor& visitor);

}  // namespace cc
