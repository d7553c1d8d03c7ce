#include <map>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "agent/kubernetes/random_secret.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

struct RandomSecretOptions {
  std::string name, namespace_name;
  std::vector<std::string> keys;
  std::vector<std::string> labels;  // NAME=VALUE
};

Result<> make_random_secret(Session& session, const RandomSecretOptions& options) {
  TRYV(or_usage_error(agent::validate_resource_name(options.name)));
  for (const std::string& key : options.keys)
    TRYV(or_usage_error(agent::validate_kube_data_key(key)));
  std::map<std::string, std::string> labels;
  for (const std::string& label : options.labels) {
    const std::size_t equals = label.find('=');
    if (equals == std::string::npos) return usage_error(tr("the label \"{}\" is not NAME=VALUE", label));
    labels[label.substr(0, equals)] = label.substr(equals + 1);
  }
  TRY(agent::KubernetesClient api, agent::KubernetesClient::in_cluster(options.namespace_name));
  TRY(const std::vector<std::string> added,
      agent::generate_missing_secret_values(api, options.name, options.keys, labels));
  return session.print({{"secret", options.name}, {"added", boost::json::value_from(added)}}, [&] {
    if (added.empty()) return tr("the Secret {} already has all keys\n", options.name);
    return tr("added to the Secret {}: {}\n", options.name, fmt::format("{}", fmt::join(added, ", ")));
  });
}

}  // namespace

void add_kubernetes_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "kubernetes", "Commands for a Job in Kubernetes");
  auto options = std::make_shared<RandomSecretOptions>();
  CLI::App* secret =
      add_command(*group, "secret", "Create a Secret with random values, or add missing keys; never change a value");
  secret->add_option("name", options->name, "Name of the Secret")->required()->type_name("NAME");
  secret->add_option("--key", options->keys, "Key that gets 64 random hexadecimal digits; may be repeated")
      ->required()
      ->allow_extra_args(false)
      ->type_name("KEY");
  secret->add_option("--label", options->labels, "Label of a new Secret; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME=VALUE");
  secret->add_option("--namespace", options->namespace_name, "Kubernetes namespace (default: the pod's namespace)")
      ->type_name("NAME");
  secret->footer(
      format_examples({"config-center deploy kubernetes secret config-center --key jwt_secret --key encryption_key"}));
  set_handler(*secret, session, [&session, options] { return make_random_secret(session, *options); });
}

}  // namespace cc::cli
