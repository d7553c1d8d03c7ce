#include "documents/keys/parsed_config.h"

#include <algorithm>

#include "base/text/text.h"
#include "documents/formats/format.h"

namespace cc {

std::string_view ParsedConfig::byte_order_mark() const {
  const std::string_view content = content_;
  // A parser would also skip a second one, if it came first.
  const bool has_one =
      content.starts_with(kByteOrderMark) && !content.substr(kByteOrderMark.size()).starts_with(kByteOrderMark);
  return has_one ? kByteOrderMark : "";
}

const Result<Document>& ParsedConfig::document() const {
  if (!document_) document_ = parse_document(format_, std::string_view(content_).substr(byte_order_mark().size()));
  return *document_;
}

Result<> ParsedConfig::validate() const {
  if (!can_flatten(format_)) return validate_syntax(format_, content_);
  if (!document()) return fail(document().error());
  return {};
}

const IndexedDocument& ParsedConfig::indexed() const {
  if (!indexed_) indexed_.emplace(*document());
  return *indexed_;
}

const Result<VerbatimFlatConfig>& ParsedConfig::verbatim() const {
  if (!verbatim_)
    verbatim_ = document().and_then([](const Document& parsed) { return flatten_document_verbatim(parsed); });
  return *verbatim_;
}

const Result<FlatDocuments>* ParsedConfig::own_documents() const {
  if (verbatim() && !verbatim()->has_extended_values) return nullptr;
  if (!documents_) documents_ = document().and_then(flatten_document);
  return &*documents_;
}

Result<> ParsedConfig::flatten() const {
  const Result<FlatDocuments>* const own = own_documents();
  if (own != nullptr && !*own) return fail(own->error());
  return {};
}

const FlatDocuments& ParsedConfig::documents() const {
  static const FlatDocuments kNone;
  const Result<FlatDocuments>* const own = own_documents();
  if (own == nullptr) return verbatim()->documents;
  return *own ? **own : kNone;
}

const KeyIndex& ParsedConfig::index(std::size_t document_index) const {
  if (indexes_.empty()) {
    indexes_.reserve(documents().size() + 1);
    for (const FlatDocument& flat : documents())
      indexes_.emplace_back(flat.keys);
    indexes_.emplace_back();
  }
  return indexes_[std::min(document_index, indexes_.size() - 1)];
}

ValueKind ParsedConfig::classify(std::size_t document_index, const FlatKeyValue& entry) const {
  const KeyIndex& keys = index(document_index);
  kinds_.resize(indexes_.size());
  kinds_[document_index].resize(keys.keys().size());
  std::optional<ValueKind>& kind = kinds_[document_index][keys.position_of(entry)];
  if (!kind) kind = classify_value(effective_key_name(keys, entry.key), entry.value);
  return *kind;
}

std::span<const TextAssignment> ParsedConfig::assignments() const {
  if (!assignments_) assignments_ = extract_text_assignments(format_, content_);
  return *assignments_;
}

ValueKind ParsedConfig::classify(const TextAssignment& assignment) const {
  assignment_kinds_.resize(assignments().size());
  std::optional<ValueKind>& kind = assignment_kinds_[static_cast<std::size_t>(&assignment - assignments().data())];
  if (!kind) kind = classify_value(assignment.parent_path + assignment.name, assignment.value);
  return *kind;
}

ParsedConfigPtr ParseCache::get(ConfigFormat format, std::string_view content) {
  // A promotion has a source, a base and a target, and derives a text from each. A parsed text is thirty times as
  // large.
  constexpr std::size_t kCapacity = 6;
  const auto found = std::ranges::find_if(configs_, [&](const ParsedConfigPtr& config) {
    return config->format() == format && config->content() == content;
  });
  if (found != configs_.end()) {
    std::rotate(found, found + 1, configs_.end());
    return configs_.back();
  }
  configs_.push_back(std::make_shared<const ParsedConfig>(format, content));
  if (configs_.size() > kCapacity) configs_.erase(configs_.begin());
  return configs_.back();
}

}  // namespace cc
