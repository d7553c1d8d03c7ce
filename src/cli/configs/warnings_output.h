// Prints the server's warnings about published or saved contents and schemas.
#pragma once

#include "cli/session.h"
#include "contract/configs/publish_response.h"
#include "model/types.h"

namespace cc::cli {

// Returns the message of the warning in the reader's language.
std::string localize_warning(const contract::LintWarning& warning);

// Adds warnings to the notices after the command's output, with their lines. `address` names the config or the schema.
void report_warnings(Session& session, const std::string& address, const std::vector<contract::LintWarning>& warnings);
// Reports the warnings and the gray releases of each published config.
void report_warnings(Session& session, const std::vector<contract::PublishResponse>& publish_results);

// For --dry-run: checks the content with POST /v1/check. Returns invalid_argument if it is rejected, and prints its
// warnings. For a secret content these contain only the rule and the line.
Result<> validate_content_on_server(Session& session, const ConfigAddress& address, ConfigFormat format,
                                    std::string_view content, bool is_secret);

}  // namespace cc::cli
