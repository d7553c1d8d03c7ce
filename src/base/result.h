// Errors as values.
//
// Functions that can fail return Result<T>. The directory that wraps a library catches its exceptions. Context is added
// once, where an error crosses a layer; it is logged once, where it is handled.
#pragma once

#include <expected>
#include <string>
#include <utility>

#include "base/error.h"

namespace cc {

template <class T = void>
using Result = std::expected<T, Error>;

// Wraps an error so that it converts to any Result<T>:
//
//   return fail(errors::NoEnvironment{.name = name, .names = names});
[[nodiscard]] inline std::unexpected<Error> fail(Error error) {
  return std::unexpected<Error>(std::move(error));
}
// Also attaches machine-readable details, given as a serialized JSON object.
[[nodiscard]] inline std::unexpected<Error> fail(Error error, std::string details_json) {
  error.details_json = std::move(details_json);
  return std::unexpected<Error>(std::move(error));
}
// Overrides the code under which the error's reason is declared.
[[nodiscard]] inline std::unexpected<Error> fail(Code code, Error error) {
  error.code = code;
  return std::unexpected<Error>(std::move(error));
}
// Creates an error without a reason, which cannot be translated. Use it only for Code::internal and for messages that
// are already final, such as those from a library or those that the CLI has translated.
[[nodiscard]] inline std::unexpected<Error> fail(Code code, std::string message, std::string details_json = {}) {
  return std::unexpected<Error>(Error{code, std::move(message), std::move(details_json)});
}

}  // namespace cc

#define CC_CAT_(a, b) a##b
#define CC_CAT(a, b) CC_CAT_(a, b)
#define CC_TRY_(ret, tmp, decl, ...)                     \
  auto tmp = (__VA_ARGS__);                              \
  if (!tmp) ret std::unexpected(std::move(tmp).error()); \
  decl = *std::move(tmp)
#define CC_TRYV_(ret, tmp, ...) \
  if (auto tmp = (__VA_ARGS__); !tmp) ret std::unexpected(std::move(tmp).error())

// These evaluate a Result and, on failure, return its error from the enclosing function. Coroutines use the CO_ forms.
//
//   TRY(auto user, find_user(name));  // Assigns the value. Expands to several statements.
//   TRYV(validate(user));             // Discards the value, if any.
#define TRY(decl, ...) CC_TRY_(return, CC_CAT(try_, __COUNTER__), decl, __VA_ARGS__)
#define TRYV(...) CC_TRYV_(return, CC_CAT(try_, __COUNTER__), __VA_ARGS__)
#define CO_TRY(decl, ...) CC_TRY_(co_return, CC_CAT(try_, __COUNTER__), decl, __VA_ARGS__)
#define CO_TRYV(...) CC_TRYV_(co_return, CC_CAT(try_, __COUNTER__), __VA_ARGS__)
