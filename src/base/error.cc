#include "base/error.h"

#include <algorithm>
#include <array>
#include <optional>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/errors.h"
#include "base/text/text.h"

namespace cc {
namespace {

constexpr std::array<std::string_view, 11> kCodeNames = {
    "invalid_argument", "not_found", "already_exists", "conflict",   "unauthenticated", "permission_denied",
    "unavailable",      "timeout",   "exhausted",      "corruption", "internal"};

constexpr std::string_view kContextValue = "context", kAdviceValue = "advice";
constexpr std::size_t kLongestQuoted = 80;

struct CatalogEntry {
  std::string_view reason;
  Code code;
  std::string_view fields;        // separated by spaces
  const char *english, *chinese;  // as views, counting their lengths would exceed the limit of constexpr steps
};

// Sorted by reason.
constexpr CatalogEntry kErrorCatalog[] = {
#include "base/error_catalog.inc"
};

const CatalogEntry* find_reason(std::string_view reason) {
  const auto* const found = std::ranges::lower_bound(kErrorCatalog, reason, {}, &CatalogEntry::reason);
  return found != std::end(kErrorCatalog) && found->reason == reason ? found : nullptr;
}

std::optional<std::string> fill_sentence(std::string_view reason, const boost::json::object& values,
                                         ErrorLanguage language);

std::optional<std::string> value_text(const boost::json::value& value, ErrorLanguage language, bool quoted = false) {
  const bool english = language == ErrorLanguage::english;
  if (const auto* const list = value.if_array()) {
    std::string out;
    for (const boost::json::value& item : *list) {
      const auto text = value_text(item, language, quoted);
      if (!text) return std::nullopt;
      if (&item != list->begin()) out += english ? ", " : "、";
      out += *text;
    }
    return out;
  }
  if (const auto* const nested = value.if_object()) {
    const auto *const reason = nested->if_contains("reason"), *const values = nested->if_contains("values");
    if (reason == nullptr || !reason->is_string() || values == nullptr || !values->is_object()) return std::nullopt;
    return fill_sentence(reason->get_string(), values->get_object(), language);
  }
  std::string text = value.is_string() ? std::string(value.get_string()) : boost::json::serialize(value);
  if (!quoted) return text;
  return english ? '"' + text + '"' : "“" + text + "”";
}

// `field`: the text between the braces.
std::optional<std::string> field_text(std::string_view field, const boost::json::value& value, ErrorLanguage language) {
  if (!field.contains('|')) return value_text(value, language, field.ends_with(":q"));
  const auto words = split(field, '|');
  return std::string(words.at(value == 1 ? 1 : 2));
}

// nullopt: the reason is unknown or a value is missing, since they come from another release.
std::optional<std::string> fill_sentence(std::string_view reason, const boost::json::object& values,
                                         ErrorLanguage language) {
  const CatalogEntry* const entry = find_reason(reason);
  if (entry == nullptr) return std::nullopt;
  const bool english = language == ErrorLanguage::english;
  const auto fields = split(entry->fields, ' ');
  std::string_view rest = english ? entry->english : entry->chinese;
  std::string out;
  for (std::size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
    out += rest.substr(0, open);
    rest.remove_prefix(open + 1);
    const std::string_view field = rest.substr(0, rest.find('}'));
    const std::string_view name = field.substr(0, field.find_first_of(":|"));
    if (name.empty() || field.size() == rest.size() || std::ranges::find(fields, name) == fields.end()) {
      out += '{';
      continue;
    }
    const boost::json::value* const value = values.if_contains(name);
    const auto text = value != nullptr ? field_text(field, *value, language) : std::nullopt;
    if (!text) return std::nullopt;
    out += *text;
    rest.remove_prefix(field.size() + 1);
  }
  out += rest;
  for (const std::string_view added : {kContextValue, kAdviceValue}) {
    const boost::json::value* const list = values.if_contains(added);
    if (list == nullptr || !list->is_array()) continue;
    for (const boost::json::value& item : list->get_array()) {
      const auto text = value_text(item, language);
      if (!text) return std::nullopt;
      out.insert(added == kAdviceValue ? out.size() : 0,
                 added == kAdviceValue ? *text : *text + (english ? ": " : "："));
    }
  }
  return out;
}

// The value as it is kept in an error: valid UTF-8, and printable and short if the sentence quotes it.
boost::json::value stored_value(boost::json::value value, bool quoted = false) {
  if (auto* const list = value.if_array()) {
    for (boost::json::value& item : *list)
      item = stored_value(std::move(item), quoted);
  } else if (const auto* const text = value.if_string()) {
    if (quoted) return boost::json::string(printable(*text, kLongestQuoted, "\"\\"));
    if (find_invalid_utf8(*text) != std::string_view::npos) return boost::json::string(printable(*text));
  }
  return value;
}

// An error without a reason gets one, so that what is added to it can be translated.
void add_value(Error& error, std::string_view name, const ErrorValue& value) {
  if (error.reason.empty()) {
    error.reason = errors::Other::kReason;
    error.values = {{"text", stored_value(ErrorValue(error.message).json())}};
  }
  boost::json::value& list = error.values[name];
  if (!list.is_array()) list.emplace_array();
  list.get_array().push_back(stored_value(value.json()));
}

const boost::json::value& member_or_null(const boost::json::value& object, std::string_view name) {
  static const boost::json::value kNull;
  const boost::json::value* const member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return member != nullptr ? *member : kNull;
}

// How often the sentence of {"reason","values"} repeats a field, at most.
std::size_t max_repeats(const boost::json::value& sentence) {
  const boost::json::value& reason = member_or_null(sentence, "reason");
  const CatalogEntry* const entry = reason.is_string() ? find_reason(reason.get_string()) : nullptr;
  std::size_t max = 1;
  if (entry == nullptr) return max;
  for (const std::string_view name : split(entry->fields, ' ')) {
    if (name.empty()) continue;
    const std::string field = fmt::format("{{{}", name);
    for (const std::string_view text : {entry->english, entry->chinese}) {
      std::size_t count = 0;
      for (std::size_t at = text.find(field); at != std::string_view::npos; at = text.find(field, at + 1))
        ++count;
      max = std::max(max, count);
    }
  }
  return max;
}

// A field can occur several times in a sentence, so each level of causes could multiply its length.
bool fits_sentence(const boost::json::value& value, std::size_t& room, std::size_t repeats, std::size_t depth = 0) {
  constexpr std::size_t kDeepest = 20;
  const std::size_t size = repeats * (1 + (value.is_string() ? value.get_string().size() : 0));
  if (depth > kDeepest || size > room) return false;
  room -= size;
  const std::size_t inner_repeats = repeats * max_repeats(value);
  const auto fits = [&](const boost::json::value& inner) {
    return fits_sentence(inner, room, inner_repeats, depth + 1);
  };
  if (value.is_array()) return std::ranges::all_of(value.get_array(), fits);
  return !value.is_object() ||
         std::ranges::all_of(value.get_object(), [&](const auto& member) { return fits(member.value()); });
}

// `sentence`: {"reason","values"}, not trusted.
Error received_error(Code code, const boost::json::value& message, const boost::json::value& sentence) {
  std::string text = message.is_string() ? std::string(message.get_string()) : std::string();
  const boost::json::value &reason = member_or_null(sentence, "reason"), &values = member_or_null(sentence, "values");
  std::size_t room = 64u << 10;
  if (!reason.is_string() || !values.is_object() || !fits_sentence(values, room, max_repeats(sentence)))
    return {code, std::move(text)};
  return restore_error(code, reason.get_string(), values.get_object(), std::move(text));
}

}  // namespace

Error::Error() noexcept = default;
Error::Error(Code of_code, std::string with_message, std::string with_details) noexcept
    : code(of_code), message(std::move(with_message)), details(std::move(with_details)) {}
Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

std::string_view to_string(Code code) noexcept {
  return kCodeNames.at(static_cast<std::size_t>(code));
}

Code code_of(std::string_view name) noexcept {
  for (std::size_t i = 0; i < kCodeNames.size(); ++i) {
    if (kCodeNames.at(i) == name) return static_cast<Code>(i);
  }
  return Code::internal;
}

Error Error::with_context(const ErrorValue& context) && {
  add_value(*this, kContextValue, context);
  message.insert(0, sentence_of(context, ErrorLanguage::english) + ": ");
  return std::move(*this);
}

Error Error::with_advice(const ErrorValue& advice) && {
  add_value(*this, kAdviceValue, advice);
  message += sentence_of(advice, ErrorLanguage::english);
  return std::move(*this);
}

ErrorValue::ErrorValue(std::string_view text) : json_(boost::json::string(text)) {}

ErrorValue::ErrorValue(const Phrase& phrase)
    : json_(boost::json::object{{"reason", phrase.reason}, {"values", phrase.values}}) {}

ErrorValue::ErrorValue(const Error& cause)
    : ErrorValue(cause.reason.empty() ? ErrorValue(cause.message) : ErrorValue(Phrase{cause.reason, cause.values})) {}

std::string sentence_of(const Error& error, ErrorLanguage language) {
  return fill_sentence(error.reason, error.values, language).value_or(error.message);
}

std::string sentence_of(const ErrorValue& value, ErrorLanguage language) {
  return value_text(value.json(), language).value_or(boost::json::serialize(value.json()));
}

Error restore_error(Code code, std::string_view reason, boost::json::object values, std::string message) {
  if (message.empty()) {
    message = fill_sentence(reason, values, ErrorLanguage::english)
                  .value_or(fmt::format("{} {}", reason, boost::json::serialize(values)));
  }
  const CatalogEntry* const entry = find_reason(reason);
  Error error{code, std::move(message)};
  if (entry != nullptr) {
    error.reason = entry->reason;
    error.values = std::move(values);
  }
  return error;
}

boost::json::object object_in(std::string_view text) {
  if (text.empty()) return {};
  boost::system::error_code broken;
  boost::json::value value = boost::json::parse(text, broken);
  return value.is_object() ? std::move(value.get_object()) : boost::json::object();
}

boost::json::object error_json(const Error& error) {
  boost::json::object out{{"code", to_string(error.code)}, {"message", error.message}};
  if (!error.reason.empty()) {
    out["reason"] = error.reason;
    out["values"] = error.values;
  }
  if (boost::json::object details = details_of(error); !details.empty()) out["details"] = std::move(details);
  return out;
}

std::optional<Error> error_from_json(const boost::json::value& json) {
  const boost::json::value &code = member_or_null(json, "code"), &message = member_or_null(json, "message");
  if (!code.is_string() || !message.is_string()) return std::nullopt;
  Error error = received_error(code_of(code.get_string()), message, json);
  if (const boost::json::value& details = member_or_null(json, "details"); !details.is_null())
    error.details = boost::json::serialize(details);
  return error;
}

boost::json::object problem_json(const Error& error) {
  boost::json::object problem{{"message", error.message}};
  if (!error.reason.empty()) problem["sentence"] = ErrorValue(error).json();
  for (const auto& member : details_of(error))
    problem[member.key()] = member.value();
  return problem;
}

Error error_from_problem(const boost::json::value& problem) {
  return received_error(Code::invalid_argument, member_or_null(problem, "message"),
                        member_or_null(problem, "sentence"));
}

Phrase make_phrase(std::string_view reason, std::initializer_list<const ErrorValue*> values) {
  const CatalogEntry& entry = *find_reason(reason);
  Phrase phrase{.reason = entry.reason, .values = {}};
  const auto fields = split(entry.fields, ' ');
  for (std::size_t index = 0; const ErrorValue* const value : values) {
    const std::string_view name = fields.at(index++);
    phrase.values[name] =
        stored_value(value->json(), std::string_view(entry.english).contains(fmt::format("{{{}:q}}", name)));
  }
  return phrase;
}

Error make_error(std::string_view reason, std::initializer_list<const ErrorValue*> values) {
  return restore_error(find_reason(reason)->code, reason, make_phrase(reason, values).values);
}

}  // namespace cc
