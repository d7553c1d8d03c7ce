#include "importers/verification/probe_runner.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "base/mutex.h"

namespace cc::verification {
namespace {

constexpr int kMaxRateLimitAttempts = 60;
constexpr std::chrono::milliseconds kRateLimitDelay{500};

// Both servers may limit the rate of requests.
Result<http::ClientResponse> retry_if_rate_limited(const std::function<Result<http::ClientResponse>()>& send) {
  for (int attempt = 1;; ++attempt) {
    TRY(http::ClientResponse response, send());
    if (response.status != 429) return response;
    if (attempt == kMaxRateLimitAttempts) return fail(http::parse_response_error(response));
    std::this_thread::sleep_for(kRateLimitDelay);
  }
}

void append_headers(Headers& headers, const Headers& extra) {
  headers.insert(headers.end(), extra.begin(), extra.end());
}

// Only the status, because the body of an error may quote a config.
Finding failure_finding(Finding::Kind kind, const http::ClientResponse& response) {
  return {.subject = {}, .kind = kind, .detail = std::to_string(response.status)};
}

Finding denial_finding(const Credential& credential) {
  return {.subject = {},
          .kind = credential.name.empty() ? Finding::Kind::anonymous_denied : Finding::Kind::credential_denied,
          .detail = credential.name};
}

class ProbeRunner {
 public:
  ProbeRunner(const VerificationScope& scope, const ProbePlan& plan, const std::vector<TargetConnection>& targets,
              const ApolloSigner& sign)
      : scope_(scope), plan_(plan), targets_(targets), sign_(sign) {
    if (plan.source_client) sources_ = clone_per_thread(*plan.source_client);
  }

  Result<ProbeResults> compare_access(const Probe& probe, std::size_t thread) {
    using enum Finding::Kind;
    const auto is_conclusive = [](const auto& response) {
      return response.status == 200 || response.status == 404 || is_access_denied(response);
    };
    TRY(const http::ClientResponse expected, send_to_source(probe, thread));
    if (!is_conclusive(expected)) return ProbeResults{.findings = {failure_finding(source_failed, expected)}};
    TRY(const http::ClientResponse actual, send_to_target(probe, probe.credential.get(), thread));
    if (!is_conclusive(actual)) return ProbeResults{.findings = {failure_finding(target_failed, actual)}};
    if (is_access_denied(expected) && actual.status == 200)
      return ProbeResults{.findings = {{.subject = {}, .kind = access_widened, .detail = probe.credential->name}}};
    if (!is_access_denied(expected) && is_access_denied(actual) &&
        !scope_.target_access_keys.contains(probe.application))
      return ProbeResults{.findings = {denial_finding(*probe.credential)}};
    return ProbeResults{};
  }

  Result<ProbeResults> compare_content(const Probe& probe, std::size_t thread) {
    std::optional<ObservedContent> expected;
    if (probe.expected_content) {
      expected = probe.expected_content();
    } else {
      TRY(const http::ClientResponse response, send_to_source(probe, thread));
      expected = parse_content(probe.format, response);
      if (!expected) return ProbeResults{.findings = {failure_finding(Finding::Kind::source_failed, response)}};
    }
    ProbeResults out{
        .compared_content_count = expected->exists ? 1u : 0u,
        .compared_key_count = probe.format == ResponseFormat::consul_entry ? 0 : expected->values_by_key.size()};
    TRY(const http::ClientResponse response, read_from_target(probe, thread, out.findings));
    if (const std::optional<ObservedContent> actual = parse_content(probe.format, response)) {
      std::ranges::move(compare_contents(*expected, *actual), std::back_inserter(out.findings));
    } else {
      out.findings.push_back(failure_finding(Finding::Kind::target_failed, response));
    }
    return out;
  }

 private:
  // Reads as the client would. If that is denied, retries as the user, so that one run shows all differences.
  Result<http::ClientResponse> read_from_target(const Probe& probe, std::size_t thread,
                                                std::vector<Finding>& findings) {
    const std::optional<Credential> credential = target_credential(probe);
    if (credential && !was_denied(probe)) {
      TRY(http::ClientResponse response, send_to_target(probe, &*credential, thread));
      if (!is_access_denied(response)) return response;
      const MutexLock lock(mutex_);
      if (denied_.emplace(probe.application, probe.is_secret_in_target).second)
        findings.push_back(denial_finding(*credential));
    }
    return send_to_target(probe, nullptr, thread);
  }

  // Each denial creates an audit record, so avoid provoking one for every config of an application.
  bool was_denied(const Probe& probe) {
    const MutexLock lock(mutex_);
    return denied_.contains({probe.application, probe.is_secret_in_target});
  }

  std::optional<Credential> target_credential(const Probe& probe) const {
    const auto key = scope_.target_access_keys.find(probe.application);
    if (key == scope_.target_access_keys.end())
      return probe.credential ? std::optional(*probe.credential) : std::nullopt;
    if (probe.target_path.starts_with("/apollo/")) return Credential{.name = key->first, .apollo_secret = key->second};
    return Credential{.name = key->first, .target_headers = {{"Authorization", "Bearer " + key->second}}};
  }

  Result<http::ClientResponse> send_to_source(const Probe& probe, std::size_t thread) {
    SourceClient& server = sources_[thread];
    const Credential* const credential = probe.credential.get();
    Headers headers = probe.source_headers;
    append_headers(headers, credential != nullptr ? credential->source_headers : plan_.source_auth_headers);
    if (credential != nullptr && !credential->apollo_secret.empty())
      append_headers(headers,
                     sign_(probe.application, credential->apollo_secret, server.base_path() + probe.source_path));
    return retry_if_rate_limited([&] { return server.send("GET", probe.source_path, {}, headers); });
  }

  Result<http::ClientResponse> send_to_target(const Probe& probe, const Credential* credential, std::size_t thread) {
    http::ClientRequest request{.target = probe.target_path, .headers = probe.target_headers, .body = {}};
    if (credential == nullptr)
      return retry_if_rate_limited([&] { return targets_[thread].send_as_logged_in_user(request); });
    append_headers(request.headers, credential->target_headers);
    if (!credential->apollo_secret.empty())
      append_headers(request.headers, sign_(probe.application, credential->apollo_secret, probe.target_path));
    return retry_if_rate_limited([&] { return targets_[thread].send_as_application(request); });
  }

  const VerificationScope& scope_;
  const ProbePlan& plan_;
  const std::vector<TargetConnection>& targets_;
  const ApolloSigner& sign_;
  std::vector<SourceClient> sources_;
  Mutex mutex_;
  // Pairs of application and whether the denied config was secret.
  std::set<std::pair<std::string, bool>> denied_ GUARDED_BY(mutex_);
};

// If the plain read of a config differs, its variants differ for the same reason and are omitted.
ProbeResults merge_results(const std::vector<Probe>& probes, std::vector<ProbeResults> results) {
  StringSet different;
  for (std::size_t index = 0; index < probes.size(); ++index) {
    if (probes[index].variant == ProbeVariant::plain &&
        std::ranges::any_of(results[index].findings, &Finding::is_content_mismatch))
      different.insert(probes[index].config_id);
  }
  ProbeResults merged;
  for (std::size_t index = 0; index < probes.size(); ++index) {
    const Probe& probe = probes[index];
    merged.compared_content_count += results[index].compared_content_count;
    merged.compared_key_count += results[index].compared_key_count;
    for (Finding& finding : results[index].findings) {
      if (finding.is_content_mismatch()) finding.variant = probe.variant;
      if (finding.variant != ProbeVariant::plain && different.contains(probe.config_id)) continue;
      finding.subject = probe.name;
      finding.application = probe.application;
      merged.findings.push_back(std::move(finding));
    }
  }
  return merged;
}

}  // namespace

Result<ProbeResults> run_probes(const VerificationScope& scope, const ProbePlan& plan,
                                const std::vector<TargetConnection>& targets, const ApolloSigner& sign,
                                const std::function<void()>& on_progress) {
  ProbeRunner runner(scope, plan, targets, sign);
  std::vector<ProbeResults> results(plan.probes.size());
  Mutex progress;  // serializes on_progress()
  const auto run_one = [&](std::size_t index, std::size_t thread) -> Result<> {
    const Probe& probe = plan.probes[index];
    TRY(results[index],
        probe.checks_access_only ? runner.compare_access(probe, thread) : runner.compare_content(probe, thread));
    const MutexLock lock(progress);
    on_progress();
    return {};
  };
  TRYV(importers::parallel_for(results.size(), run_one));
  return merge_results(plan.probes, std::move(results));
}

}  // namespace cc::verification
