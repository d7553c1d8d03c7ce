// The options that name another product and log in to it, and reading from it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/administration/password_option.h"
#include "cli/releases/transfer/import_options.h"
#include "documents/import/third_party_export.h"
#include "importers/source.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace cc::cli {

struct SourceFlags {
  std::string product;  // apollo, consul, nacos or spring
  std::string environment, label, strip_prefix, layout, shared_application = "application";
  std::vector<std::string> applications, profiles;
  std::string user, token_file, ca_file;
  PasswordSource password_source;
  std::string read_url, secrets_file;  // for the verification
  bool verify_all_reads = false;       // for the verification

  importers::SourceKind kind() const;
};

// Adds --from, which it returns, and the options that say where in that product the configs are.
CLI::Option* add_product_options(CLI::App& command, SourceFlags& flags, const std::vector<std::string>& products);
// Adds the options that select a part of one environment.
void add_selection_options(CLI::App& command, SourceFlags& flags);
void add_credential_options(CLI::App& command, SourceFlags& flags);
void add_verification_options(CLI::App& command, SourceFlags& flags);

bool is_server_url(std::string_view text);

// Reads the password and the token.
Result<> load_source_credentials(const SourceFlags& flags, importers::SourceOptions& out);
// Also loads the credentials if there is a server to log in to.
Result<importers::SourceOptions> make_importer_options(const SourceFlags& flags, const std::string& location,
                                                       const ImportTarget& target);

// Reads what `import` selects from a directory, a file, "-", or a running server. Prints notes to standard error.
Result<importers::ThirdPartySource> read_third_party_source(const SourceFlags& flags, const ImportOptions& import,
                                                            const ImportTarget& target, bool with_history);

}  // namespace cc::cli
