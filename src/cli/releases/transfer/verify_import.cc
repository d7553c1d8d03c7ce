#include "cli/releases/transfer/verify_import.h"

#include <map>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "client/importers/verification/ask.h"
#include "client/importers/verification/questions.h"
#include "contract/configs/imports.h"
#include "contract/gray/gray.h"
#include "model/migration.h"
#include "model/name_mappings.h"
#include "server/identity/signed_request.h"

namespace cc::cli {
namespace {

Result<> read_secrets_of_clients(const std::string& file, verification::Scope& scope) {
  constexpr std::string_view kAccessKeyBegin = "ck_";
  if (file.empty()) return {};
  TRY(const std::string text, read_file(file));
  for (const std::string_view line : split(text, '\n')) {
    if (trim(line).empty()) continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) return wrong_usage(translated("{}: write NAME=SECRET on each line", file));
    std::string_view name = trim(line.substr(0, equals));
    const std::string_view secret = trim(line.substr(equals + 1));
    if (const std::size_t slash = name.find('/'); slash != std::string_view::npos) {
      if (name.substr(0, slash) != scope.options.target.environment) continue;
      name.remove_prefix(slash + 1);
    }
    (secret.starts_with(kAccessKeyBegin) ? scope.new_keys : scope.old_secrets).emplace(name, secret);
  }
  return {};
}

importers::Headers apollo_signature(const std::string& application, const std::string& secret,
                                    const std::string& target) {
  const std::string timestamp = std::to_string(SystemClock().wall().time_since_epoch().count());
  const std::string signature = identity::sign_target(secret, timestamp, target);
  return {{"Authorization", fmt::format("Apollo {}:{}", application, signature)}, {"Timestamp", timestamp}};
}

Result<> list_configs_here(Session& session, const std::string& product, verification::Scope& scope) {
  const std::string& environment = scope.options.target.environment;
  TRY(const auto configs, session.list(contract::kListConfigs, {{environment}}));
  for (const contract::Config& each : configs) {
    TRY(const ConfigKey key, parse_key(each.key));
    scope.here[key].secret = each.secret;
  }
  TRY(const auto migrated, session.list(contract::kListMigratedConfigs, {.environment = environment}));
  for (const MigratedConfig& each : migrated) {
    TRY(const ConfigKey key, parse_key(each.key));
    if (scope.here.contains(key)) scope.here[key].imported = is_same_source(each.source, product);
  }
  TRY(const auto gray, session.call(contract::kListGrayReleases, {.prefix = environment + "/"}));
  for (const GrayRelease& each : gray.items) {
    TRY(const ConfigKey key, parse_key(each.key));
    scope.here[key].gray_rules.push_back(each.rule);
  }
  return {};
}

// One connection for each thread, to the server that the session uses.
Result<std::vector<verification::NewServer>> connections_of(Session& session) {
  TRY(const std::string url, session.server());
  TRY(const TlsFiles tls, session.tls_files());
  TRY(const std::string token, session.token());
  const auto session_mutex = std::make_shared<std::mutex>();
  std::vector<verification::NewServer> all(importers::kConnections);
  for (verification::NewServer& each : all) {
    TRY(http::Client made,
        http::Client::make({.url = url, .ca_file = tls.ca, .cert_file = tls.certificate, .key_file = tls.key}));
    const auto client = std::make_shared<http::Client>(std::move(made));
    each.as_client = [client](const http::ClientRequest& request) { return client->send(request); };
    each.as_user = [&session, session_mutex, client, token](http::ClientRequest request) {
      if (token.empty()) {  // only the session finds the login at another node of the cluster
        const std::scoped_lock lock(*session_mutex);
        return session.send(std::move(request));
      }
      request.headers.emplace_back("Authorization", "Bearer " + token);
      return client->send(request);
    };
  }
  return all;
}

// An import has chosen it, perhaps by its name. A plan names its ID.
std::string nacos_namespace_of(const ThirdPartySource& source) {
  const std::string& chosen = source.found.nacos_namespace;
  const std::string& id = chosen.empty() ? source.options.environment : chosen;
  return id.empty() || equal_ignoring_case(id, kNacosPublicNamespace) ? std::string(kNacosPublicNamespace) : id;
}

Result<verification::Survey> survey_of(const verification::Scope& scope, const ThirdPartySource& source,
                                       const verification::Send& to_new_server) {
  const Waiting waiting(translated("listing what applications read"));
  switch (source.kind) {
    case importers::Kind::apollo:
      return verification::apollo_questions(scope);
    case importers::Kind::nacos:
      return verification::nacos_questions(scope, nacos_namespace_of(source), to_new_server);
    case importers::Kind::consul:
      return verification::consul_questions(scope, source.found, source.excluded > 0);
    case importers::Kind::spring:
      break;
  }
  TRY(verification::Survey survey, verification::spring_questions(scope, source.found));
  if (source.excluded > 0) {
    verification::Strings& patterns = survey.limits[verification::Limit::excluded];
    patterns.insert(source.exclude.begin(), source.exclude.end());
    for (const std::string& each : source.include)
      patterns.insert("!" + each);
  }
  return survey;
}

Result<> verify_environment(Session& session, const SourceOption& option, const ThirdPartySource& source,
                            const verification::Strings& left_behind, Evidence& evidence) {
  verification::Scope scope{
      .options = source.options,
      .server = option.server,
      .export_files = source.export_files,
      .selects = [&](const std::string& there, const std::string& here) { return source.selects(there, here); },
      .left_behind = left_behind,
      .read_all = option.read_all};
  TRYV(read_secrets_of_clients(option.secrets_file, scope));
  if (!scope.old_secrets.empty() && (source.kind == importers::Kind::consul || source.kind == importers::Kind::spring))
    return wrong_usage(
        translated("{}: this product's credentials cannot be migrated. Specify new access keys", option.secrets_file));
  TRYV(list_configs_here(session, option.kind, scope));
  TRY(const std::vector<verification::NewServer> connections, connections_of(session));
  TRY(verification::Survey survey, survey_of(scope, source, connections.front().as_client));
  Progress progress(translated("comparing"), survey.questions.size());
  TRY(verification::Answers answers,
      verification::ask(scope, survey, connections, apollo_signature, [&] { progress.advance(); }));
  for (auto* const findings : {&survey.findings, &answers.findings}) {
    for (verification::Finding& each : *findings) {
      each.environment = source.options.target.environment;
      evidence.findings.push_back(std::move(each));
    }
  }
  for (auto& [limit, names] : survey.limits)
    evidence.limits[limit].merge(names);
  for (const verification::Question& each : survey.questions)
    evidence.requests.push_back({{"request", each.name}, {"path", each.new_target}});
  evidence.contents += answers.contents;
  evidence.keys += answers.keys;
  return {};
}

Result<Verification> verification_of(Evidence evidence) {
  if (evidence.contents == 0 && evidence.findings.empty())
    return fail(Code::not_found, translated("the source has nothing to compare: check its address and the options"));
  evidence.limits.try_emplace(verification::Limit::only_reads);
  return report_of(std::move(evidence));
}

}  // namespace

Result<> check_verifiable(const SourceOption& option, const std::string& from) {
  if (option.kind.empty())
    return wrong_usage(translated("specify which product this server runs: --from apollo, consul, nacos or spring"));
  const bool needs_server = option.kind == "apollo" || option.kind == "spring";
  if (!option.server.empty() && (!needs_server || !is_server_url(option.server)))
    return wrong_usage(translated("--source-server takes the URL of a Spring server or an Apollo config service"));
  if (needs_server && option.server.empty() && !is_server_url(from)) {
    return wrong_usage(
        translated("files do not show what applications read: add the URL of their server with --source-server"));
  }
  return {};
}

Result<Verification> verify_import(Session& session, const SourceOption& option, const ThirdPartySource& source) {
  Evidence evidence;
  TRYV(verify_environment(session, option, source, {}, evidence));
  return verification_of(std::move(evidence));
}

Result<Verification> verify_move(Session& session, const std::vector<MovedSource>& sources,
                                 const std::vector<std::string>& left_behind) {
  const verification::Strings left(left_behind.begin(), left_behind.end());
  Evidence evidence;
  for (const MovedSource& each : sources)
    TRYV(verify_environment(session, each.option, each.source, left, evidence));
  if (auto others = evidence.limits.extract(verification::Limit::other_namespaces)) {
    for (const MovedSource& each : sources)
      others.mapped().erase(nacos_namespace_of(each.source));
    for (const std::string& id : others.mapped()) {
      if (left.contains(id)) {
        evidence.limits[verification::Limit::other_namespaces].insert(id);
      } else {
        evidence.findings.push_back({.request = id, .kind = verification::Finding::Kind::namespace_not_moved});
      }
    }
  }
  return verification_of(std::move(evidence));
}

}  // namespace cc::cli
