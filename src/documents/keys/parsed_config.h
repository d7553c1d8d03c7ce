// Lets the steps of a comparison, a promotion or a merge share what they know about a text.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/formats/document.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_index.h"
#include "documents/keys/key_locations.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "documents/keys/verbatim_keys.h"
#include "model/types.h"

namespace cc {

// A text with the forms that are derived from it. Each is computed once, when it is first needed, so this is not
// thread-safe. References and views are valid as long as the object.
class ParsedConfig {
 public:
  ParsedConfig(ConfigFormat format, std::string_view content) : format_(format), content_(content) {}
  ParsedConfig(const ParsedConfig&) = delete;
  ParsedConfig& operator=(const ParsedConfig&) = delete;

  ConfigFormat format() const { return format_; }
  const std::string& content() const { return content_; }
  // Returns the byte order mark at the start of the content, or "".
  std::string_view byte_order_mark() const;

  // Fails like validate_syntax().
  Result<> validate() const;
  // Fails like flatten_config().
  Result<> flatten() const;

  // Its content has no byte order mark.
  const Result<Document>& document() const;
  // REQUIRES: validate() succeeds.
  const IndexedDocument& indexed() const;
  // Returns the keys of flatten_config(), or none if flatten() fails. Their types may be those of verbatim(), and the
  // members that are only for programs may be empty.
  const FlatDocuments& documents() const;
  // Returns an empty index if there is no such document.
  const KeyIndex& index(std::size_t document_index) const;
  // Returns what classify_value() says about an entry of documents(), under its effective_key_name().
  ValueKind classify(std::size_t document_index, const FlatKeyValue& entry) const;
  // Has no line numbers.
  const Result<VerbatimFlatConfig>& verbatim() const;
  // Returns the result of extract_text_assignments().
  std::span<const TextAssignment> assignments() const;
  // Returns what classify_value() says about one of assignments().
  ValueKind classify(const TextAssignment& assignment) const;

 private:
  // Returns null if documents() are those of verbatim().
  const Result<FlatDocuments>* own_documents() const;

  ConfigFormat format_;
  std::string content_;
  mutable std::optional<Result<Document>> document_;
  mutable std::optional<IndexedDocument> indexed_;
  mutable std::optional<Result<VerbatimFlatConfig>> verbatim_;
  mutable std::optional<Result<FlatDocuments>> documents_;
  mutable std::vector<KeyIndex> indexes_;                             // one more than there are documents
  mutable std::vector<std::vector<std::optional<ValueKind>>> kinds_;  // by document and position
  mutable std::optional<std::vector<TextAssignment>> assignments_;
  mutable std::vector<std::optional<ValueKind>> assignment_kinds_;
};
using ParsedConfigPtr = std::shared_ptr<const ParsedConfig>;

// Remembers the texts that were used last, so that equal ones are parsed once. Use one for all work on a config in a
// request. Not thread-safe.
class ParseCache {
 public:
  ParsedConfigPtr get(ConfigFormat format, std::string_view content);

 private:
  std::vector<ParsedConfigPtr> configs_;  // the latest is last
};

}  // namespace cc
