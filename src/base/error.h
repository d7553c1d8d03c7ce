// The error type used throughout the project. An error has a coarse code, a specific reason, and the named values that
// fill in the reason's message template.
//
// Each reason is declared once, under its code, in a directory's errors.toml. Together these files form the catalog:
//
//   [not_found]
//   no_environment.en = 'there is no environment {name:q}; there are: {names}'
//   no_environment.zh = '没有环境{name:q}；现有：{names}'
//
// The build generates a header from each, with one struct per reason. Omitting a field is a compile error:
//
//   return fail(errors::NoEnvironment{.name = name, .names = names});  // Fields follow the English template's order.
//   if (error.is<errors::NoEnvironment>()) ...                         // Never match on the message text.
//
// In a template, {name} inserts a value. {name:q} inserts user input, escaped, truncated to 80 bytes and quoted.
// {count|config|configs} selects the singular or plural. Any other braces are literal. The [phrase] table declares
// message fragments, which are not errors themselves but are used as values in other messages.
#pragma once

#include <concepts>
#include <initializer_list>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <boost/json/value.hpp>

namespace cc {

// Error codes. Each protocol maps them to its own codes in one place.
enum class Code {
  invalid_argument,
  not_found,
  already_exists,
  conflict,  // The write was based on outdated data (If-Match).
  unauthenticated,
  permission_denied,
  unavailable,  // Nothing was done, or the outcome is unknown. Retry with the same idempotency key.
  timeout,
  exhausted,  // A size, count or rate limit was reached.
  corruption,
  internal,
};

// Returns the name used in the API, such as "not_found".
std::string_view to_string(Code code) noexcept;

// Inverts to_string(). Returns Code::internal for an unknown name.
Code parse_error_code(std::string_view name) noexcept;

enum class MessageLanguage { english, chinese };

class MessageArg;

// A phrase from the catalog with its values. format_message() renders it in a given language.
struct LocalizedMessage {
  std::string_view reason;  // The phrase's name in the catalog.
  boost::json::object values;
};

struct Error {
  // These are defined out of line so that each TRY does not expand them. Only failures pay for the call.
  Error() noexcept;
  Error(Code error_code, std::string error_message, std::string error_details_json = {}) noexcept;
  Error(const Error& other);
  Error(Error&& other) noexcept;
  Error& operator=(const Error& other);
  Error& operator=(Error&& other) noexcept;
  ~Error();

  Code code = Code::internal;
  // Says in English what failed, why, and what to do, for logs and for clients that do not know the reason. Modify it
  // only through with_context() and with_advice(), which keep `values` in sync.
  std::string message;
  std::string details_json = {};  // Machine-readable details: a serialized JSON object, or empty.
  // True if this is the outcome of an earlier request with the same idempotency key.
  bool is_idempotent_replay = false;
  // The name of the catalog entry, in static storage. Empty if the error has only a message, for example because it
  // came from a library or a newer server.
  std::string_view reason = {};
  // The template's values by field name: strings, numbers, lists, or {"reason","values"} for nested phrases and causes.
  // They reveal as much as `message`, so code that redacts one must redact the other.
  boost::json::object values = {};

  template <class Reason>
  [[nodiscard]] bool is() const noexcept {
    return reason == Reason::kReason;
  }

  // Returns this error with the message "<context>: <message>". `context` is a name or a phrase.
  [[nodiscard]] Error with_context(const MessageArg& context) &&;
  // Returns this error with `advice` appended to the message. The phrase must start with its own punctuation.
  [[nodiscard]] Error with_advice(const MessageArg& advice) &&;
};

// The value of a template field: a string, a number, a phrase, an underlying error, or a list of these. Owns its data.
class MessageArg {
 public:
  MessageArg(std::string_view text);  // Invalid UTF-8 appears as \xNN in the error.
  MessageArg(const std::string& text) : MessageArg(std::string_view(text)) {}
  MessageArg(const char* text) : MessageArg(std::string_view(text)) {}
  MessageArg(const LocalizedMessage& message);
  MessageArg(const Error& cause);
  template <std::integral Number>
    requires(sizeof(Number) > 1)
  MessageArg(Number number) : json_(number) {}
  template <class Reason>
    requires requires { Reason::kReason; }
  MessageArg(const Reason& reason)
      : MessageArg(
            static_cast<std::conditional_t<std::convertible_to<Reason, LocalizedMessage>, LocalizedMessage, Error>>(
                reason)) {}
  // A list is rendered with the target language's comma between its items.
  template <std::ranges::input_range List>
    requires(!std::convertible_to<List, std::string_view> && !std::same_as<std::ranges::range_value_t<List>, char> &&
             !std::same_as<std::ranges::range_value_t<List>, List>)
  MessageArg(const List& list) : json_(boost::json::array()) {
    for (const auto& item : list)
      json_.get_array().push_back(MessageArg(item).json_);
  }

  const boost::json::value& json() const noexcept { return json_; }

 private:
  boost::json::value json_;
};

// Renders the error in `language`. Falls back to `error.message` if the error has no reason, or if its values do not
// match this binary's catalog.
std::string format_message(const Error& error, MessageLanguage language);
std::string format_message(const MessageArg& value, MessageLanguage language);

// Rebuilds an error that was stored or received from another process. If `message` is empty, it is rendered from this
// binary's catalog. An unknown reason is dropped together with its values.
Error error_from_fields(Code code, std::string_view reason_id, boost::json::object args, std::string message = {});

// Only generated code calls these. `args` follows the order of the fields in the English template.
Error make_error(std::string_view reason_id, std::initializer_list<const MessageArg*> args);
LocalizedMessage make_localized_message(std::string_view message_id, std::initializer_list<const MessageArg*> args);

}  // namespace cc
