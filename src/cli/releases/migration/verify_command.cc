#include "cli/releases/migration/verify_command.h"

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/import_target.h"
#include "server/identity/signed_request.h"

namespace cc::cli {
namespace {

Result<> read_client_secrets(const std::string& file, verification::VerificationScope& scope) {
  constexpr std::string_view kAccessKeyPrefix = "ck_";
  if (file.empty()) return {};
  TRY(const std::string text, read_file(file));
  for (const std::string_view line : split(text, '\n')) {
    if (trim(line).empty()) continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) return usage_error(tr("{}: write NAME=SECRET on each line", file));
    std::string_view name = trim(line.substr(0, equals));
    const std::string_view secret = trim(line.substr(equals + 1));
    if (const std::size_t slash = name.find('/'); slash != std::string_view::npos) {
      if (name.substr(0, slash) != scope.source_options.target.environment) continue;
      name.remove_prefix(slash + 1);
    }
    (secret.starts_with(kAccessKeyPrefix) ? scope.target_access_keys : scope.source_secrets).emplace(name, secret);
  }
  return {};
}

importers::Headers apollo_signature(const std::string& application, const std::string& secret,
                                    const std::string& target) {
  const std::string timestamp = std::to_string(SystemClock().wall_time().time_since_epoch().count());
  const std::string signature = identity::sign_request_target(secret, timestamp, target);
  return {{"Authorization", fmt::format("Apollo {}:{}", application, signature)}, {"Timestamp", timestamp}};
}

// One connection for each thread, to the server that the session uses.
Result<std::vector<verification::TargetConnection>> open_connections(Session& session) {
  TRY(const std::string url, session.current_server_url());
  TRY(const TlsFiles tls, session.tls_files());
  TRY(const std::string token, session.token());
  const auto session_mutex = std::make_shared<Mutex>();  // serializes the use of `session`
  std::vector<verification::TargetConnection> connections(importers::kMaxConcurrentRequests);
  for (verification::TargetConnection& connection : connections) {
    TRY(http::Client created,
        http::Client::create(
            {.url = url, .ca_file = tls.ca_file, .certificate_file = tls.cert_file, .key_file = tls.key_file}));
    const auto client = std::make_shared<http::Client>(std::move(created));
    connection.send_as_application = [client](const http::ClientRequest& request) { return client->send(request); };
    connection.send_as_logged_in_user = [&session, session_mutex, client, token](http::ClientRequest request) {
      if (token.empty()) {  // only the session finds the login at another node of the cluster
        const MutexLock lock(*session_mutex);
        return session.send(std::move(request));
      }
      request.headers.emplace_back("Authorization", "Bearer " + token);
      return client->send(request);
    };
  }
  return connections;
}

Result<verification::Verifier> make_verifier(Session& session, const importers::Target& target,
                                             const SourceFlags& flags) {
  const auto add_credentials = [&flags](verification::VerificationScope& scope) -> Result<> {
    TRYV(read_client_secrets(flags.secrets_file, scope));
    if (scope.source_secrets.empty() || flags.product == "apollo" || flags.product == "nacos") return {};
    return usage_error(
        tr("{}: this product's credentials cannot be migrated. Specify new access keys", flags.secrets_file));
  };
  TRY(auto connections, open_connections(session));
  return verification::Verifier{.target = target,
                                .connections = std::move(connections),
                                .sign = apollo_signature,
                                .add_credentials = add_credentials,
                                .allow_instance_registration = flags.verify_all_reads};
}

}  // namespace

Result<> validate_verification_flags(const SourceFlags& flags, const std::string& location) {
  const bool needs_server = flags.product == "apollo" || flags.product == "spring";
  if (!flags.read_url.empty() && (!needs_server || !is_server_url(flags.read_url)))
    return usage_error(tr("--source-server takes the URL of a Spring server or an Apollo config service"));
  if (needs_server && flags.read_url.empty() && !is_server_url(location)) {
    return usage_error(
        tr("files do not show what applications read: add the URL of their server with --source-server"));
  }
  return {};
}

Result<VerificationReport> verify_import(Session& session, const SourceFlags& flags,
                                         const importers::ThirdPartySource& source) {
  const importers::Target target = connect_importers(session);
  TRY(const verification::Verifier verifier, make_verifier(session, target, flags));
  TRY(const auto results, verifier.verify_import(source, flags.read_url));
  return build_verification_report(results);
}

Result<VerificationReport> verify_plan(Session& session, const SourceFlags& flags, const importers::MigrationPlan& plan,
                                       const importers::SourceOptions& credentials) {
  const importers::Target target = connect_importers(session);
  TRY(const verification::Verifier verifier, make_verifier(session, target, flags));
  TRY(const auto results, verifier.verify_plan(plan, credentials));
  return build_verification_report(results);
}

}  // namespace cc::cli
