#include <CLI/CLI.hpp>

#include "base/text/table.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/content_option.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/typed_names.h"

namespace cc::cli {
namespace {

struct SealOptions {
  std::string place, file;
};

Result<std::string> value_of(const SealOptions& options) {
  if (!options.file.empty()) return read_content(options.file, false);
  if (input_is_terminal()) return ask(translated("Value: "), true);
  TRY(std::string value, read_content("-", false));
  if (value.ends_with('\n')) value.pop_back();  // added by echo
  return value;
}

Result<> seal(Session& session, const SealOptions& options) {
  TRY(const Where where, parse_where(options.place));
  if (where.application.empty()) return wrong_usage(translated("specify the application: environment/application"));
  warn_of_unknown_application(session, where.application);
  TRY(const std::string value, value_of(options));
  TRY(const auto answer, session.call(contract::kSealValue, {where.environment, where.application, value}));
  return session.print(answer.json, [&] { return answer.sealed + "\n"; });
}

struct UnsealOptions {
  std::string place, sealed;
};

Result<> unseal(Session& session, const UnsealOptions& options) {
  TRY(const Where where, parse_where(options.place));
  if (where.application.empty()) return wrong_usage(translated("specify the application: environment/application"));
  TRY(const auto answer, session.call(contract::kUnsealValue, {where.environment, where.application, options.sealed}));
  return session.print(answer.json, [&] { return for_output(answer.value + "\n"); });
}

struct FindSecretsOptions {
  std::string where;
  ListOptions page;
};

Result<> find_secrets(Session& session, const FindSecretsOptions& options) {
  TRY(const Where where, parse_where(options.where));
  TRY(const auto configs, session.list(contract::kListConfigs, {.where = where, .in = "passwords"}, options.page));
  Table table(columns({"CONFIG", "LINE", "KEY"}));
  for (const contract::Config& config : configs) {
    for (const TextMatch& match : config.matches)
      table.add(cells(config.key, match.line, match.key));
  }
  return session.print_table(configs.json, table, translated("no passwords in clear text were found"));
}

void add_find_secrets(CLI::App& group, Session& session) {
  auto options = std::make_shared<FindSecretsOptions>();
  CLI::App* command =
      add_command(group, "find", "List plaintext passwords in published configs, without showing their values");
  command->add_option("where", options->where, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("WHERE");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center secret find prod"}));
  on_run(*command, session, [options, &session] { return find_secrets(session, *options); });
}

void add_encrypt(CLI::App& group, Session& session) {
  auto options = std::make_shared<SealOptions>();
  CLI::App* command =
      add_command(group, "encrypt",
                  "Encrypt one value, leaving the rest of the config readable; only its application can decrypt it");
  command->add_option("place", options->place, "environment/application, or a config")->required()->type_name("PLACE");
  command
      ->add_option("--file", options->file,
                   "File with the exact value; default: one line from the terminal or standard input")
      ->type_name("FILE");
  command->footer(examples({
      "config-center secret encrypt dev/shop",
      "printf %s \"$PASSWORD\" | config-center secret encrypt dev/shop",
      "config-center set dev/shop/default/application.yaml \"db.password=$(config-center secret encrypt dev/shop)\"",
  }));
  on_run(*command, session, [options, &session] { return seal(session, *options); });
}

void add_decrypt(CLI::App& group, Session& session) {
  auto options = std::make_shared<UnsealOptions>();
  CLI::App* command =
      add_command(group, "decrypt", "Decrypt a single value; requires the reveal permission, and is audited");
  command->add_option("place", options->place, "environment/application, or a config")->required()->type_name("PLACE");
  command->add_option("text", options->sealed, "The entire SEALED(...) string")->required()->type_name("TEXT");
  command->footer(examples({
      "config-center secret decrypt dev/shop \"$(printf %s example | config-center secret encrypt dev/shop)\"",
  }));
  on_run(*command, session, [options, &session] { return unseal(session, *options); });
}

}  // namespace

void add_secret(CLI::App& root, Session& session) {
  CLI::App* group = add_command(root, "secret", "Encrypt and decrypt individual values, and find plaintext passwords")
                        ->require_subcommand(1);
  group->footer(examples({"config-center secret encrypt dev/shop"}));
  add_encrypt(*group, session);
  add_decrypt(*group, session);
  add_find_secrets(*group, session);
}

}  // namespace cc::cli
