#include "cli/releases/migration/verification_report.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

using verification::CoverageGap;
using FindingKind = verification::Finding::Kind;

constexpr std::size_t kMaxExamplesPerCause = 5;

struct CauseDescription {
  std::string_view name;  // in JSON
  std::string cause, remedy;
};

CauseDescription describe_finding_kind(const verification::Finding& first) {
  const std::string import_again =
      tr("rerun the import. If the config was changed here, make it match on both servers");
  switch (first.kind) {
    case FindingKind::namespace_not_mapped:
      return {"namespace_not_mapped",
              tr("Clients of this namespace do not read the environment, so nothing else was compared"),
              fmt::format("config-center app mapping set nacos-namespace {} {}", first.subject, first.environment)};
    case FindingKind::shared_environment:
      return {"shared_environment", tr("Clients of another namespace read the same environment"),
              tr("give it its own environment: config-center app mapping set nacos-namespace {} ENVIRONMENT",
                 first.subject)};
    case FindingKind::namespace_not_migrated:
      return {"namespace_not_moved", tr("A namespace has configs but is not in the plan"), tr("add it to the plan")};
    case FindingKind::access_widened:
      return {"open", tr("The old server refuses this client, but config-center gives it the config"),
              tr("turn off anonymous reads of {} (--no-anonymous-read of `app set` and `env set`, "
                 "security.anonymous_read), or remove the access key or role listed below",
                 first.application)};
    case FindingKind::anonymous_denied:
      return {"anonymous_refused", tr("Clients without a credential can read from the old server but are refused here"),
              tr("if the old server has no login: config-center env set {1} --anonymous-read. For one existing "
                 "application: "
                 "config-center app set {0} --anonymous-read {1}, and likewise for the shared application if they read "
                 "it. Or give them an access key, which secret configs need, and list it in --source-secrets-file",
                 first.application, first.environment)};
    case FindingKind::credential_denied:
      return {"credential_refused", tr("A client's access key or user is refused here"),
              tr("migrate it with a plan, or give it the missing role. Or give the clients a new access key, "
                 "and list it in --source-secrets-file")};
    case FindingKind::missing:
      return {"missing", tr("A config or a key is missing here"),
              tr("rerun the import, and check its mappings and exclusions")};
    case FindingKind::extra:
      return {"extra", tr("A config or a key exists only here"),
              tr("if it was deleted on the old server, delete it here, or run the plan with --prune. If it is "
                 "new, exclude it")};
    case FindingKind::data_key_mismatch:
      return {"data_key", tr("Clients do not get the key needed to decrypt the content"), import_again};
    case FindingKind::value_mismatch:
      return {"value", tr("A key has a different value"), import_again};
    case FindingKind::text_mismatch:
      return {"text", tr("A config has different text"), import_again};
    case FindingKind::type_mismatch:
      return {"type", tr("A config or a value has a different type"), import_again};
    case FindingKind::order_mismatch:
      return {"order", tr("The keys are in a different order"), import_again};
    case FindingKind::source_failed:
      return {"old_server_failed", tr("Not compared: the old server sent no config"),
              tr("check its address, its credentials and its log")};
    case FindingKind::target_failed:
      return {"new_server_failed", tr("Not compared: config-center sent no config"),
              tr("check that you have permission to see secret configs, and check the node's log")};
    case FindingKind::source_gray_release:
      return {"old_gray_release", tr("Not compared: the old server does not show the gray releases of a config"),
              tr("use an account that can read beta releases and the history, or end the gray releases")};
    case FindingKind::target_gray_release:
      return {"new_gray_release",
              tr("Not compared: a gray release here has a rule that the old server does not support"),
              tr("publish or stop it")};
    case FindingKind::encrypted_in_export:
      return {"encrypted_in_export",
              tr("Not compared: an export does not show whether a client has encrypted a config"),
              tr("import from the running server")};
    case FindingKind::incomplete_list:
      return {"incomplete_list", tr("Not compared: the old server hides keys from this token"),
              tr("use a token that can read all keys")};
  }
  std::unreachable();
}

CauseDescription describe_cause(const verification::Finding& first) {
  const std::string keep_clients =
      tr("keep these clients on the old server. Check that no proxy changes their requests, and that both servers have "
         "the same clusters");
  switch (first.variant) {
    case verification::ProbeVariant::data_center:
      return {"data_center", tr("Clients with a data center get a different cluster"), keep_clients};
    case verification::ProbeVariant::letter_case:
      return {"capitals", tr("Clients that capitalize a name differently get a different config"), keep_clients};
    case verification::ProbeVariant::file:
      return {"file", tr("Clients of /configfiles get different content"), keep_clients};
    case verification::ProbeVariant::gray:
      return {"gray", tr("Clients of a gray release get different content"),
              tr("rerun the import. If the gray release cannot be imported, end it on both servers")};
    case verification::ProbeVariant::plain:
      break;
  }
  return describe_finding_kind(first);
}

std::string format_finding_example(const verification::Finding& finding) {
  const bool has_status = finding.kind == FindingKind::source_failed || finding.kind == FindingKind::target_failed;
  const std::string detail = finding.kind == FindingKind::text_mismatch ? tr("from line {}", finding.detail)
                             : has_status                               ? tr("status {}", finding.detail)
                                                                        : finding.detail;
  std::string line =
      finding.environment.empty() ? finding.subject : fmt::format("{}: {}", finding.environment, finding.subject);
  for (const std::string& part : {finding.key, detail}) {
    if (!part.empty()) line += "  " + part;
  }
  return escape_for_terminal(line);
}

std::string format_cause(const CauseDescription& description,
                         const std::vector<const verification::Finding*>& findings) {
  std::string text = fmt::format("{} ({})\n  {}\n", description.cause, findings.size(),
                                 tr("To fix it: {}", escape_for_terminal(description.remedy)));
  // A key of a shared config differs in many requests, and a request in many keys. Each is one example.
  std::set<std::string> keys;
  std::set<std::pair<std::string, std::string>> requests;
  for (const verification::Finding* const finding : findings) {
    if (requests.size() == kMaxExamplesPerCause) break;
    if (keys.contains(finding->key) || !requests.emplace(finding->environment, finding->subject).second) continue;
    if (!finding->key.empty()) keys.insert(finding->key);
    text += fmt::format("    {}\n", format_finding_example(*finding));
  }
  if (findings.size() > requests.size())
    text += fmt::format("    {}\n", tr("and {} more: -o json lists all", findings.size() - requests.size()));
  return text + "\n";
}

// The name in JSON, and the sentence.
std::pair<std::string_view, std::string> describe_limitation(CoverageGap limit, const std::set<std::string>& names) {
  const std::string sample = format_name_sample(names);
  switch (limit) {
    case CoverageGap::excluded:
      return {"excluded", tr("what you excluded: {}", sample)};
    case CoverageGap::target_only:
      return {"made_here",
              tr("applications that exist only here, and were not imported from this product: {}", sample)};
    case CoverageGap::other_namespaces:
      return {"other_namespaces", tr("the other namespaces with configs: {}", sample)};
    case CoverageGap::credentials_untested:
      return {"credentials",
              tr("client credentials that are not in --source-secrets-file. Your login was used to read: {}", sample)};
    case CoverageGap::clients_unknown:
      return {"clients_unknown",
              tr("requests from real clients, of which the old server reported none for: {}", sample)};
    case CoverageGap::export_only:
      return {"export_only", tr("credentials, gray releases and later changes: an export has none. Use the "
                                "running server as the source")};
    case CoverageGap::apollo_responses_derived:
      return {"apollo_from_releases",
              tr_plural(names.size(),
                        "Apollo's own response to {} request, which was compared with its releases. --source-read-all "
                        "sends it, and adds the instance 0.0.0.0 to its lists",
                        "Apollo's own responses to {} requests, which were compared with its releases. "
                        "--source-read-all sends them, and adds the instance 0.0.0.0 to its lists",
                        names.size())};
    case CoverageGap::apollo_old_clients:
      return {"apollo_old_clients", tr("clients that have not read in the last 25 hours: Apollo does not list them")};
    case CoverageGap::nacos_unlisted:
      return {"nacos_unlisted", tr("tags that the history no longer has, and beta releases of unpublished "
                                   "configs, unless a client of this node uses them")};
    case CoverageGap::consul_keys_renamed:
      return {"consul_names",
              tr("other data centers, and whether clients use the new names of the keys: -o json lists them")};
    case CoverageGap::spring_requests_inferred:
      return {"spring_requests", tr("other labels, hidden files, and combinations of profiles: Spring records "
                                    "no requests. Add them with --label and --profile")};
    case CoverageGap::spring_without_repository:
      return {"spring_without_repository", tr("other applications, profiles and plain files: specify the "
                                              "repository as the source, and the server with --source-server")};
    case CoverageGap::reads_only:
      return {"only_reads",
              tr("watches, writes, history, drafts and user permissions: only reads over HTTP are compared")};
  }
  std::unreachable();
}

boost::json::object finding_to_json(const verification::Finding& finding, std::string_view cause) {
  boost::json::object item{{"environment", finding.environment},
                           {"request", finding.subject},
                           {"kind", describe_finding_kind(finding).name},
                           {"cause", cause}};
  if (!finding.key.empty()) item["key"] = finding.key;
  if (!finding.detail.empty()) item["detail"] = finding.detail;
  return item;
}

}  // namespace

std::string format_name_sample(const std::set<std::string>& names) {
  std::vector<std::string> first(std::min(names.size(), kMaxExamplesPerCause));
  std::copy_n(names.begin(), first.size(), first.begin());
  return escape_for_terminal(format_list(first)) +
         (names.size() > first.size() ? tr(" and {} more", names.size() - first.size()) : "");
}

VerificationReport build_verification_report(const verification::VerificationResults& results) {
  std::map<std::tuple<bool, verification::ProbeVariant, FindingKind>, std::vector<const verification::Finding*>>
      by_cause;
  for (const verification::Finding& finding : results.findings) {
    const FindingKind kind =
        finding.variant == verification::ProbeVariant::plain ? finding.kind : FindingKind::value_mismatch;
    by_cause[{finding.is_inconclusive(), finding.variant, kind}].push_back(&finding);
  }
  std::string text;
  boost::json::array causes, differences, unchecked, limits, paths;
  for (const auto& [name, path] : results.requests)
    paths.push_back({{"request", name}, {"path", path}});
  for (const auto& [order, findings] : by_cause) {
    const CauseDescription description = describe_cause(*findings.front());
    text += format_cause(description, findings);
    causes.push_back({{"cause", description.name}, {"count", findings.size()}});
    for (const verification::Finding* const finding : findings)
      (finding->is_inconclusive() ? unchecked : differences).push_back(finding_to_json(*finding, description.name));
  }
  const bool passed = results.findings.empty();
  const std::size_t requests = results.requests.size();
  text += passed ? tr("no differences; requests: {}, keys in them: {}\n", requests, results.key_count)
                 : tr("differences: {}, not compared: {}; requests: {}, keys in them: {}\n", differences.size(),
                      unchecked.size(), requests, results.key_count);
  text += tr("Not checked:") + "\n";
  for (const auto& [limit, names] : results.limitations) {
    const auto [name, message] = describe_limitation(limit, names);
    text += fmt::format("  - {}\n", message);
    limits.push_back({{"limit", name}, {"names", boost::json::array(names.begin(), names.end())}});
  }
  return {.json = {{"equal", passed},
                   {"keys", results.key_count},
                   {"causes", std::move(causes)},
                   {"differences", std::move(differences)},
                   {"unchecked", std::move(unchecked)},
                   {"limits", std::move(limits)},
                   {"requests", std::move(paths)}},
          .text = std::move(text),
          .passed = passed};
}

}  // namespace cc::cli
