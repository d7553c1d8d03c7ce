#include <map>
#include <string>

#include <CLI/CLI.hpp>

#include "base/text/table.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

struct SecretOptions {
  std::string scope, file, ciphertext;
  ListOptions page;
};

Result<std::string> read_plaintext(const SecretOptions& options) {
  if (!options.file.empty()) return read_content(options.file, false);
  if (is_stdin_tty()) return prompt_line(tr("Value: "), true);
  TRY(std::string value, read_content("-", false));
  if (value.ends_with('\n')) value.pop_back();  // added by echo
  return value;
}

Result<> run_encrypt(Session& session, const SecretOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (scope.application.empty()) return usage_error(tr("specify the application: environment/application"));
  warn_if_unknown_application(session, scope.application);
  TRY(const std::string value, read_plaintext(options));
  TRY(const auto response, session.call(contract::kEncryptValue, {scope.environment, scope.application, value}));
  return session.print(response.json, response.ciphertext + "\n");
}

Result<> run_decrypt(Session& session, const SecretOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (scope.application.empty()) return usage_error(tr("specify the application: environment/application"));
  TRY(const auto response,
      session.call(contract::kDecryptValue, {scope.environment, scope.application, options.ciphertext}));
  return session.print(response.json, [&] { return escape_control_chars_if_tty(response.value + "\n"); });
}

// A config can be published in clear text although a variant in another cluster is secret.
Result<> report_plain_variants(Session& session, const AddressFilter& scope) {
  TRY(const auto configs, session.list_all(contract::kListConfigs, {.filter = {.environment = scope.environment,
                                                                               .application = scope.application}}));
  const auto name_of = [](const contract::ConfigInfo& config) {
    return ConfigAddress{config.environment, config.application, "", config.name};
  };
  std::map<ConfigAddress, std::string> secret_variants;
  for (const contract::ConfigInfo& config : configs) {
    if (config.secret) secret_variants.emplace(name_of(config), config.address);
  }
  for (const contract::ConfigInfo& config : configs) {
    const auto variant = secret_variants.find(name_of(config));
    if (config.secret || variant == secret_variants.end() || !config.name.starts_with(scope.name_prefix) ||
        (!scope.cluster.empty() && config.cluster != scope.cluster))
      continue;
    session.add_notice(tr("{} is in clear text, although {} is secret. Its next change makes it secret too",
                          escape_for_terminal(config.address), escape_for_terminal(variant->second)));
  }
  return {};
}

Result<> find_secrets(Session& session, const SecretOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  TRY(const auto configs,
      session.list_all(contract::kListConfigs, {.filter = scope, .search_in = "passwords"}, options.page));
  TextTable table(translate_table_headers({"CONFIG", "LINE", "KEY"}));
  for (const contract::ConfigInfo& config : configs) {
    for (const TextMatch& match : config.matches)
      table.add_row(make_row(config.address, match.line, match.key));
  }
  TRYV(report_plain_variants(session, scope));
  return session.print_table(configs.json, table, tr("no passwords in clear text were found"));
}

}  // namespace

void add_secret_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<SecretOptions>();
  CLI::App* group =
      add_command_group(root, "secret", "Encrypt and decrypt individual values, and find plaintext passwords");
  group->footer(format_examples({"config-center secret encrypt dev/shop"}));

  CLI::App* command =
      add_command(*group, "encrypt",
                  "Encrypt one value, leaving the rest of the config readable; only its application can decrypt it");
  command->add_option("scope", options->scope, "environment/application, or a config")->required()->type_name("SCOPE");
  command
      ->add_option("--file", options->file,
                   "File with the exact value; default: one line from the terminal or standard input")
      ->type_name("FILE");
  command->footer(format_examples({
      "config-center secret encrypt dev/shop",
      "printf %s \"$PASSWORD\" | config-center secret encrypt dev/shop",
      "config-center set dev/shop/application.yaml \"db.password=$(config-center secret encrypt dev/shop)\"",
  }));
  set_handler(*command, session, [options, &session] { return run_encrypt(session, *options); });

  command = add_command(*group, "decrypt", "Decrypt a single value; requires the reveal permission, and is audited");
  command->add_option("scope", options->scope, "environment/application, or a config")->required()->type_name("SCOPE");
  command->add_option("text", options->ciphertext, "The entire SEALED(...) string")->required()->type_name("TEXT");
  command->footer(format_examples({
      "config-center secret decrypt dev/shop \"$(printf %s example | config-center secret encrypt dev/shop)\"",
  }));
  set_handler(*command, session, [options, &session] { return run_decrypt(session, *options); });

  command = add_command(*group, "find", "List plaintext passwords in published configs, without showing their values");
  command->add_option("prefix", options->scope, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("PREFIX");
  add_pagination_options(*command, options->page);
  command->footer(format_examples({"config-center secret find prod"}));
  set_handler(*command, session, [options, &session] { return find_secrets(session, *options); });
}

}  // namespace cc::cli
