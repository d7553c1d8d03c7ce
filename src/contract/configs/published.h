// What the responses of many changes contain: new releases, warnings, problems and errors.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/gray/rollouts.h"
#include "documents/lint/problem.h"

namespace cc::contract {

// Keywords for FieldOf::schema().
inline constexpr std::string_view kFromOne = R"({"minimum": 1})";

template <auto pointer>
auto md5_member() {
  return member<pointer>("md5",
                         "MD5 of the content, lower-case hexadecimal; empty for a deletion, and for a secret config "
                         "without permission to see it")
      .schema(R"({"pattern": "^([0-9a-f]{32})?$"})");
}
template <auto pointer>
auto sha256_member() {
  return member<pointer>("sha256",
                         "SHA-256 of the content, lower-case hexadecimal; empty for a deletion, and for a secret "
                         "config without permission to see it")
      .schema(R"({"pattern": "^([0-9a-f]{64})?$"})");
}
template <auto pointer>
auto emergency_member() {
  return member<pointer>("emergency", "true: published as an emergency").if_set();
}
template <auto pointer>
auto warnings_member() {
  return member<pointer>("warnings",
                         "Content that common parsers read differently than it looks; absent if there are no warnings")
      .if_set();
}

// For a dry run whose response has the result, in place of kDryRun.
template <auto pointer>
auto forecast_in_query() {
  return in_query<pointer>("dry_run", "true: only show what would be done", "true");
}

// An error inside a successful response, such as "refused": as "error" in a failed one.
const Type& type_of(Of<Error>);

// Why a draft or a planned content is invalid: the member "problem".
struct Invalid {
  Error error;  // a client gets it without code and details
};
const Type& type_of(Of<Invalid>);

Record describe(Of<lint::Reading>);

// The reason and the values of an error.
struct Sentence {
  std::string reason;
  json::object values;
};
Record describe(Of<Sentence>);

// A lint::Problem as it travels.
struct Warning {
  std::string severity, code;
  std::uint64_t line = 0, column = 0;
  std::string text, message;
  std::vector<lint::Reading> readings;
  std::string write;
  bool fixable = false;
  std::optional<Sentence> sentence{};  // of `message`, if it has translations
};
Record describe(Of<Warning>);
std::vector<Warning> warnings_of(const std::vector<lint::Problem>& found);

// A result of a check. The members of a Warning are there only if the linter has found it.
struct Problem {
  std::string severity, code{};
  std::optional<std::uint64_t> line{}, column{};
  std::optional<std::string> text{};
  std::string message;
  std::optional<std::vector<lint::Reading>> readings{};
  std::optional<std::string> write{};
  std::optional<bool> fixable{};
  std::optional<Sentence> sentence{};
  std::string reason;  // the message without the config and the position
};
Record describe(Of<Problem>);
// `error`: that of publishing.
Problem problem_of(bool is_error, const Error& error, std::string reason, const std::optional<lint::Problem>& found);
Error error_of(const Problem& problem);

struct Published {
  std::string key;
  Version version = 0;  // 0: it is rolling out
  Revision revision = 0;
  std::string md5, sha256;
  bool unchanged = false;
  std::vector<Warning> warnings{};
  std::vector<std::string> gray_releases{};
  std::optional<bool> deleted{};  // only in a Committed
  bool emergency = false;
  std::vector<std::string> together_with{};
  std::string at_once{};
  std::optional<RolloutStatus> rollout{};  // not in a Committed, which has its own
};
Record describe(Of<Published>);

struct Committed {
  Revision revision = 0;
  std::vector<Published> published;
  bool emergency = false;
  std::optional<RolloutStatus> rollout{};
};
Record describe(Of<Committed>);

struct Deleted {
  std::string key;
  Revision revision = 0;
  std::optional<Version> version{};
  bool emergency = false;
};
Record describe(Of<Deleted>);

// What a watcher gets.
struct Change {
  std::string key;
  Revision revision = 0;
  Version version = 0;
  Format format = Format::text;
  bool secret = false;
  std::string md5, sha256;
  std::uint64_t size = 0;
  bool deleted = false;
  std::string gray{};
};
Record describe(Of<Change>);

}  // namespace cc::contract
