// The rules by which a content is checked before it is published: the parsers of clients (documents/lint/check.h),
// whose warnings an environment may refuse, and the schemas for the config (documents/schema/schema.h).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "documents/lint/check.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

// A self-contained copy of the rules for one config, which can be passed to a worker.
struct ContentPolicy {
  ConfigAddress address;
  bool is_secret = false;              // messages do not quote the content, since they may appear in logs of pipelines
  lint::ParserSpecs parsers;           // configured for the application; empty means the defaults
  lint::ParserSpecs detected_parsers;  // guessed from its clients if none are configured; may be empty
  std::vector<std::string> refused_warnings;              // codes of warnings that the environment refuses, or "all"
  std::vector<const state::Schema*> schemas{};            // schemas that the config must satisfy
  std::shared_ptr<const state::SchemaSet> all_schemas{};  // keeps `schemas` alive; null if there are none
  std::optional<ConfigFormat> published_format{};         // unset if nothing is published or no rules apply
  // If set, errors reveal nothing about the content, not even its keys. Used for stored secrets that the recipient may
  // not see.
  bool redact_errors = false;
  bool is_from_apollo = false;  // its clients get properties as JSON, so their encoding does not matter
  Revision schema_revision() const { return all_schemas ? all_schemas->latest_revision : 0; }
};
// Must be called on the I/O thread.
ContentPolicy make_content_policy(const ServiceContext& services, const ConfigAddress& address, bool is_secret);

lint::ParserSpecs configured_parsers(const identity::ConfigPublishRules& rules, const std::string& application);

// The following functions block. If a schema or refused warnings apply, the content must also be valid in the format in
// which applications read it: the one implied by the config's name, or else that of the published release. So declaring
// another format cannot bypass the rules. All schemas of a config share one schema::EvaluationBudget, which ends at
// `deadline`.

// Like lint::lint_content(), but reports refused warnings and schema violations as errors.
std::vector<lint::Problem> lint_content(const ContentPolicy& policy, ConfigFormat format, std::string_view content,
                                        const Deadline& deadline = {});

// Checks previously published content against the schemas only. Fails like enforce_content_policy(), with
// `display_name` as the prefix of the message.
Result<> check_schemas(const ContentPolicy& policy, ConfigFormat format, std::string_view content,
                       const MessageArg& display_name, const Deadline& deadline = {});

// Returns the warnings, or fails with invalid_argument listing the first errors. The details hold
// {"line","column","reason"} of the first error and, if there are several, the list "problems". Can also fail like
// check_deadline().
Result<std::vector<lint::Problem>> enforce_content_policy(const ContentPolicy& policy, ConfigFormat format,
                                                          std::string_view content, const Deadline& deadline = {});

// Fails with timeout if the deadline has passed, since the errors of an interrupted check are unreliable.
Result<> check_deadline(const Deadline& deadline);

// Returns the value for ReleaseInfo::warnings_json. It contains no config values.
std::string serialize_warnings(const std::vector<lint::Problem>& warnings);

// Fails with invalid_argument unless `codes` are known warning codes or just "all".
Result<> validate_warning_codes(const std::vector<std::string>& codes);

}  // namespace cc::service
