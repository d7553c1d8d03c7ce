#include "server/service/changes/stop_report.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "model/scopes.h"
#include "server/service/context.h"
#include "server/service/secrets/content_encryption.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/application_contents.h"
#include "store/state/queries/queries.h"

namespace cc::service {
namespace {

// The plaintext is the text, which is one line, and then a line for each scope: a mark and "environment/application".
constexpr char kReadScopeMark = 'r', kRevealScopeMark = 'v', kSecretScopeMark = 's';
constexpr std::string_view kRedactedReportLine = "is redacted";  // stands for ReportedText::is_redacted

ReportedTextPtr parse_stop_report(std::string_view plaintext) {
  auto report = std::make_shared<ReportedText>(std::string(plaintext.substr(0, plaintext.find('\n'))));
  for (const auto part : plaintext | std::views::split('\n') | std::views::drop(1)) {
    const std::string_view line(part);
    if (line == kRedactedReportLine) {
      report->is_redacted = true;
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
ReportedTextPtr decrypt_stop_report(const encryption::Keyring* keyring, const Change& change) {
  if (!change.stop || change.encrypted_report.empty()) return nullptr;
  const auto plaintext = decrypt_without_access_check(keyring, change.stop->config, change.encrypted_report);
  return plaintext ? parse_stop_report(*plaintext) : nullptr;
}

}  // namespace

Result<std::string> encrypt_stop_report(const encryption::Keyring* keyring, const state::Queries& queries,
                                        const std::string& address, const ReportedText& report) {
  std::string plaintext = report.text;
  if (report.is_redacted) plaintext += fmt::format("\n{}", kRedactedReportLine);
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
  std::vector<ReportedTextPtr> reports(changes.size());
  std::vector<TextToReveal> texts;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    reports[i] = decrypt_stop_report(services.keyring.get(), changes[i]);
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
