// Expat checks that the document is well-formed. This file adds our own rules (depth, entities, encoding), and says
// what to do where Expat only says "invalid token". No entity can be declared, so none is ever expanded or loaded.
#include <algorithm>
#include <array>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include <expat.h>

#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

class XmlCheck {
 public:
  explicit XmlCheck(std::string_view content) : content_(content) {
    if (!parser_) throw std::bad_alloc();
  }

  SyntaxResult run() {
    XML_Parser parser = parser_.get();
    XML_SetUserData(parser, this);
    XML_SetXmlDeclHandler(parser, [](void* self, const char* version, const char* encoding, int) {
      of(self).declaration(version, encoding != nullptr ? encoding : "UTF-8");
    });
    XML_SetStartDoctypeDeclHandler(parser, [](void* self, const char*, const char*, const char*, int has_subset) {
      if (has_subset != 0) of(self).stop(SyntaxError{of(self).offset(), errors::XmlInternalSubset{}});
    });
    XML_SetElementHandler(
        parser, [](void* self, const char*, const char**) { of(self).start_tag(); },
        [](void* self, const char*) { of(self).open_.pop_back(); });
    XML_SetSkippedEntityHandler(parser, [](void* self, const char*, int) { of(self).check_entities(); });
    // Expat counts in int.
    constexpr std::size_t kLargestPiece = 256 * 1024 * 1024;
    for (std::string_view rest = content_;;) {
      const std::string_view piece = rest.substr(0, kLargestPiece);
      rest.remove_prefix(piece.size());
      if (XML_Parse(parser, piece.data(), static_cast<int>(piece.size()), rest.empty() ? 1 : 0) != XML_STATUS_OK)
        return refusal_ ? refusal_ : explain(XML_GetErrorCode(parser), offset());
      if (rest.empty()) return refusal_;
    }
  }

 private:
  static XmlCheck& of(void* self) { return *static_cast<XmlCheck*>(self); }

  // Of the current event, or of the error.
  std::size_t offset() const {
    const XML_Index at = XML_GetCurrentByteIndex(parser_.get());
    return std::min(static_cast<std::size_t>(std::max<XML_Index>(at, 0)), content_.size());
  }

  std::string_view name_at(std::size_t at) const {
    const std::string_view rest = content_.substr(at);
    return rest.substr(0, rest.find_first_of(" \t\r\n=/>;", rest.starts_with("</") ? 2 : 1));
  }

  void stop(SyntaxResult refusal) {
    if (!refusal || refusal_) return;
    refusal_ = std::move(refusal);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  void declaration(std::string_view version, std::string_view encoding) {
    if (!version.starts_with("1.")) stop(SyntaxError{0, errors::XmlMalformedDeclaration{}});
    if (equal_ignoring_case(encoding, "UTF-8")) return;
    // An encoding that extends ASCII reads plain ASCII correctly; with any other, clients would read a different text.
    const std::string_view family = encoding.substr(0, 3);
    if (equal_ignoring_case(family, "UTF") || equal_ignoring_case(family, "UCS") ||
        std::ranges::any_of(content_, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }))
      stop(SyntaxError{0, errors::XmlWrongEncoding{.encoding = encoding}});
  }

  void start_tag() {
    open_.push_back(offset());
    if (open_.size() > kDeepest) stop(SyntaxError{offset(), too_deep()});
    check_entities();
  }

  // After a DOCTYPE Expat skips unknown entities, since the DTD may declare them; in an attribute without any event.
  void check_entities() {
    stop(find_unknown_entity(offset(), static_cast<std::size_t>(XML_GetCurrentByteCount(parser_.get()))));
  }

  SyntaxResult find_unknown_entity(std::size_t begin, std::size_t size) const {
    constexpr std::array<std::string_view, 5> kKnown{"amp", "lt", "gt", "quot", "apos"};
    const std::string_view text = content_.substr(begin, size);
    for (std::size_t at = text.find('&'); at != std::string_view::npos; at = text.find('&', at + 1)) {
      const std::string_view name = name_at(begin + at + 1);
      if (!name.starts_with('#') && std::ranges::find(kKnown, name) == kKnown.end())
        return SyntaxError{begin + at, errors::XmlUnknownEntity{.name = name}};
    }
    return std::nullopt;
  }

  SyntaxError explain(XML_Error error, std::size_t at) const {
    switch (error) {
      case XML_ERROR_NO_ELEMENTS:
        if (open_.empty()) return {content_.size(), errors::XmlNoRoot{}};
        return {open_.back(), errors::XmlUnclosedElement{.name = name_at(open_.back() + 1)}};
      case XML_ERROR_TAG_MISMATCH:
        return {at - 2, errors::XmlMismatchedEndTag{.name = name_at(at),
                                                    .open = name_at(open_.back() + 1),
                                                    .first_line = position_of(content_, open_.back()).line}};
      case XML_ERROR_UNCLOSED_TOKEN:
        return {at, errors::XmlUnclosedMarkup{.start = name_at(at)}};
      case XML_ERROR_UNCLOSED_CDATA_SECTION:
        return {at, errors::XmlUnclosedCdata{}};
      case XML_ERROR_JUNK_AFTER_DOC_ELEMENT:
        return {at, errors::XmlContentAfterRoot{}};
      case XML_ERROR_DUPLICATE_ATTRIBUTE:
        return {at, errors::XmlDuplicateAttribute{.name = name_at(at)}};
      case XML_ERROR_BAD_CHAR_REF:
        return {at, errors::XmlForbiddenReference{}};
      case XML_ERROR_XML_DECL:
        return {0, errors::XmlMalformedDeclaration{}};
      case XML_ERROR_MISPLACED_XML_PI:
        return {at, errors::XmlMisplacedDeclaration{}};
      case XML_ERROR_SYNTAX:
        return {at, errors::XmlInvalidProlog{.found = name_at(at)}};
      case XML_ERROR_INVALID_TOKEN:
        return explain_invalid_token(at);
      case XML_ERROR_UNDEFINED_ENTITY:
        if (SyntaxResult unknown = find_unknown_entity(at, std::string_view::npos)) return *unknown;
        break;
      default:
        break;
    }
    return {at, errors::SyntaxByParser{.text = XML_ErrorString(error)}};
  }

  // `at`: the first character that cannot continue the token.
  SyntaxError explain_invalid_token(std::size_t at) const {
    const std::string_view before = content_.substr(0, at), found = character_at(content_, at);
    if (equal_ignoring_case(before.substr(std::min(before.rfind('<'), at)), "<?xml"))
      return {before.rfind('<'), errors::XmlMisplacedDeclaration{}};
    if (before.ends_with("--")) return {at - 2, errors::XmlHyphensInComment{}};
    if (before.ends_with("]]") && found == ">") return {at - 2, errors::XmlCdataEndInText{}};
    const std::size_t start = before.find_last_of("&;<>\"' \t\r\n");
    if (start != std::string_view::npos && before[start] == '&') return {start, errors::XmlBareAmpersand{}};
    return {at, errors::XmlUnexpectedInTag{.found = found}};
  }

  std::string_view content_;
  // With this encoding Expat ignores the declared one.
  std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser_{XML_ParserCreate("UTF-8"), XML_ParserFree};
  std::vector<std::size_t> open_;  // offsets of the start tags
  SyntaxResult refusal_;
};

}  // namespace

SyntaxResult check_xml(std::string_view content) {
  // These characters are invisible, so they are named. Expat would also take U+0000 for a sign of UTF-16.
  if (const std::size_t at = find_control_character(content); at != std::string_view::npos && content[at] != 0x7F) {
    return SyntaxError{at, control_character(content[at])};
  }
  if (const std::size_t at = std::min(content.find("\xEF\xBF\xBE"), content.find("\xEF\xBF\xBF"));
      at != std::string_view::npos) {
    return SyntaxError{at, errors::XmlForbiddenCharacter{}};
  }
  // Also a second byte order mark, which Expat would skip.
  if (const std::size_t at = content.find_first_not_of(" \t\r\n"); at != std::string_view::npos && content[at] != '<') {
    return SyntaxError{at, errors::XmlTextBeforeRoot{}};
  }
  return XmlCheck(content).run();
}

}  // namespace cc
