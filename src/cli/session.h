// The state that all commands share: servers, authentication, output format and confirmation.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>

#include "api_client/call.h"
#include "api_client/failover.h"
#include "api_client/token_source.h"
#include "base/result.h"
#include "base/text/table.h"
#include "cli/credential_store.h"
#include "cli/structured_output.h"
#include "cli/table_output.h"
#include "contract/common.h"
#include "model/page.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace CLI {
class App;
}

namespace cc::cli {

enum class OutputFormat { table, json, yaml };

// Returns an error that makes the program exit with status 2 instead of 1.
[[nodiscard]] std::unexpected<Error> usage_error(std::string message);
// Turns another layer's error about a command-line value into a usage error.
[[nodiscard]] std::unexpected<Error> usage_error(Error error);
template <class T>
Result<T> or_usage_error(Result<T> result) {
  if (!result) return usage_error(std::move(result).error());
  return result;
}
bool is_usage_error(const Error& error);

// Returns a usage error if some of these normalized URLs use TLS and others do not. Whoever can make the first
// unreachable could then read a password or token that was meant to be encrypted.
Result<> reject_mixed_schemes(std::span<const std::string> urls);

// The requested part of a list.
struct ListOptions {
  std::size_t limit = 0;  // 0 means no limit
  std::string cursor;     // resumes after an earlier page
  std::string team{};     // --team, for the functions of team_filter.h
  // If set, only the items that it accepts are returned and count toward `limit`.
  std::function<bool(const boost::json::value& item)> filter{};
};

using contract::ReadConsistency;

// Lives until the process exits. Not thread-safe. All requests block.
class Session {
 public:
  // Values of options, set by add_global_options().
  std::string server_option;    // --server: comma-separated URLs, or empty
  TlsFiles tls_file_options;    // --ca-file, --cert-file, --cert-key-file
  std::string idempotency_key;  // --idempotency-key; if empty, the first change sets a random key
  OutputFormat output_format = OutputFormat::table;
  bool assume_yes = false;  // --yes: destructive commands do not prompt
  bool dry_run = false;     // --dry-run: print what would change
  bool no_wait = false;     // --no-wait: do not wait for a rollout

  std::string emergency_reason;  // --emergency: the reason for ignoring approvals and freeze times
  std::string pipeline_header;   // sent with changes as X-Config-Pipeline, unless empty

  std::vector<std::string> args;  // the words of the command line, without the program's name

  std::string notice_text;  // printed to standard error after the command
  void add_notice(std::string_view line) { notice_text.append(notice_text.empty() ? "" : "\n").append(line); }
  // Adds the notice that a change of the config `address` does not reach the instances of this gray release.
  void warn_about_gray_release(const std::string& address, ChangeNumber number);
  // Adds a notice for each environment variable that would override the saved login in later commands.
  void warn_if_login_overridden();

  // Runs the selected command with its arguments. Set by the parser.
  std::function<Result<int>()> command_handler;
  // Fails with not_found if the command was given an environment, application, cluster or config that does not exist,
  // so that a typo does not look like an empty result. Set by the parser; print() calls it for an empty list.
  std::function<Result<>()> validate_scopes = [] { return Result<>(); };

  // Returns the URLs from --server, CONFIG_CENTER_SERVER or the last login, in that order of precedence. The default is
  // http://127.0.0.1:8848.
  Result<std::vector<std::string>> server_urls();
  // Returns the URL of the default server if that is in use because the user has named none, and otherwise "".
  std::string unchosen_server_url();
  // Returns the command that logs in to the server in use.
  std::string format_login_command();
  // Returns the server in use. Requests fail over to the next one if it is unreachable or stale.
  Result<std::string> current_server_url();
  // Returns a source for the first of these tokens, or for "" if there is none:
  // * CONFIG_CENTER_TOKEN, where "github-actions" stands for the job's token
  // * the content of CONFIG_CENTER_TOKEN_FILE
  // * the token that `login` saved for this server, or for another of server_urls(), which form one cluster. The
  //   source fails if they mix https and http
  // Rejects a token that is meant for another service. The source stays bound to the current server_urls().
  Result<api_client::TokenSource> token_source();
  Result<std::string> token();
  // Takes each file from its option, else from its environment variable (such as CONFIG_CENTER_CA_FILE), else from what
  // `login` saved for the server.
  Result<TlsFiles> tls_files();
  // Returns the options for a client of `url` with tls_files(), and without a token.
  Result<http::ClientOptions> client_options(const std::string& url);
  CredentialStore& credential_store() { return credential_store_; }

  // Sends the request and returns the response, whatever its status. Fails over between server_urls(), and warns if all
  // are stale. If no server is available, a change is retried a few times within two seconds, which is safe because it
  // keeps its Idempotency-Key. Any request except a long poll is also retried after a short Retry-After. If a change
  // may have arrived but no outcome is known, fails with the key with which the command can be repeated.
  Result<http::ClientResponse> send(http::ClientRequest request);
  // Sends the request once, only to this server.
  Result<http::ClientResponse> send_to(const std::string& url, const http::ClientRequest& request);
  // Sends the request with `bearer_token`, which may be empty, instead of the session's token. Tries all server_urls().
  Result<http::ClientResponse> send_with_token(const std::string& bearer_token, const http::ClientRequest& request);
  // Passes the body of a response with a status below 400 to `on_chunk`, until it returns false.
  Result<http::ClientResponse> send_streaming(http::ClientRequest request,
                                              const std::function<bool(std::string_view)>& on_chunk);
  // Like send(), but returns a status >= 400 as an error. Adds a notice for each change that the request
  // has superseded.
  Result<http::ClientResponse> call(http::ClientRequest request);
  // Returns null for an empty body. Fails with corruption if the body is not JSON.
  Result<boost::json::value> parse_json_body(const http::ClientResponse& response);
  // Converts an error response to an Error.
  Error to_error(const http::ClientResponse& response) const;
  bool has_sent_request() const { return has_sent_request_; }
  // Returns the Retry-After delay of the last failure.
  std::chrono::milliseconds retry_after() const { return failover_.retry_after(); }

  // Prints `value` as JSON or YAML, and otherwise the text, which `format_text` computes only if it is needed.
  Result<> print(const boost::json::value& value, const std::function<std::string()>& format_text);
  Result<> print(const boost::json::value& value, const std::string& text = {});
  // Prints the array `items` as JSON or YAML. In table format, prints `table`, or `empty_message` if there are no
  // items.
  Result<> print_table(const boost::json::value& items, const TextTable& table, std::string_view empty_message);

  // Asks `question` ("Really delete prod/shop/default/a.yaml?"), except with --yes or --dry-run. Fails with conflict if
  // the user declines, and with a usage error if there is no terminal.
  Result<> confirm(std::string_view question);
  // For --dry-run: prints a whole sentence that says what would be done ("would delete prod/shop/default/a.yaml").
  Result<> print_dry_run(std::string_view dry_run_message);

  // --- The operations of contract/ ---

  // Returns the response without decoding it, for operations whose body is a config or a schema.
  template <class Request, class Response>
  Result<http::ClientResponse> call_raw(const contract::Operation<Request, Response>& operation,
                                        const std::type_identity_t<Request>& request,
                                        const ReadConsistency& consistency = {}) {
    return call(api_client::with_consistency(api_client::make_request(operation, request), consistency));
  }

  template <class Request, class Response>
  Result<api_client::ParsedResponse<Response>> call(const contract::Operation<Request, Response>& operation,
                                                    const std::type_identity_t<Request>& request = {},
                                                    const ReadConsistency& consistency = {}) {
    TRY(const http::ClientResponse response, call_raw(operation, request, consistency));
    return api_client::parse_response(operation, response);
  }

  // Returns the response to a dry run, for operations that say in it what they would do.
  template <class Request, class Response>
  Result<api_client::ParsedResponse<Response>> preview(const contract::Operation<Request, Response>& operation,
                                                       const std::type_identity_t<Request>& request) {
    TRY(const http::ClientResponse response, call(as_dry_run(api_client::make_request(operation, request))));
    return api_client::parse_response(operation, response);
  }

  // For --dry-run: returns the error that the change would cause. The server checks it by the same rules and changes
  // nothing. Warns of the gray releases that would keep the change from instances.
  Result<> send_dry_run(http::ClientRequest request);
  template <class Request, class Response>
  Result<> send_dry_run(const contract::Operation<Request, Response>& operation,
                        const std::type_identity_t<Request>& request) {
    return send_dry_run(api_client::make_request(operation, request));
  }

  template <class Request, class Response>
  Result<> validate_and_print_dry_run(const contract::Operation<Request, Response>& operation,
                                      const std::type_identity_t<Request>& request, std::string_view dry_run_message) {
    TRYV(send_dry_run(operation, request));
    return print_dry_run(dry_run_message);
  }

  // Like call(), but returns nullopt instead of failing with not_found.
  template <class Request, class Response>
  Result<std::optional<api_client::ParsedResponse<Response>>> call_ignoring_not_found(
      const contract::Operation<Request, Response>& operation, const std::type_identity_t<Request>& request) {
    auto found = call(operation, request);
    if (found) return *std::move(found);
    if (found.error().code == Code::not_found) return std::nullopt;
    return fail(std::move(found).error());
  }

  // Fetches all pages and returns their items, with the raw array in `json`. Stops at `options.limit`, with a notice on
  // how to continue. Overwrites the limit and cursor in `request`.
  template <class Request, class Item>
  Result<api_client::ParsedResponse<std::vector<Item>>> list_all(
      const contract::Operation<Request, Page<Item>>& operation, std::type_identity_t<Request> request = {},
      const ListOptions& options = {}, const ReadConsistency& consistency = {}) {
    api_client::ParsedResponse<std::vector<Item>> items{};
    TRY(items.json, read_pages(operation, &request, page_request(request), options, consistency));
    TRY(static_cast<std::vector<Item>&>(items),
        contract::from_json<std::vector<Item>>(items.json, contract::DecodeMode::lenient, "items"));
    return items;
  }

  // Makes a change, and prints the response or `success_message`. With --dry-run it checks the change, and prints
  // `dry_run_message`.
  template <class Request, class Response>
  Result<> call_and_print(const contract::Operation<Request, Response>& operation,
                          const std::type_identity_t<Request>& request, std::string_view dry_run_message,
                          const std::string& success_message) {
    if (dry_run) return validate_and_print_dry_run(operation, request, dry_run_message);
    TRY(const auto response, call(operation, request));
    return print(response.json, success_message);
  }

  // Prints a resource with all its members, as YAML unless JSON is requested.
  template <class Request, class Response>
  Result<> show(const contract::Operation<Request, Response>& operation, const std::type_identity_t<Request>& request) {
    TRY(const auto response, call(operation, request));
    return print(response.json, [&] { return to_yaml(response.json); });
  }

  // Prints the result of list_all(). `to_row` converts an item to a table row, typically with make_row().
  template <class Item, class ToRow>
  Result<> print_list(const api_client::ParsedResponse<std::vector<Item>>& items,
                      const std::vector<std::string>& headers, const ToRow& to_row, std::string_view empty_message) {
    TextTable table(headers);
    for (const Item& item : items)
      table.add_row(to_row(item));
    return print_table(items.json, table, empty_message);
  }

 private:
  static http::ClientRequest as_dry_run(http::ClientRequest request);
  static PageRequest& page_request(PageRequest& request) { return request; }
  static PageRequest& page_request(auto& request) { return request.page; }
  // `page` must point into `request`, so that updating it changes the next request.
  Result<boost::json::array> read_pages(const contract::OperationInfo& operation, const void* request,
                                        PageRequest& page, const ListOptions& options,
                                        const ReadConsistency& consistency);
  Result<http::Client> make_client(const std::string& url, api_client::TokenSource bearer,
                                   http::ConnectionAuthenticator token_selector = {});
  // For a server without a saved login: reuses the last login's token, but only after the server has proved that it
  // belongs to the same cluster. That keeps the token from leaking to other servers.
  Result<http::ConnectionAuthenticator> make_cluster_token_selector(const std::string& url);
  Result<http::Client*> current_client();
  static void report_staleness(bool all_stale);
  std::string next_idempotency_key();
  std::string latest_idempotency_key() const;
  using SendResult = api_client::ServerFailover::ResponseResult;
  // Calls `send_request` for the server, and for the next ones while `has_failed` is true or the response is stale.
  SendResult send_with_failover(api_client::ServerFailover::RequestKind kind,
                                const std::function<SendResult(http::Client&)>& send_request,
                                const std::function<bool(const SendResult&)>& has_failed);

  CredentialStore credential_store_ = CredentialStore::for_current_user();
  std::optional<http::Client> client_;
  api_client::ServerFailover failover_{0, report_staleness};
  bool has_sent_request_ = false;
  std::size_t sent_change_count_ = 0;
};

// Adds a command to `parent`. A function, so that this part of CLI11 is compiled only once.
CLI::App* add_command(CLI::App& parent, const std::string& name, const std::string& description);
// Adds a command that only has subcommands.
CLI::App* add_command_group(CLI::App& parent, const std::string& name, const std::string& description);

// Adds --server, -o, --ca-file and so on to the root command.
void add_global_options(CLI::App& root, Session& session);
void add_yes_flag(CLI::App& command, Session& session);
void add_dry_run_flag(CLI::App& command, Session& session);
// Returns the line of a dry run: `message` ("would delete a.yaml"), and that nothing was changed.
std::string format_dry_run(std::string_view message);
// Returns `message` for the JSON field "would", without the word that the field's name already says.
std::string format_would_field(std::string_view message);
void add_emergency_option(CLI::App& command, Session& session);
void add_pagination_options(CLI::App& command, ListOptions& options);
void add_consistency_options(CLI::App& command, ReadConsistency& read_consistency);
void add_if_match_option(CLI::App& command, std::optional<std::uint64_t>& revision, const std::string& description);

// Sets the function of a command. `handler` returns Result<> or Result<int> (the exit status).
void set_handler(CLI::App& command, Session& session, std::function<Result<int>()> handler);
template <class Handler>
  requires std::is_same_v<std::invoke_result_t<Handler&>, Result<>>
void set_handler(CLI::App& command, Session& session, Handler handler) {
  set_handler(command, session, std::function<Result<int>()>([handler]() -> Result<int> {
                TRYV(handler());
                return 0;
              }));
}

// Formats the examples that --help shows below the options.
std::string format_examples(std::initializer_list<std::string_view> lines);

}  // namespace cc::cli
