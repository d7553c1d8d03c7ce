// Invariants that are checked in every build. A node whose own logic is wrong stops before the damage spreads.
//
//   CHECK(index == applied + 1, index, applied);      logs the condition and these values, then aborts
//
// Never for input of a client or of another node, and never for what a command contains: all nodes would stop at the
// same log entry. Such a fault is an Error.
#pragma once

#include <initializer_list>
#include <source_location>
#include <string>

#include <fmt/format.h>

// The values are evaluated only if the condition is false. Each needs a formatter of fmt.
#define CHECK(condition, ...)                           \
  (__builtin_expect(static_cast<bool>(condition), true) \
       ? void()                                         \
       : ::cc::check_failed(std::source_location::current(), #condition, #__VA_ARGS__ __VA_OPT__(, ) __VA_ARGS__))

namespace cc {

[[noreturn]] void log_and_abort(std::source_location location, const char* condition, const char* value_names,
                                std::initializer_list<std::string> values);

template <typename... Values>
[[noreturn, gnu::cold, gnu::noinline]] void check_failed(std::source_location location, const char* condition,
                                                         const char* value_names, const Values&... values) {
  log_and_abort(location, condition, value_names, {fmt::format("{}", values)...});
}

}  // namespace cc
