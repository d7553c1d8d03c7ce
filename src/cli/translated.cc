#include "cli/translated.h"

#include <algorithm>
#include <utility>

#include <fmt/args.h>

#include "base/text/text.h"

namespace cc::cli {
namespace {

constexpr std::string_view kField = "{}";

Catalog g_catalog;

const char* found_in_catalog(const CatalogKey& key) {
  // In a catalog, "" has the description of the catalog.
  return g_catalog.find && *key.text != '\0' ? g_catalog.find(key) : nullptr;
}

// The values of the fields, if the text has this pattern: {"8848"} for "port 8848" and "port {}".
std::optional<std::vector<std::string>> values_in(std::string_view text, std::string_view pattern) {
  std::size_t field = pattern.find(kField);
  if (field == std::string_view::npos)
    return text == pattern ? std::optional(std::vector<std::string>()) : std::nullopt;
  if (!text.starts_with(pattern.substr(0, field))) return std::nullopt;
  text.remove_prefix(field);
  std::vector<std::string> values;
  while (field != std::string_view::npos) {
    pattern.remove_prefix(field + kField.size());
    field = pattern.find(kField);
    const std::string_view literal = pattern.substr(0, field);
    const bool is_last = field == std::string_view::npos;
    if (is_last && !text.ends_with(literal)) return std::nullopt;
    const std::size_t end = is_last ? text.size() - literal.size() : text.find(literal);
    if (end == std::string_view::npos) return std::nullopt;
    values.emplace_back(text.substr(0, end));
    text.remove_prefix(end + literal.size());
  }
  return values;
}

// A value may be such a text as well: "cannot start it again: the script failed with status 1".
std::string translated_report_line(std::string_view wanted, std::string_view line) {
  // Names before a message are not part of its pattern: "--server-port: server.port: …".
  if (const std::size_t colon = line.find(": "); colon < line.find(' ')) {
    const std::string_view message = line.substr(colon + 2);
    const std::string translated_message = translated_report_line(wanted, message);
    if (translated_message != message) return fmt::format("{}：{}", line.substr(0, colon), translated_message);
  }
  for (const auto& [context, text, translation] : g_catalog.with_context) {
    if (context != wanted && context != "value" && context != "system") continue;
    const auto values = values_in(line, text);
    if (!values) continue;
    fmt::dynamic_format_arg_store<fmt::format_context> arguments;
    for (const std::string& value : *values)
      arguments.push_back(translated_report_line(wanted, value));
    return fmt::vformat(translation, arguments);
  }
  std::string out(line);
  for (const auto& [context, text, translation] : g_catalog.with_context) {
    if (context != "value" && context != "system") continue;
    const std::string in_parentheses = fmt::format(" ({})", text);  // in lists: "7848 (the node's Raft), 5432 (...)"
    if (const auto at = out.find(in_parentheses); at != std::string::npos)
      out.replace(at, in_parentheses.size(), fmt::format("（{}）", translation));
  }
  return out;
}

// Errors quote the operating system, which speaks English here.
void translate_system_texts(boost::json::value& value) {
  if (value.is_string()) value = translated_word("system", std::string(value.get_string()));
  if (value.is_array()) std::ranges::for_each(value.get_array(), translate_system_texts);
  if (!value.is_object()) return;
  for (auto& member : value.get_object())
    translate_system_texts(member.value());
}

ErrorLanguage language_of_errors() {
  return g_catalog.find ? ErrorLanguage::chinese : ErrorLanguage::english;
}

}  // namespace

void use_catalog(Catalog catalog) {
  g_catalog = std::move(catalog);
}

std::string translation_of(const std::string& text) {
  const char* const found = found_in_catalog({.text = text.c_str()});
  return found != nullptr ? found : text;
}

std::string plural_translation_of(std::uint64_t count, const std::string& one, const std::string& many) {
  const char* const found = found_in_catalog({.text = one.c_str(), .count = count});
  if (found != nullptr) return found;
  return count == 1 ? one : many;
}

std::string translated_word(const char* context, const std::string& word) {
  const char* const found = found_in_catalog({.text = word.c_str(), .context = context});
  return found != nullptr ? found : word;
}

std::string translated_report(std::string_view context, std::string_view text) {
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, '\n')) {
    const std::size_t indent = std::min(line.find_first_not_of(' '), line.size());
    lines.push_back(std::string(indent, ' ') + translated_report_line(context, line.substr(indent)));
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

std::string translated_error(const Error& error) {
  // In English the server's own words are best: it may be newer than this program.
  if (language_of_errors() == ErrorLanguage::english) return error.message;
  Error shown = error;
  for (auto& member : shown.values)
    translate_system_texts(member.value());
  return sentence_of(shown, language_of_errors());
}

std::string translated_phrase(const ErrorValue& phrase) {
  return sentence_of(phrase, language_of_errors());
}

std::vector<std::string> columns(std::initializer_list<std::string_view> titles) {
  std::vector<std::string> out;
  for (const std::string_view title : titles)
    out.push_back(translation_of(std::string(title)));
  return out;
}

}  // namespace cc::cli
