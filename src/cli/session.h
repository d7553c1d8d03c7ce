// The shared state of a command: servers, authentication, output format, confirmation. Exists until the process ends;
// not thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "base/text/table.h"
#include "cli/administration/credentials.h"
#include "cli/table_output.h"
#include "client/call.h"
#include "client/failover.h"
#include "client/token_source.h"
#include "contract/common.h"
#include "model/page.h"
#include "net/http/client/client.h"

namespace CLI {
class App;
}

namespace cc::cli {

enum class Output { table, json, yaml };

// A usage error: exit status 2 instead of 1.
[[nodiscard]] std::unexpected<Error> wrong_usage(std::string message);
// Converts the error of another layer about a typed value.
[[nodiscard]] std::unexpected<Error> wrong_usage(Error error);
bool is_wrong_usage(const Error& error);

// The requested part of a list.
struct ListOptions {
  std::size_t limit = 0;  // 0: all
  std::string cursor;     // the end of an earlier page
};

using contract::ReadConsistency;

class Session {
 public:
  // Values of options, set by add_shared_options().
  std::string server_option;    // --server, several separated by commas; empty: not given
  TlsFiles tls_option;          // --ca-file, --cert-file, --cert-key-file
  std::string idempotency_key;  // --idempotency-key; empty: each change has its own
  Output output = Output::table;
  bool yes = false;      // --yes: destructive commands do not ask
  bool dry_run = false;  // --dry-run: say what would change
  bool no_wait = false;  // --no-wait: do not wait for a rollout

  std::string emergency;  // --emergency: the reason for ignoring approvals and freeze times
  std::string pipeline;   // the header X-Config-Pipeline of changes; empty: none

  std::string notice;  // printed to standard error after the command
  void add_notice(std::string_view line) { notice.append(notice.empty() ? "" : "\n").append(line); }
  // Adds the notice that a change of the config `key` does not reach the instances of this gray release.
  void warn_of_gray_release(const std::string& key, const std::string& name);
  // Adds a notice for each variable that later commands prefer to the login to server().
  void warn_of_overridden_login();

  // Runs the selected command with its arguments. Set by the parser.
  std::function<Result<int>()> chosen;
  // Returns not_found if the command was given an environment, application, cluster or config that does not exist, so
  // that a typing mistake does not look like an empty answer. Set by the parser; print() calls it for an empty list.
  std::function<Result<>()> check_places = [] { return Result<>(); };

  // --server, CONFIG_CENTER_SERVER, the last server logged in to, or http://127.0.0.1:8848.
  Result<std::vector<std::string>> servers();
  // The server in use. If it cannot be reached or is stale, the next one is used.
  Result<std::string> server();
  // CONFIG_CENTER_TOKEN, that of the job if its value is "github-actions", the content of
  // CONFIG_CENTER_TOKEN_FILE, or the token that `login` saved for the server or for another one of servers(), which
  // belong to the same cluster. Empty: none. Refuses a token that is meant for another service.
  Result<client::TokenSource> token_source();  // stays with the present servers()
  Result<std::string> token();
  // For each file: the option, the variable (such as CONFIG_CENTER_CA_FILE), or the value that `login` saved for the
  // server.
  Result<TlsFiles> tls_files();
  Credentials& credentials() { return credentials_; }

  // Returns a response with any status. Changes get an Idempotency-Key. Without a response they are repeated with the
  // same key, a few times within two seconds. Any request but a long poll is repeated after a short Retry-After. Tries
  // all of servers(), and warns if all are stale.
  Result<http::ClientResponse> send(http::ClientRequest request);
  // Sends the request once, only to this server.
  Result<http::ClientResponse> send_to(const std::string& url, const http::ClientRequest& request);
  // Uses this token instead of the session's; empty: none. Tries all of servers().
  Result<http::ClientResponse> send_as(const std::string& bearer, const http::ClientRequest& request);
  // Passes the body of a response with a status below 400 to `on_bytes`, until it returns false.
  Result<http::ClientResponse> stream(http::ClientRequest request,
                                      const std::function<bool(std::string_view)>& on_bytes);
  // Like send(), but returns a status >= 400 as an error with advice. Adds a notice for each rollout that a change has
  // abandoned.
  Result<http::ClientResponse> call(http::ClientRequest request);
  // For --dry-run: returns the error that the change would cause. The server checks it by the same rules and changes
  // nothing. Warns of the gray releases that would keep the change from instances.
  Result<> check_change(http::ClientRequest request);
  Result<boost::json::value> json_of(const http::ClientResponse& answer);
  Error error_of_answer(const http::ClientResponse& answer);
  bool has_asked() const { return has_asked_; }
  // How long a server has asked to wait after the last failure.
  std::chrono::milliseconds retry_after() const { return failover_.retry_after(); }

  // Prints `value` as JSON or YAML, or the result of `as_text`.
  Result<> print(const boost::json::value& value, const std::function<std::string()>& as_text);
  // Prints `items`, an array, or the table of them.
  Result<> print_table(const boost::json::value& items, const Table& table, std::string_view when_empty);

  // Asks for confirmation of `what` ("delete prod/shop/default/a.yaml"). Returns a usage error if there is no terminal.
  Result<> confirm(std::string_view what);
  // For --dry-run: prints what would be done.
  Result<> print_dry_run(std::string_view what);
  // The same after check_change().
  Result<> print_checked(http::ClientRequest request, std::string_view what);

  // --- The operations of contract/ ---

  template <class Request, class Response>
  Result<client::Received<Response>> call(const contract::Operation<Request, Response>& operation,
                                          const std::type_identity_t<Request>& request = {}) {
    TRY(const http::ClientResponse response, call(client::request_of(operation, request)));
    return client::response_of(operation, response);
  }

  // Like call(); nullopt for not_found.
  template <class Request, class Response>
  Result<std::optional<client::Received<Response>>> find(const contract::Operation<Request, Response>& operation,
                                                         const std::type_identity_t<Request>& request) {
    auto found = call(operation, request);
    if (found) return *std::move(found);
    if (found.error().code == Code::not_found) return std::nullopt;
    return fail(std::move(found).error());
  }

  // The items of all pages; `json` is the array of them. If there are more than options.limit, prints to standard error
  // how to continue. Leave the request's own page as it is.
  template <class Request, class Item>
  Result<client::Received<std::vector<Item>>> list(const contract::Operation<Request, Page<Item>>& operation,
                                                   std::type_identity_t<Request> request = {},
                                                   const ListOptions& options = {},
                                                   const ReadConsistency& consistency = {}) {
    client::Received<std::vector<Item>> all{};
    TRY(all.json, read_pages(operation, &request, page_in(request), options, consistency));
    TRY(static_cast<std::vector<Item>&>(all),
        contract::from_json<std::vector<Item>>(all.json, contract::Reading::lenient, "items"));
    return all;
  }

  // Makes a change, and prints the response or `done`. With --dry-run it checks the change, and prints that it would do
  // `what`.
  template <class Request, class Response>
  Result<> change(const contract::Operation<Request, Response>& operation, const std::type_identity_t<Request>& request,
                  std::string_view what, const std::string& done) {
    if (dry_run) return print_checked(client::request_of(operation, request), what);
    TRY(const auto response, call(operation, request));
    return print(response.json, [&] { return done; });
  }

  // Prints a list; as a table with these `titles`, `row_of` returns the cells() of an item.
  template <class Item, class RowOf>
  Result<> print_list(const client::Received<std::vector<Item>>& items, const std::vector<std::string>& titles,
                      const RowOf& row_of, std::string_view when_empty) {
    Table table(titles);
    for (const Item& item : items)
      table.add(row_of(item));
    return print_table(items.json, table, when_empty);
  }

 private:
  static PageRequest& page_in(PageRequest& request) { return request; }
  static PageRequest& page_in(auto& request) { return request.page; }
  // `page` is a part of `request`.
  Result<boost::json::array> read_pages(const contract::OperationInfo& operation, const void* request,
                                        PageRequest& page, const ListOptions& options,
                                        const ReadConsistency& consistency);
  Result<http::Client> client_to(const std::string& url, client::TokenSource bearer,
                                 http::ChooseBearer choose_bearer = {});
  // For a server without a login: uses the last login if the server belongs to the same cluster.
  Result<http::ChooseBearer> login_of_cluster(const std::string& url);
  Result<http::Client*> current_client();
  static void tell_of_staleness(bool all_stale);
  std::string next_idempotency_key();
  using Answer = client::Failover::Answer;
  // Calls `ask` for the server, and for the next ones while `has_failed` is true or the response is stale.
  Answer send_to_any(client::Failover::Kind kind, const std::function<Answer(http::Client&)>& ask,
                     const std::function<bool(const Answer&)>& has_failed);

  Credentials credentials_ = Credentials::at_home();
  std::optional<http::Client> client_;
  client::Failover failover_{0, tell_of_staleness};
  bool has_asked_ = false;
  std::size_t changes_ = 0;  // number of changes sent by this command
};

// Adds a command to `parent`. A function, so that this part of CLI11 is compiled only once.
CLI::App* add_command(CLI::App& parent, const std::string& name, const std::string& meaning);

// --server, -o, --ca-file and the like on the root command.
void add_shared_options(CLI::App& root, Session& session);
void add_yes(CLI::App& command, Session& session);
void add_dry_run(CLI::App& command, Session& session);
void add_emergency(CLI::App& command, Session& session);
void add_page_options(CLI::App& command, ListOptions& page);
void add_consistency_options(CLI::App& command, ReadConsistency& read_consistency);
void add_if_match(CLI::App& command, std::optional<std::uint64_t>& revision, const std::string& meaning);

// Sets the function of a command. `run` returns Result<> or Result<int> (the exit status).
void on_run(CLI::App& command, Session& session, std::function<Result<int>()> run);
template <class Run>
  requires std::is_same_v<std::invoke_result_t<Run&>, Result<>>
void on_run(CLI::App& command, Session& session, Run run) {
  on_run(command, session, std::function<Result<int>()>([run]() -> Result<int> {
           TRYV(run());
           return 0;
         }));
}

// The examples in --help, below the options.
std::string examples(std::initializer_list<std::string_view> lines);

}  // namespace cc::cli
