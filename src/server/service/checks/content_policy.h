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

struct ContentPolicy {
  ConfigAddress address;
  bool is_secret = false;          // messages do not quote the content, since they may appear in logs of pipelines
  lint::Parsers parsers;           // parsers set for the application; empty: the usual ones
  lint::Parsers detected_parsers;  // parsers that its clients seem to use, when none are set; empty: unknown
  std::vector<std::string> refused_warnings;              // codes of warnings that the environment refuses, or "all"
  std::vector<const state::Schema*> schemas{};            // schemas that the config must satisfy
  std::shared_ptr<const state::SchemaSet> all_schemas{};  // the owner of `schemas`; null: there are none
  std::optional<Format> published_format{};               // absent: none yet, or no rules apply
  // Errors tell nothing of the content, not even its keys. For a stored secret that their readers may not see.
  bool redact_errors = false;
  bool is_from_apollo = false;  // its clients get properties as JSON, so their encoding does not matter
  Revision schema_revision() const { return all_schemas ? all_schemas->latest_revision : 0; }
};
ContentPolicy make_content_policy(const ServiceContext& services, const ConfigAddress& address, bool is_secret);

// The parsers that are set for an application.
lint::Parsers configured_parsers(const identity::ContentRules& rules, const std::string& application);

// The following functions block. Where a schema or refused warnings apply, they also check the content in the format in
// which applications read it: that of the config's name, otherwise that of the published release. Content that is
// invalid in that format is refused. All schemas of a config share one schema::EvaluationBudget, which ends at
// `deadline`.

// Like lint::check(), with the warnings that the environment refuses and the violations of schemas as errors.
std::vector<lint::Problem> lint_content(const ContentPolicy& policy, Format format, std::string_view content,
                                        const Deadline& deadline = {});

// Returns the same error as enforce_content_policy() if the content violates a schema. For contents that were published
// before. The message begins with `name`.
Result<> check_schemas(const ContentPolicy& policy, Format format, std::string_view content, const ErrorValue& name,
                       const Deadline& deadline = {});

// Returns the warnings. invalid_argument with the first errors; its details are {"line","column","reason"} of the
// first, and with several errors also "problems", a list of them. timeout: see check_deadline().
Result<std::vector<lint::Problem>> enforce_content_policy(const ContentPolicy& policy, Format format,
                                                          std::string_view content, const Deadline& deadline = {});

// timeout if the deadline has passed: the errors of a check are not reliable then.
Result<> check_deadline(const Deadline& deadline);

// The text for ReleaseInfo::warnings, without values of the config.
std::string serialize_warnings(const std::vector<lint::Problem>& warnings);

// invalid_argument unless they are codes of warnings, or only "all".
Result<> validate_warning_codes(const std::vector<std::string>& codes);

}  // namespace cc::service
