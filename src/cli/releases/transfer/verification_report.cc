#include "cli/releases/transfer/verification_report.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

using verification::Limit;
using FindingKind = verification::Finding::Kind;

constexpr std::size_t kExamplesOfCause = 5;

struct CauseWords {
  std::string_view name;  // in JSON
  std::string cause, cure;
};

CauseWords words_of_kind(const verification::Finding& first) {
  const std::string import_again =
      translated("rerun the import. If the config was changed here, make it match on both servers");
  switch (first.kind) {
    case FindingKind::namespace_not_mapped:
      return {"namespace_not_mapped",
              translated("Clients of this namespace do not read the environment, so nothing else was compared"),
              fmt::format("config-center app mapping set nacos-namespace {} {}", first.request, first.environment)};
    case FindingKind::shared_environment:
      return {"shared_environment", translated("Clients of another namespace read the same environment"),
              translated("give it its own environment: config-center app mapping set nacos-namespace {} ENVIRONMENT",
                         first.request)};
    case FindingKind::namespace_not_moved:
      return {"namespace_not_moved", translated("A namespace has configs but is not in the plan"),
              translated("add it to the plan")};
    case FindingKind::open:
      return {"open", translated("The old server refuses this client, but config-center gives it the config"),
              translated("turn off anonymous reads of {} (app set --no-anonymous-read, security.anonymous_read), or "
                         "remove the access key or role listed below",
                         first.application)};
    case FindingKind::anonymous_refused:
      return {"anonymous_refused",
              translated("Clients without a credential can read from the old server but are refused here"),
              translated(
                  "config-center app set {} --anonymous-read {}, and likewise for the shared application if they read "
                  "it. Or give them an access key, which secret configs need, and list it in --source-secrets-file",
                  first.application, first.environment)};
    case FindingKind::credential_refused:
      return {"credential_refused", translated("A client's access key or user is refused here"),
              translated("migrate it with --plan, or give it the missing role. Or give the clients a new access key, "
                         "and list it in --source-secrets-file")};
    case FindingKind::missing:
      return {"missing", translated("A config or a key is missing here"),
              translated("rerun the import, and check its mappings and exclusions")};
    case FindingKind::extra:
      return {"extra", translated("A config or a key exists only here"),
              translated("if it was deleted on the old server, delete it here, or run the plan with --prune. If it is "
                         "new, exclude it")};
    case FindingKind::data_key:
      return {"data_key", translated("Clients do not get the key needed to decrypt the content"), import_again};
    case FindingKind::value:
      return {"value", translated("A key has a different value"), import_again};
    case FindingKind::text:
      return {"text", translated("A config has different text"), import_again};
    case FindingKind::type:
      return {"type", translated("A config or a value has a different type"), import_again};
    case FindingKind::order:
      return {"order", translated("The keys are in a different order"), import_again};
    case FindingKind::old_server_failed:
      return {"old_server_failed", translated("Not compared: the old server sent no config"),
              translated("check its address, its credentials and its log")};
    case FindingKind::new_server_failed:
      return {"new_server_failed", translated("Not compared: config-center sent no config"),
              translated("check that you have permission to see secret configs, and check the node's log")};
    case FindingKind::old_gray_release:
      return {"old_gray_release",
              translated("Not compared: the old server does not show the gray releases of a config"),
              translated("use an account that can read beta releases and the history, or end the gray releases")};
    case FindingKind::new_gray_release:
      return {"new_gray_release",
              translated("Not compared: a gray release here has a rule that the old server does not support"),
              translated("promote or abandon it")};
    case FindingKind::encrypted_in_export:
      return {"encrypted_in_export",
              translated("Not compared: an export does not show whether a client has encrypted a config"),
              translated("import from the running server")};
    case FindingKind::incomplete_list:
      return {"incomplete_list", translated("Not compared: the old server hides keys from this token"),
              translated("use a token that can read all keys")};
  }
  std::unreachable();
}

CauseWords words_of_cause(const verification::Finding& first) {
  const std::string keep_clients = translated(
      "keep these clients on the old server. Check that no proxy changes their requests, and that both servers have "
      "the same clusters");
  switch (first.variant) {
    case verification::Variant::data_center:
      return {"data_center", translated("Clients with a data center get a different cluster"), keep_clients};
    case verification::Variant::capitals:
      return {"capitals", translated("Clients that capitalize a name differently get a different config"),
              keep_clients};
    case verification::Variant::file:
      return {"file", translated("Clients of /configfiles get different content"), keep_clients};
    case verification::Variant::gray:
      return {"gray", translated("Clients of a gray release get different content"),
              translated("rerun the import. If the gray release cannot be imported, end it on both servers")};
    case verification::Variant::plain:
      break;
  }
  return words_of_kind(first);
}

std::string example_of(const verification::Finding& finding) {
  const bool has_status =
      finding.kind == FindingKind::old_server_failed || finding.kind == FindingKind::new_server_failed;
  const std::string detail = finding.kind == FindingKind::text ? translated("from line {}", finding.detail)
                             : has_status                      ? translated("status {}", finding.detail)
                                                               : finding.detail;
  std::string line =
      finding.environment.empty() ? finding.request : fmt::format("{}: {}", finding.environment, finding.request);
  for (const std::string& part : {finding.key, detail}) {
    if (!part.empty()) line += "  " + part;
  }
  return visible(line);
}

std::string text_of_cause(const CauseWords& words, const std::vector<const verification::Finding*>& findings) {
  std::string text =
      fmt::format("{} ({})\n  {}\n", words.cause, findings.size(), translated("To fix it: {}", visible(words.cure)));
  // A key of a shared config differs in many requests, and a request in many keys. Each is one example.
  std::set<std::string> keys;
  std::set<std::pair<std::string, std::string>> requests;
  for (const verification::Finding* const each : findings) {
    if (requests.size() == kExamplesOfCause) break;
    if (keys.contains(each->key) || !requests.emplace(each->environment, each->request).second) continue;
    if (!each->key.empty()) keys.insert(each->key);
    text += fmt::format("    {}\n", example_of(*each));
  }
  if (findings.size() > requests.size())
    text += fmt::format("    {}\n", translated("and {} more: -o json lists all", findings.size() - requests.size()));
  return text + "\n";
}

std::string first_names_of(const std::set<std::string>& names) {
  std::vector<std::string> first(std::min(names.size(), kExamplesOfCause));
  std::copy_n(names.begin(), first.size(), first.begin());
  return visible(list_text(first)) +
         (names.size() > first.size() ? translated(" and {} more", names.size() - first.size()) : "");
}

// The name in JSON, and the sentence.
std::pair<std::string_view, std::string> words_of_limit(Limit limit, const std::set<std::string>& names) {
  const std::string some = first_names_of(names);
  switch (limit) {
    case Limit::excluded:
      return {"excluded", translated("what you excluded: {}", some)};
    case Limit::made_here:
      return {"made_here",
              translated("applications that exist only here, and were not imported from this product: {}", some)};
    case Limit::other_namespaces:
      return {"other_namespaces", translated("the other namespaces with configs: {}", some)};
    case Limit::credentials:
      return {"credentials",
              translated("client credentials that are not in --source-secrets-file. Your login was used to read: {}",
                         some)};
    case Limit::clients_unknown:
      return {"clients_unknown", translated("requests from real clients: the old server reported none")};
    case Limit::export_only:
      return {"export_only", translated("credentials, gray releases and later changes: an export has none. Use the "
                                        "running server as the source")};
    case Limit::apollo_from_releases:
      return {"apollo_from_releases",
              translated("Apollo's own responses to {} requests, which were compared with its releases. "
                         "--source-read-all sends them, and adds the instance 0.0.0.0 to its lists",
                         names.size())};
    case Limit::apollo_old_clients:
      return {"apollo_old_clients",
              translated("clients that have not read in the last 25 hours: Apollo does not list them")};
    case Limit::nacos_unlisted:
      return {"nacos_unlisted", translated("tags that the history no longer has, and beta releases of unpublished "
                                           "configs, unless a client of this node uses them")};
    case Limit::consul_names:
      return {"consul_names",
              translated("other data centers, and whether clients use the new names of the keys: -o json lists them")};
    case Limit::spring_requests:
      return {"spring_requests", translated("other labels, hidden files, and combinations of profiles: Spring records "
                                            "no requests. Add them with --label and --profile")};
    case Limit::spring_without_repository:
      return {"spring_without_repository", translated("other applications, profiles and plain files: specify the "
                                                      "repository as the source, and the server with --source-server")};
    case Limit::only_reads:
      return {"only_reads",
              translated("watches, writes, history, drafts and user permissions: only reads over HTTP are compared")};
  }
  std::unreachable();
}

boost::json::object json_of_finding(const verification::Finding& finding, std::string_view cause) {
  boost::json::object item{{"environment", finding.environment},
                           {"request", finding.request},
                           {"kind", words_of_kind(finding).name},
                           {"cause", cause}};
  if (!finding.key.empty()) item["key"] = finding.key;
  if (!finding.detail.empty()) item["detail"] = finding.detail;
  return item;
}

}  // namespace

Verification report_of(Evidence evidence) {
  std::map<std::tuple<bool, verification::Variant, FindingKind>, std::vector<const verification::Finding*>> by_cause;
  for (const verification::Finding& each : evidence.findings) {
    const FindingKind kind = each.variant == verification::Variant::plain ? each.kind : FindingKind::value;
    by_cause[{each.is_unchecked(), each.variant, kind}].push_back(&each);
  }
  std::string text;
  boost::json::array causes, differences, unchecked, limits;
  for (const auto& [order, findings] : by_cause) {
    const CauseWords words = words_of_cause(*findings.front());
    text += text_of_cause(words, findings);
    causes.push_back({{"cause", words.name}, {"count", findings.size()}});
    for (const verification::Finding* const each : findings)
      (each->is_unchecked() ? unchecked : differences).push_back(json_of_finding(*each, words.name));
  }
  const bool equal = evidence.findings.empty();
  const std::size_t requests = evidence.requests.size();
  text += equal ? translated("no differences; requests: {}, keys in them: {}\n", requests, evidence.keys)
                : translated("differences: {}, not compared: {}; requests: {}, keys in them: {}\n", differences.size(),
                             unchecked.size(), requests, evidence.keys);
  text += translated("Not checked:") + "\n";
  for (const auto& [limit, names] : evidence.limits) {
    const auto [name, sentence] = words_of_limit(limit, names);
    text += fmt::format("  - {}\n", sentence);
    limits.push_back({{"limit", name}, {"names", boost::json::array(names.begin(), names.end())}});
  }
  return {.json = {{"equal", equal},
                   {"keys", evidence.keys},
                   {"causes", std::move(causes)},
                   {"differences", std::move(differences)},
                   {"unchecked", std::move(unchecked)},
                   {"limits", std::move(limits)},
                   {"requests", std::move(evidence.requests)}},
          .text = std::move(text),
          .equal = equal};
}

}  // namespace cc::cli
