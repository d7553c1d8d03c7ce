// Texts for people, in their language. As gettext has it, the English text is the key of its translation:
//
//   translated("{} of {} files", done, all)
//   tr_plural(count, "deleted {} file", "deleted {} files", count)
//
// This is gettext's _() or ngettext() with fmt::format(): the compiler checks the English text, and the test
// `translations` that a translation has the same fields. A sentence is one message, because other languages have
// another order of words. Only a clause that begins with its own punctuation may be a message of its own.
//
// Every text that people read is marked so, but for the help, which help_formatter.h translates. What programs read is
// not: JSON, logs, what is sent to a server or kept in a file. To add a text: docs/developers/development.md.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/error.h"

namespace cc::cli {

struct CatalogKey {
  const char* text;                      // in English; of a plural the form for one
  const char* context = nullptr;         // msgctxt; nullptr: none
  std::optional<std::uint64_t> count{};  // selects the plural form
};

struct MessageCatalog {
  // Returns the translation of a text, or nullptr when there is none. What it returns stays valid.
  std::function<const char*(const CatalogKey& key)> lookup;
};

// Sets the catalog for all later texts. Without one they are English, as at the start. Must not be called while other
// threads use texts.
void set_catalog(MessageCatalog catalog);

// Returns the text itself if it has no translation.
std::string translate(const std::string& text);
std::string translate_plural(std::uint64_t count, const std::string& singular_text, const std::string& plural_text);

template <class... Values>
std::string tr(fmt::format_string<Values...> text, Values&&... values) {
  const fmt::string_view english(text);
  return fmt::vformat(translate({english.data(), english.size()}), fmt::make_format_args(values...));
}

// `count` selects the form. It is printed only if it is also one of the values.
template <class... Values>
std::string tr_plural(std::uint64_t count, fmt::format_string<Values...> singular_text,
                      fmt::format_string<Values...> plural_text, Values&&... values) {
  const fmt::string_view singular(singular_text), plural(plural_text);
  return fmt::vformat(translate_plural(count, {singular.data(), singular.size()}, {plural.data(), plural.size()}),
                      fmt::make_format_args(values...));
}

// A word of the API for a table: translate_term("event", "open"). The same word may have another translation in
// another context. Unknown words stay English.
std::string translate_term(const char* context, const std::string& term);

// The sentence of an error or a phrase in the language of the catalog.
std::string localize_error(const Error& error);
std::string localize_phrase(const ErrorValue& phrase);

// Titles of a table's columns.
std::vector<std::string> translate_headers(std::initializer_list<std::string_view> headers);

// "a, b, c", with the comma of the language.
template <class Range>
std::string format_list(const Range& items) {
  const std::string comma = translate(", ");
  return fmt::format("{}", fmt::join(items, comma));
}

}  // namespace cc::cli
