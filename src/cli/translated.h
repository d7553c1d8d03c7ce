// Texts for people, in their language. As gettext has it, the English text is the key of its translation:
//
//   translated("{} of {} files", done, all)
//   translated_plural(count, "deleted {} file", "deleted {} files", count)
//
// This is gettext's _() or ngettext() with fmt::format(): the compiler checks the English text, and the test
// `translations` that a translation has the same fields. A sentence is one message, because other languages have
// another order of words. Only a clause that begins with its own punctuation may be a message of its own.
//
// Every text that people read is marked so, but for the help, which help_format.h translates. What programs read is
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

struct Catalog {
  // Returns the translation of a text, or nullptr when there is none. What it returns stays valid.
  std::function<const char*(const CatalogKey& key)> find;
};

// Sets the catalog for all later texts. Without one they are English, as at the start. Must not be called while other
// threads use texts.
void use_catalog(Catalog catalog);

// Returns the text itself if it has no translation.
std::string translation_of(const std::string& text);
std::string plural_translation_of(std::uint64_t count, const std::string& one, const std::string& many);

template <class... Values>
std::string translated(fmt::format_string<Values...> text, Values&&... values) {
  const fmt::string_view english(text);
  return fmt::vformat(translation_of({english.data(), english.size()}), fmt::make_format_args(values...));
}

// `count` selects the form. It is printed only if it is also one of the values.
template <class... Values>
std::string translated_plural(std::uint64_t count, fmt::format_string<Values...> one,
                              fmt::format_string<Values...> many, Values&&... values) {
  const fmt::string_view singular(one), plural(many);
  return fmt::vformat(plural_translation_of(count, {singular.data(), singular.size()}, {plural.data(), plural.size()}),
                      fmt::make_format_args(values...));
}

// A word of the API for a table: translated_word("event", "open"). The same word may have another translation in
// another context. Unknown words stay English.
std::string translated_word(const char* context, const std::string& word);

// The sentence of an error or a phrase in the language of the catalog.
std::string translated_error(const Error& error);
std::string translated_phrase(const ErrorValue& phrase);

// Titles of a table's columns.
std::vector<std::string> columns(std::initializer_list<std::string_view> titles);

// "a, b, c", with the comma of the language.
template <class Range>
std::string list_text(const Range& all) {
  const std::string comma = translation_of(", ");
  return fmt::format("{}", fmt::join(all, comma));
}

}  // namespace cc::cli
