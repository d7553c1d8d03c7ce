// Translates user-facing messages. As in gettext, the English text is the key of its translation:
//
//   tr("{} of {} files", done, total)
//   tr_plural(count, "deleted {} file", "deleted {} files", count)
//
// These combine gettext's _() and ngettext() with fmt::format(). The compiler checks the English format string, and the
// `translations` test checks that translations have the same fields. Keep each sentence in one message, because word
// order differs between languages. Only a clause that starts with its own punctuation may be a separate message.
//
// Mark all text that people read, except help, which help_formatter.h translates. Do not mark JSON, logs, or anything
// sent to a server or stored in a file. docs/developers/development.md explains how to add a message.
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

struct TranslationKey {
  const char* text;                             // the English text; for plurals, the singular form
  const char* context = nullptr;                // gettext's msgctxt; may be null
  std::optional<std::uint64_t> plural_count{};  // selects the plural form
};

struct MessageCatalog {
  // Returns the translation, or null if there is none. The returned string must stay valid.
  std::function<const char*(const TranslationKey& key)> lookup;
};

// Sets the process-wide catalog. Without one, messages are in English. Must not be called while other threads
// translate.
void set_message_catalog(MessageCatalog catalog);

// These return the English text if it has no translation.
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

// Translates an API term for display, as in translate_term("event", "open"). `context` distinguishes different meanings
// of the same word. Unknown terms are returned unchanged.
std::string translate_term(const char* context, const std::string& term);

// Sets the process-wide function through which each error passes before it is shown. It may be empty. Must not be
// called while other threads translate.
void set_error_rewriter(std::function<Error(Error)> rewriter);

// These format an error or phrase in the current language.
std::string localize_error(const Error& error);
std::string localize_message(const MessageArg& message);

// Translates the column headers of a table.
std::vector<std::string> translate_table_headers(std::initializer_list<std::string_view> headers);

// Joins `items` as "a, b, c", using the current language's comma.
template <class Range>
std::string format_list(const Range& items) {
  const std::string comma = translate(", ");
  return fmt::format("{}", fmt::join(items, comma));
}

}  // namespace cc::cli
