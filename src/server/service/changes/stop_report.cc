#include "server/service/changes/stop_report.h"

#include <algorithm>
#include <map>
#include <memory>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "model/scopes.h"
#include "server/service/context.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/concealment.h"
#include "server/service/secrets/content_encryption.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/application_contents.h"
#include "store/state/queries/queries.h"

namespace cc::service {
namespace {

// The plaintext is the text, which is one line, and then a line for each scope: a mark and "environment/application".
constexpr char kReadScopeMark = 'r', kRevealScopeMark = 'v', kSecretScopeMark = 's';
constexpr std::string_view kRedactedReportLine = "is redacted";  // stands for ReportedText::is_redacted

constexpr std::string_view kKnownSecretPrefix = "knows ";  // precedes one of StopReport::known_secrets

struct StopReport : ReportedText {
  // What was secret in the application at the time, as SecretName::digest. The reporter has removed nothing else.
  std::set<std::string> known_secrets{};
};
using StopReportPtr = std::shared_ptr<StopReport>;

// A secret config, or a key with an encrypted value.
struct SecretName {
  std::string digest, address;
  Revision first_revision = 0;  // Of its config.
};

Result<std::vector<SecretName>> list_secret_names(const state::Queries& queries, std::string_view address) {
  const auto parts = split_config_address(address);
  TRY(const auto configs, queries.list_configs_with_secrets(parts.environment, parts.application));
  std::vector<SecretName> names;
  for (const auto& [release, first_revision] : configs) {
    for (const std::string& key : release->is_secret
                                      ? std::vector<std::string>(1)
                                      : list_encrypted_keys(release->format, release->content.unchecked_bytes()))
      names.push_back(
          {sha256_hex(release->address_text + '\n' + key).substr(0, 16), release->address_text, first_revision});
  }
  return names;
}

// A report can quote what has become secret only later, and then no longer counts as redacted. Blocks.
Result<> recheck_redaction(const state::Queries& queries, std::span<const Change> changes,
                           std::span<const StopReportPtr> reports, std::vector<bool>& is_redacted) {
  std::map<std::pair<std::string_view, std::string_view>, std::vector<SecretName>> by_application;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (!reports[i] || !reports[i]->is_redacted) continue;
    const std::string& address = changes[i].stop->config;
    const auto parts = split_config_address(address);
    const auto [names, is_new] = by_application.try_emplace({parts.environment, parts.application});
    if (is_new) {
      TRY(names->second, list_secret_names(queries, address));
    }
    is_redacted[i] = std::ranges::all_of(names->second, [&](const SecretName& name) {
      return reports[i]->known_secrets.contains(name.digest) ||
             (name.first_revision > changes[i].state_revision && name.address != address);
    });
  }
  return {};
}

StopReportPtr parse_stop_report(std::string_view plaintext) {
  auto report = std::make_shared<StopReport>();
  report->text = plaintext.substr(0, plaintext.find('\n'));
  for (const auto part : plaintext | std::views::split('\n') | std::views::drop(1)) {
    const std::string_view line(part);
    if (line == kRedactedReportLine) {
      report->is_redacted = true;
      continue;
    }
    if (line.starts_with(kKnownSecretPrefix)) {
      report->known_secrets.emplace(line.substr(kKnownSecretPrefix.size()));
      continue;
    }
    const std::size_t slash = line.find('/');
    if (slash == std::string_view::npos || slash == 0) return nullptr;
    (line[0] == kSecretScopeMark ? report->secret_applications : report->reporter_scopes)
        .push_back(
            {std::string(line.substr(1, slash - 1)), std::string(line.substr(slash + 1)), line[0] != kReadScopeMark});
  }
  return report;
}

// Returns null if there is no report, or if this node cannot decrypt it.
StopReportPtr decrypt_stop_report(const encryption::Keyring* keyring, const Change& change) {
  if (!change.stop || change.encrypted_report.empty()) return nullptr;
  const auto plaintext = decrypt_without_access_check(keyring, change.stop->config, change.encrypted_report);
  return plaintext ? parse_stop_report(*plaintext) : nullptr;
}

}  // namespace

Result<std::string> encrypt_stop_report(const encryption::Keyring* keyring, const state::Queries& queries,
                                        const std::string& address, const ReportedText& report) {
  std::string plaintext = report.text;
  if (report.is_redacted) {
    plaintext += fmt::format("\n{}", kRedactedReportLine);
    TRY(const std::vector<SecretName> names, list_secret_names(queries, address));
    for (const SecretName& name : names)
      plaintext += fmt::format("\n{}{}", kKnownSecretPrefix, name.digest);
  }
  ScopeSet revealed;
  for (const ReportedText::Scope& scope : report.reporter_scopes) {
    plaintext += fmt::format("\n{}{}/{}", scope.can_reveal ? kRevealScopeMark : kReadScopeMark, scope.environment,
                             scope.application);
    if (scope.can_reveal && !report.is_redacted) revealed.emplace(scope.environment, scope.application);
  }
  TRY(const std::vector<state::ApplicationContents> applications, queries.list_application_contents(revealed));
  ReportedText quotable;
  for (const state::ApplicationContents& contents : applications) {
    if (!contents.has_secrets) continue;
    plaintext += fmt::format("\n{}{}/{}", kSecretScopeMark, contents.environment, contents.application);
    quotable.reporter_scopes.push_back({contents.environment, contents.application});
  }
  if (keyring == nullptr) return plaintext;
  const auto learns_secrets = [&](const encryption::ObserverKeyGrant& observer) {
    return std::ranges::count(observer.environments, split_config_address(address).environment) != 0 &&
           !can_send_to_peer(quotable, observer.environments);
  };
  return std::ranges::any_of(keyring->observer_grants(), learns_secrets) ? "" : keyring->encrypt(address, plaintext);
}

std::string read_redacted_stop_report(const encryption::Keyring* keyring, const Change& change) {
  const ReportedTextPtr report = decrypt_stop_report(keyring, change);
  return report && report->is_redacted ? report->text : "";
}

Task<void> reveal_stop_reports(ServiceContext& services, const RequestContext& ctx, std::span<Change> changes) {
  std::vector<StopReportPtr> stored;
  for (const Change& change : changes)
    stored.push_back(decrypt_stop_report(services.keyring.get(), change));
  // If the check fails, the reports that it has not reached count as not redacted, which hides more.
  std::vector<bool> is_redacted(changes.size());
  if (std::ranges::any_of(stored, [](const StopReportPtr& report) { return report && report->is_redacted; }))
    static_cast<void>(co_await query_state(services, ctx, WorkKind::parse, [&](const state::Queries& queries) {
      return recheck_redaction(queries, changes, stored, is_redacted);
    }));
  std::vector<ReportedTextPtr> reports(stored.begin(), stored.end());
  std::vector<TextToReveal> texts;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (stored[i]) stored[i]->is_redacted = is_redacted[i];
    std::optional<Stop>& stop = changes[i].stop;
    if (std::exchange(changes[i].encrypted_report, {}).empty() || !stop) continue;
    stop->text_hidden = true;
    if (reports[i]) texts.push_back({.text = &reports[i], .address = stop->config, .is_part_of_change = true});
  }
  co_await reveal_reported_texts(services, ctx, std::move(texts));
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (!reports[i]) continue;
    changes[i].stop->text = reports[i]->text;
    changes[i].stop->text_hidden = false;
  }
}

}  // namespace cc::service
