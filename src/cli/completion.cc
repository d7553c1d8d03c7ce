#include "cli/completion.h"

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/complete.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/identity/users.h"
#include "contract/places/applications.h"
#include "contract/places/environments.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kCompletionTimeout{1500};
constexpr std::string_view kFiles = ":files";  // completed by the shell

// Of an item of any list, only what is completed. The whole records would enlarge config-center-agent.
struct NamedItem {
  std::string name, key;
};
contract::Record describe(contract::Of<NamedItem> of) {
  return record(of, {}, contract::member<&NamedItem::name>("name").if_set(),
                contract::member<&NamedItem::key>("key").if_set());
}
template <class Request>
using ListOfNames = contract::Operation<Request, Page<NamedItem>>;

constexpr ListOfNames<PageRequest> kEnvironmentNames{{.path = contract::kListEnvironments.path}};
constexpr ListOfNames<PageRequest> kApplicationNames{{.path = contract::kListApplications.path}};
constexpr ListOfNames<PageRequest> kUserNames{{.path = contract::kListUsers.path}};
constexpr ListOfNames<contract::ConfigSearch> kConfigNames{{.path = contract::kListConfigs.path}};

// Sends requests to the server. Prints nothing if it does not answer.
class QuietServer {
 public:
  explicit QuietServer(Session& session) {
    const auto url = session.server();
    const auto token = session.token();
    const auto files = session.tls_files();
    if (!url || !token || !files) return;
    auto client = http::Client::make({.url = *url,
                                      .bearer = *token,
                                      .ca_file = files->ca,
                                      .cert_file = files->certificate,
                                      .key_file = files->key,
                                      .timeout = kCompletionTimeout});
    if (client) client_ = *std::move(client);
  }

  // The key or else the name of each item on the first page of a list.
  template <class Request>
  std::vector<std::string> names(const ListOfNames<Request>& list, const Request& request) {
    std::vector<std::string> out;
    if (!client_) return out;
    const auto page = client::call(*client_, list, request);
    if (!page) return out;
    for (const NamedItem& each : page->items)
      out.push_back(each.key.empty() ? each.name : each.key);
    return out;
  }

 private:
  std::optional<http::Client> client_;
};

std::vector<Candidate> config_keys(Session& session, std::string_view typed) {
  QuietServer server(session);
  const PageRequest all{.limit = PageRequest::kMaxItems};
  if (typed.find('/') == std::string_view::npos) {
    std::vector<std::string> environments = server.names(kEnvironmentNames, all);
    for (std::string& each : environments)
      each += '/';
    return next_steps(typed, environments);
  }
  // The server filters by complete segments. The incomplete last segment is compared here.
  const auto where = parse_where(typed.substr(0, typed.rfind('/') + 1));
  if (!where) return {};
  return next_steps(typed, server.names(kConfigNames, {.where = *where, .page = all}));
}

std::vector<Candidate> starting_with(std::string_view typed, const std::vector<std::string>& names) {
  std::vector<Candidate> out;
  for (const std::string& each : names)
    if (each.starts_with(typed)) out.push_back({each, ""});
  return out;
}

}  // namespace

int print_candidates(const CLI::App& root, Session& session, const std::vector<std::string>& words) {
  Completion completion = complete(root, words);
  session.server_option = completion.server;
  session.tls_option = completion.tls;
  const std::string_view typed = completion.typed;
  const PageRequest all{.limit = PageRequest::kMaxItems};
  std::vector<Candidate> found;
  switch (completion.ask) {
    case Completion::Ask::nothing:
      break;
    case Completion::Ask::files:
      found = {{std::string(kFiles), ""}};
      break;
    case Completion::Ask::config_keys:
      found = config_keys(session, typed);
      break;
    case Completion::Ask::environments:
      found = starting_with(typed, QuietServer(session).names(kEnvironmentNames, all));
      break;
    case Completion::Ask::applications:
      found = starting_with(typed, QuietServer(session).names(kApplicationNames, all));
      break;
    case Completion::Ask::users:
      found = starting_with(typed, QuietServer(session).names(kUserNames, all));
      break;
  }
  found.insert(found.begin(), completion.candidates.begin(), completion.candidates.end());
  std::string out;
  for (const Candidate& each : found) {
    const std::string text = (each.text == kFiles ? "" : completion.before) + each.text;
    out += each.description.empty() ? text + "\n" : text + "\t" + each.description + "\n";
  }
  return write_output(out) ? 0 : 1;
}

void add_completion(CLI::App& root, Session& session) {
  auto shell = std::make_shared<std::string>();
  CLI::App* command = add_command(root, "completion", "Print a shell completion script");
  command->add_option("shell", *shell, "bash or zsh")->required()->check(one_of({"bash", "zsh"}))->type_name("SHELL");
  command->footer(examples({
      "source <(config-center completion bash)                                     this shell",
      "config-center completion bash > /etc/bash_completion.d/config-center       all bash sessions",
      "config-center completion zsh > /usr/local/share/zsh/site-functions/_config-center",
  }));
  on_run(*command, session,
         [shell]() -> Result<> { return write_output(*shell == "bash" ? bash_completion() : zsh_completion()); });
}

}  // namespace cc::cli
