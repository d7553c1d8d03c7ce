// Assertions that are enabled in every build, so that a node with a bug stops before the damage spreads.
//
//   CHECK(index == applied + 1, index, applied);  // On failure, logs the condition and both values, then aborts.
//
// Never CHECK input from a client or another node; return an Error instead. This includes the contents of a replicated
// command, where a failed check would crash all nodes at the same log entry.
#pragma once

#include <initializer_list>
#include <source_location>
#include <string>

#include <fmt/format.h>

// The extra arguments are evaluated only if the condition is false. They must be formattable by fmt.
#define CHECK(condition, ...)                                                    \
  (__builtin_expect(static_cast<bool>(condition), true)                          \
       ? void()                                                                  \
       : ::cc::handle_check_failure(std::source_location::current(), #condition, \
                                    #__VA_ARGS__ __VA_OPT__(, ) __VA_ARGS__))

namespace cc {

// Implementation details of CHECK.
[[noreturn]] void log_and_abort(std::source_location location, const char* condition, const char* value_names,
                                std::initializer_list<std::string> values);

template <typename... Values>
[[noreturn, gnu::cold, gnu::noinline]] void handle_check_failure(std::source_location location, const char* condition,
                                                                 const char* value_names, const Values&... values) {
  log_and_abort(location, condition, value_names, {fmt::format("{}", values)...});
}

}  // namespace cc
