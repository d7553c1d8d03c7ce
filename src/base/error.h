// The one error type of the product: a code, a reason, and the named values that its sentence needs.
//
// Each reason is declared once, in the errors.toml of a directory, below its code and with its sentences:
//
//   [not_found]
//   no_environment.en = 'there is no environment {name:q}; there are: {names}'
//   no_environment.zh = '没有环境{name:q}；现有：{names}'
//
// The build generates a header of the same name from it. A value that is forgotten does not compile:
//
//   return fail(errors::NoEnvironment{.name = name, .names = names});    // in the order of the English sentence
//   if (error.is<errors::NoEnvironment>()) ...                           // never by its text
//
// Fields: {name} is the value. {name:q} is text of a user, which is made printable, cut at 80 bytes and quoted.
// {count|config|configs} is the word for this number. Other braces are text.
// The table [phrase] has parts of sentences that are no errors; they are values of others.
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
  conflict,  // the writer has not seen the latest version (If-Match)
  unauthenticated,
  permission_denied,
  unavailable,  // nothing was done, or the result is unknown: retry with the same idempotency key
  timeout,
  exhausted,  // a limit was reached: size, number or rate
  corruption,
  internal,
};

// "invalid_argument", "not_found", ... as in the API.
std::string_view to_string(Code code) noexcept;

// The reverse; `internal` for an unknown name.
Code parse_error_code(std::string_view name) noexcept;

enum class ErrorLanguage { english, chinese };

class ErrorValue;

// A part of a sentence, in no language yet.
struct LocalizedMessage {
  std::string_view reason;  // its name in the catalog
  boost::json::object values;
};

struct Error {
  // Defined in error.cc: if they were inline, each TRY would expand them. Only a failure pays for the call.
  Error() noexcept;
  Error(Code error_code, std::string error_message, std::string error_details_json = {}) noexcept;
  Error(const Error& other);
  Error(Error&& other) noexcept;
  Error& operator=(const Error& other);
  Error& operator=(Error&& other) noexcept;
  ~Error();

  Code code = Code::internal;
  // The sentence in English, for logs and for clients that do not know the reason: what failed, why, and what to do.
  // Change it only by with_context() and with_advice(), which keep the values in step.
  std::string message;
  std::string details_json = {};  // for programs: a JSON object as text, or empty
  bool replayed = false;          // the error of an earlier request with the same idempotency key
  // A name of the catalog, valid forever. Empty: there is only the message, e.g. of a library or of a newer server.
  std::string_view reason = {};
  // By the names of the sentence's fields: texts, numbers, lists, and {"reason","values"} for phrases and causes.
  // They reveal as much as the message: who hides one must hide the other.
  boost::json::object values = {};

  template <class Reason>
  [[nodiscard]] bool is() const noexcept {
    return reason == Reason::kReason;
  }

  // "<context>: <sentence>", with the same code and reason. `context`: a name or a phrase.
  [[nodiscard]] Error with_context(const ErrorValue& context) &&;
  // "<sentence><advice>", with the same code and reason. `advice`: a phrase that begins with its own punctuation.
  [[nodiscard]] Error with_advice(const ErrorValue& advice) &&;
};

// The value of a field: a text, a number, a phrase, the error that is the cause, or a list of these. Owns a copy.
class ErrorValue {
 public:
  ErrorValue(std::string_view text);  // bytes that are not UTF-8 become \xNN
  ErrorValue(const std::string& text) : ErrorValue(std::string_view(text)) {}
  ErrorValue(const char* text) : ErrorValue(std::string_view(text)) {}
  ErrorValue(const LocalizedMessage& message);
  ErrorValue(const Error& cause);
  template <std::integral Number>
    requires(sizeof(Number) > 1)
  ErrorValue(Number number) : json_(number) {}
  template <class Reason>
    requires requires { Reason::kReason; }
  ErrorValue(const Reason& reason)
      : ErrorValue(
            static_cast<std::conditional_t<std::convertible_to<Reason, LocalizedMessage>, LocalizedMessage, Error>>(
                reason)) {}
  // Written with the comma of the language.
  template <std::ranges::input_range List>
    requires(!std::convertible_to<List, std::string_view> && !std::same_as<std::ranges::range_value_t<List>, char> &&
             !std::same_as<std::ranges::range_value_t<List>, List>)
  ErrorValue(const List& list) : json_(boost::json::array()) {
    for (const auto& item : list)
      json_.get_array().push_back(ErrorValue(item).json_);
  }

  const boost::json::value& json() const noexcept { return json_; }

 private:
  boost::json::value json_;
};

// The error's sentence in a language. Its message, if it has no reason or its values do not fit this release.
std::string format_message(const Error& error, ErrorLanguage language);
std::string format_message(const ErrorValue& value, ErrorLanguage language);

// An error that was stored, or that another process has sent. It keeps `message` if there is one; otherwise the
// sentence is made in the words of this release. An unknown reason is dropped.
Error restore_error(Code code, std::string_view reason, boost::json::object values, std::string message = {});

// For the generated code. `values`: in the order of the English sentence.
Error make_error(std::string_view reason, std::initializer_list<const ErrorValue*> values);
LocalizedMessage make_localized_message(std::string_view reason, std::initializer_list<const ErrorValue*> values);

}  // namespace cc
