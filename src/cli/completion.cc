#include "cli/completion.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/commands.h"
#include "cli/completion_engine.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/short_address.h"
#include "cli/terminal.h"
#include "contract/identity/users.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kCompletionTimeout{1500};
constexpr std::string_view kFilesDirective = ":files";  // completed by the shell

// Only the members of a list item that completion needs. The full records would enlarge config-center-agent.
struct NamedItem {
  std::string name, address;
};
contract::RecordDescriptor describe(contract::TypeTag<NamedItem> tag) {
  return make_descriptor(tag, {}, contract::member<&NamedItem::name>("name").omit_empty(),
                         contract::member<&NamedItem::address>("address").omit_empty());
}
template <class Request>
using NameListOperation = contract::Operation<Request, Page<NamedItem>>;

constexpr NameListOperation<PageRequest> kEnvironmentNames{{.path = contract::kListEnvironments.path}};
constexpr NameListOperation<PageRequest> kApplicationNames{{.path = contract::kListApplications.path}};
constexpr NameListOperation<PageRequest> kUserNames{{.path = contract::kListUsers.path}};
constexpr NameListOperation<contract::ListConfigsRequest> kConfigNames{{.path = contract::kListConfigs.path}};

Result<http::Client> make_completion_client(Session& session) {
  TRY(const std::string url, session.current_server_url());
  TRY(http::ClientOptions options, session.client_options(url));
  TRY(options.bearer_token, session.token());
  options.timeout = kCompletionTimeout;
  return http::Client::create(std::move(options));
}

// The address or else the name of each item on the first page of a list. Empty if the server does not respond.
template <class Request>
std::vector<std::string> list_names(Session& session, const NameListOperation<Request>& list, const Request& request) {
  auto client = make_completion_client(session);
  if (!client) return {};
  const auto page = api_client::call(*client, list, request);
  if (!page) return {};
  std::vector<std::string> names;
  for (const NamedItem& item : page->items)
    names.push_back(item.address.empty() ? item.name : item.address);
  return names;
}

std::vector<CompletionCandidate> complete_config_address(Session& session, std::string_view prefix) {
  const PageRequest max_page{.limit = PageRequest::kMaxLimit};
  if (prefix.find('/') == std::string_view::npos) {
    std::vector<std::string> environments = list_names(session, kEnvironmentNames, max_page);
    for (std::string& environment : environments)
      environment += '/';
    return complete_path_segment(prefix, environments);
  }
  // The server filters by complete segments. The incomplete last segment is compared here.
  const auto filter = parse_address_filter(prefix.substr(0, prefix.rfind('/') + 1));
  if (!filter) return {};
  std::vector<std::string> addresses = list_names(session, kConfigNames, {.filter = *filter, .page = max_page});
  for (std::size_t i = 0, count = addresses.size(); i < count; ++i) {
    const ConfigAddressParts parts = split_config_address(addresses[i]);
    std::string short_address = fmt::format("{}/{}/{}", parts.environment, parts.application, parts.name);
    if (expand_short_address(short_address) == addresses[i]) addresses.push_back(std::move(short_address));
  }
  return complete_path_segment(prefix, addresses);
}

std::vector<CompletionCandidate> filter_by_prefix(std::string_view prefix, const std::vector<std::string>& names) {
  std::vector<CompletionCandidate> out;
  for (const std::string& name : names)
    if (name.starts_with(prefix)) out.push_back({name, ""});
  return out;
}

}  // namespace

int print_completions(const CLI::App& root, Session& session, const std::vector<std::string>& words) {
  CompletionResult completion = compute_completions(root, words);
  session.server_option = completion.server;
  session.tls_file_options = completion.tls;
  const std::string_view prefix = completion.partial_word;
  const PageRequest max_page{.limit = PageRequest::kMaxLimit};
  std::vector<CompletionCandidate> found;
  switch (completion.candidate_source) {
    case CompletionResult::CandidateSource::none:
      break;
    case CompletionResult::CandidateSource::files:
      found = {{std::string(kFilesDirective), ""}};
      break;
    case CompletionResult::CandidateSource::config_addresses:
      found = complete_config_address(session, prefix);
      break;
    case CompletionResult::CandidateSource::environments:
      found = filter_by_prefix(prefix, list_names(session, kEnvironmentNames, max_page));
      break;
    case CompletionResult::CandidateSource::applications:
      found = filter_by_prefix(prefix, list_names(session, kApplicationNames, max_page));
      break;
    case CompletionResult::CandidateSource::users:
      found = filter_by_prefix(prefix, list_names(session, kUserNames, max_page));
      break;
  }
  found.insert(found.begin(), completion.candidates.begin(), completion.candidates.end());
  std::string out;
  for (const CompletionCandidate& candidate : found) {
    const std::string text = (candidate.text == kFilesDirective ? "" : completion.option_prefix) + candidate.text;
    out += candidate.description.empty() ? text + "\n" : text + "\t" + candidate.description + "\n";
  }
  return write_stdout(out) ? 0 : 1;
}

void add_completion_command(CLI::App& root, Session& session) {
  auto shell = std::make_shared<std::string>();
  CLI::App* command = add_command(root, "completion", "Print a shell completion script");
  command->add_option("shell", *shell, "bash or zsh")->required()->check(one_of({"bash", "zsh"}))->type_name("SHELL");
  command->footer(format_examples({
      "source <(config-center completion bash)                                     this shell",
      "config-center completion bash > /etc/bash_completion.d/config-center       all bash sessions",
      "config-center completion zsh > /usr/local/share/zsh/site-functions/_config-center",
  }));
  set_handler(*command, session, [shell]() -> Result<> {
    return write_stdout(*shell == "bash" ? bash_completion_script() : zsh_completion_script());
  });
}

}  // namespace cc::cli
