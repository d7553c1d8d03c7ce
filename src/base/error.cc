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

constexpr std::string_view kContextField = "context", kAdviceField = "advice";
constexpr std::size_t kMaxQuotedBytes = 80;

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

const CatalogEntry* find_catalog_entry(std::string_view reason) {
  const auto* const found = std::ranges::lower_bound(kErrorCatalog, reason, {}, &CatalogEntry::reason);
  return found != std::end(kErrorCatalog) && found->reason == reason ? found : nullptr;
}

std::optional<std::string> render_message(std::string_view reason, const boost::json::object& values,
                                          MessageLanguage language);

std::optional<std::string> render_value(const boost::json::value& value, MessageLanguage language,
                                        bool quoted = false) {
  const bool english = language == MessageLanguage::english;
  if (const auto* const list = value.if_array()) {
    std::string out;
    for (const boost::json::value& item : *list) {
      const auto text = render_value(item, language, quoted);
      if (!text) return std::nullopt;
      if (&item != list->begin()) out += english ? ", " : "、";
      out += *text;
    }
    return out;
  }
  if (const auto* const nested = value.if_object()) {
    const auto *const reason = nested->if_contains("reason"), *const values = nested->if_contains("values");
    if (reason == nullptr || !reason->is_string() || values == nullptr || !values->is_object()) return std::nullopt;
    return render_message(reason->get_string(), values->get_object(), language);
  }
  std::string text = value.is_string() ? std::string(value.get_string()) : boost::json::serialize(value);
  if (!quoted) return text;
  return english ? '"' + text + '"' : "“" + text + "”";
}

// `field` is the text between the braces.
std::optional<std::string> render_placeholder(std::string_view field, const boost::json::value& value,
                                              MessageLanguage language) {
  if (!field.contains('|')) return render_value(value, language, field.ends_with(":q"));
  const auto forms = split(field, '|');
  return std::string(forms.at(value == 1 ? 1 : 2));
}

// Returns nullopt if the reason is unknown or a value is missing, as can happen for errors from another version.
std::optional<std::string> render_message(std::string_view reason, const boost::json::object& values,
                                          MessageLanguage language) {
  const CatalogEntry* const entry = find_catalog_entry(reason);
  if (entry == nullptr) return std::nullopt;
  const bool english = language == MessageLanguage::english;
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
    const auto text = value != nullptr ? render_placeholder(field, *value, language) : std::nullopt;
    if (!text) return std::nullopt;
    out += *text;
    rest.remove_prefix(field.size() + 1);
  }
  out += rest;
  for (const std::string_view annotation : {kContextField, kAdviceField}) {
    const boost::json::value* const list = values.if_contains(annotation);
    if (list == nullptr || !list->is_array()) continue;
    for (const boost::json::value& item : list->get_array()) {
      const auto text = render_value(item, language);
      if (!text) return std::nullopt;
      out.insert(annotation == kAdviceField ? out.size() : 0,
                 annotation == kAdviceField ? *text : *text + (english ? ": " : "："));
    }
  }
  return out;
}

// Makes a value safe to store in an error: valid UTF-8, and also escaped and truncated if the template quotes it.
boost::json::value sanitize_value(boost::json::value value, bool quoted = false) {
  if (auto* const list = value.if_array()) {
    for (boost::json::value& item : *list)
      item = sanitize_value(std::move(item), quoted);
  } else if (const auto* const text = value.if_string()) {
    if (quoted) return boost::json::string(escape_unprintable(*text, kMaxQuotedBytes, "\"\\"));
    if (find_invalid_utf8(*text) != std::string_view::npos) return boost::json::string(escape_unprintable(*text));
  }
  return value;
}

// Gives the error a generic reason if it has none, so that the annotation can still be translated.
void add_annotation(Error& error, std::string_view name, const MessageArg& value) {
  if (error.reason.empty()) {
    error.reason = errors::Other::kReason;
    error.values = {{"text", sanitize_value(MessageArg(error.message).json())}};
  }
  boost::json::value& list = error.values[name];
  if (!list.is_array()) list.emplace_array();
  list.get_array().push_back(sanitize_value(value.json()));
}

const boost::json::value& member_or_null(const boost::json::value& object, std::string_view name) {
  static const boost::json::value kNull;
  const boost::json::value* const member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return member != nullptr ? *member : kNull;
}

// Returns the maximum number of times that any one field occurs in the templates of a {"reason","values"} object.
std::size_t max_field_repeats(const boost::json::value& localized) {
  const boost::json::value& reason = member_or_null(localized, "reason");
  const CatalogEntry* const entry = reason.is_string() ? find_catalog_entry(reason.get_string()) : nullptr;
  std::size_t max = 1;
  if (entry == nullptr) return max;
  for (const std::string_view name : split(entry->fields, ' ')) {
    if (name.empty()) continue;
    const std::string field = fmt::format("{{{}", name);
    for (const std::string_view text : {entry->english, entry->chinese}) {
      std::size_t count = 0;
      for (std::size_t pos = text.find(field); pos != std::string_view::npos; pos = text.find(field, pos + 1))
        ++count;
      max = std::max(max, count);
    }
  }
  return max;
}

// A field can occur several times in a template, so each level of nested causes could multiply the message's length.
bool fits_size_budget(const boost::json::value& value, std::size_t& budget, std::size_t repeats,
                      std::size_t depth = 0) {
  constexpr std::size_t kMaxDepth = 20;
  const std::size_t size = repeats * (1 + (value.is_string() ? value.get_string().size() : 0));
  if (depth > kMaxDepth || size > budget) return false;
  budget -= size;
  const std::size_t inner_repeats = repeats * max_field_repeats(value);
  const auto fits = [&](const boost::json::value& inner) {
    return fits_size_budget(inner, budget, inner_repeats, depth + 1);
  };
  if (value.is_array()) return std::ranges::all_of(value.get_array(), fits);
  return !value.is_object() ||
         std::ranges::all_of(value.get_object(), [&](const auto& member) { return fits(member.value()); });
}

// `localized` is a {"reason","values"} object.
Error decode_untrusted_error(Code code, const boost::json::value& message, const boost::json::value& localized) {
  std::string text = message.is_string() ? std::string(message.get_string()) : std::string();
  const boost::json::value &reason = member_or_null(localized, "reason"), &values = member_or_null(localized, "values");
  std::size_t budget = 64u << 10;
  if (!reason.is_string() || !values.is_object() || !fits_size_budget(values, budget, max_field_repeats(localized)))
    return {code, std::move(text)};
  return error_from_fields(code, reason.get_string(), values.get_object(), std::move(text));
}

}  // namespace

Error::Error() noexcept = default;
Error::Error(Code error_code, std::string error_message, std::string error_details_json) noexcept
    : code(error_code), message(std::move(error_message)), details_json(std::move(error_details_json)) {}
Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

std::string_view to_string(Code code) noexcept {
  return kCodeNames.at(static_cast<std::size_t>(code));
}

Code parse_error_code(std::string_view name) noexcept {
  for (std::size_t i = 0; i < kCodeNames.size(); ++i) {
    if (kCodeNames.at(i) == name) return static_cast<Code>(i);
  }
  return Code::internal;
}

Error Error::with_context(const MessageArg& context) && {
  add_annotation(*this, kContextField, context);
  message.insert(0, format_message(context, MessageLanguage::english) + ": ");
  return std::move(*this);
}

Error Error::with_advice(const MessageArg& advice) && {
  add_annotation(*this, kAdviceField, advice);
  message += format_message(advice, MessageLanguage::english);
  return std::move(*this);
}

MessageArg::MessageArg(std::string_view text) : json_(boost::json::string(text)) {}

MessageArg::MessageArg(const LocalizedMessage& message)
    : json_(boost::json::object{{"reason", message.reason}, {"values", message.values}}) {}

// An error from another version can have a known reason, and yet values that this catalog cannot render.
MessageArg::MessageArg(const Error& cause)
    : MessageArg(render_message(cause.reason, cause.values, MessageLanguage::english)
                     ? MessageArg(LocalizedMessage{cause.reason, cause.values})
                     : MessageArg(cause.message)) {}

std::string format_message(const Error& error, MessageLanguage language) {
  return render_message(error.reason, error.values, language).value_or(error.message);
}

std::string format_message(const MessageArg& value, MessageLanguage language) {
  return render_value(value.json(), language).value_or(boost::json::serialize(value.json()));
}

Error error_from_fields(Code code, std::string_view reason_id, boost::json::object args, std::string message) {
  if (message.empty()) {
    message = render_message(reason_id, args, MessageLanguage::english)
                  .value_or(fmt::format("{} {}", reason_id, boost::json::serialize(args)));
  }
  const CatalogEntry* const entry = find_catalog_entry(reason_id);
  Error error{code, std::move(message)};
  if (entry != nullptr) {
    error.reason = entry->reason;
    error.values = std::move(args);
  }
  return error;
}

boost::json::object parse_json_object_or_empty(std::string_view text) {
  if (text.empty()) return {};
  boost::system::error_code parse_error;
  boost::json::value value = boost::json::parse(text, parse_error);
  return value.is_object() ? std::move(value.get_object()) : boost::json::object();
}

boost::json::object error_to_json(const Error& error) {
  boost::json::object out{{"code", to_string(error.code)}, {"message", error.message}};
  if (!error.reason.empty()) {
    out["reason"] = error.reason;
    out["values"] = error.values;
  }
  if (boost::json::object details = parse_error_details(error); !details.empty()) out["details"] = std::move(details);
  return out;
}

std::optional<Error> error_from_json(const boost::json::value& json) {
  const boost::json::value &code = member_or_null(json, "code"), &message = member_or_null(json, "message");
  if (!code.is_string() || !message.is_string()) return std::nullopt;
  Error error = decode_untrusted_error(parse_error_code(code.get_string()), message, json);
  if (const boost::json::value& details = member_or_null(json, "details"); !details.is_null())
    error.details_json = boost::json::serialize(details);
  return error;
}

boost::json::object error_to_problem_json(const Error& error) {
  boost::json::object problem{{"message", error.message}};
  if (!error.reason.empty()) problem["localized_message"] = {{"reason", error.reason}, {"values", error.values}};
  for (const auto& member : parse_error_details(error))
    problem[member.key()] = member.value();
  return problem;
}

Error error_from_problem_json(const boost::json::value& problem) {
  return decode_untrusted_error(Code::invalid_argument, member_or_null(problem, "message"),
                                member_or_null(problem, "localized_message"));
}

LocalizedMessage make_localized_message(std::string_view message_id, std::initializer_list<const MessageArg*> args) {
  const CatalogEntry& entry = *find_catalog_entry(message_id);
  LocalizedMessage message{.reason = entry.reason, .values = {}};
  const auto fields = split(entry.fields, ' ');
  for (std::size_t index = 0; const MessageArg* const value : args) {
    const std::string_view name = fields.at(index++);
    message.values[name] =
        sanitize_value(value->json(), std::string_view(entry.english).contains(fmt::format("{{{}:q}}", name)));
  }
  return message;
}

Error make_error(std::string_view reason_id, std::initializer_list<const MessageArg*> args) {
  return error_from_fields(find_catalog_entry(reason_id)->code, reason_id,
                           make_localized_message(reason_id, args).values);
}

}  // namespace cc
