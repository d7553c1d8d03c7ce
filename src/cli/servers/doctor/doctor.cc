#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/doctor/checks.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

using doctor::Finding;
using doctor::ProxyType;
using doctor::Verdict;

constexpr std::size_t kVerdictWidth = 9;

std::string format_doctor_heading(const std::string& url, ProxyType proxy) {
  if (proxy == ProxyType::none) return tr("{} is a node, without a proxy.", url);
  if (proxy == ProxyType::other) return tr("{} leads to a node through a proxy, or through NAT.", url);
  return tr("{} leads to a node through {}.", url, doctor::proxy_name(proxy));
}

std::string format_finding(const Finding& finding, ProxyType proxy) {
  const std::array labels{tr("ok"), tr("unknown"), tr("warning"), tr("FAILED")};
  const std::string& label = labels.at(static_cast<std::size_t>(finding.verdict));
  std::string lines = label + std::string(kVerdictWidth - std::min(display_width(label), kVerdictWidth - 1), ' ');
  lines += escape_for_terminal(finding.message) + "\n";
  const auto add = [&](const std::string& line) {
    lines += std::string(kVerdictWidth + 2, ' ') + escape_for_terminal(line) + "\n";
  };
  if (!finding.proxy_setting.empty()) add(tr("in {}:  {}", doctor::proxy_name(proxy), finding.proxy_setting));
  if (!finding.node_setting.empty()) add(tr("on the nodes:  {}", finding.node_setting));
  if (!finding.advice.empty()) add(finding.advice);
  return lines;
}

boost::json::object finding_to_json(const Finding& finding) {
  constexpr std::array kVerdictNames{"ok", "unknown", "warning", "failed"};
  return {
      {"check", finding.check_name},          {"result", kVerdictNames.at(static_cast<std::size_t>(finding.verdict))},
      {"message", finding.message},           {"proxy_setting", finding.proxy_setting},
      {"node_setting", finding.node_setting}, {"advice", finding.advice}};
}

Result<int> run_doctor(Session& session, const std::string& url_argument) {
  if (!url_argument.empty()) session.server_option = url_argument;
  TRY(const std::vector<std::string> urls, session.server_urls());
  if (urls.size() != 1) return usage_error(tr("doctor checks one URL at a time"));
  const std::string& url = urls.front();
  constexpr std::size_t kMaxResponse = 16u << 20;
  TRY(http::ClientOptions options, session.client_options(url));
  options.max_body_bytes = kMaxResponse;

  const auto show = [&](const std::string& text) {
    if (session.output_format != OutputFormat::table) return;
    fmt::print("{}", text);
    std::ignore = std::fflush(stdout);
  };
  ProxyType proxy = ProxyType::none;
  boost::json::array findings;
  std::size_t failed = 0, unknown = 0;
  TRYV(doctor::run_proxy_checks(
      options,
      [&](ProxyType found) {
        proxy = found;
        show(format_doctor_heading(url, proxy) + "\n\n");
      },
      [&](const Finding& finding) {
        findings.push_back(finding_to_json(finding));
        failed += finding.verdict == Verdict::failed ? 1 : 0;
        unknown += finding.verdict == Verdict::unknown ? 1 : 0;
        show(format_finding(finding, proxy));
      }));

  const std::string_view name = proxy == ProxyType::none    ? "none"
                                : proxy == ProxyType::other ? "other"
                                                            : doctor::proxy_name(proxy);
  TRYV(session.print({{"url", url}, {"proxy", name}, {"passed", failed == 0}, {"checks", findings}}, [&] {
    std::string summary = "\n" + (failed == 0 ? tr("No checks failed.")
                                              : tr_plural(failed, "{} check failed.", "{} checks failed.", failed));
    if (unknown != 0)
      summary += " " + tr_plural(unknown, "{} check was inconclusive.", "{} checks were inconclusive.", unknown);
    if (proxy == ProxyType::none) return summary + "\n";
    return fmt::format("{}\n{}\n{}\n", summary,
                       tr("Not checked: retries after a node fails; whether the gRPC port reaches the same "
                          "cluster and passes client addresses."),
                       tr("Complete settings for each proxy: {}/docs/proxies.html", url));
  }));
  return failed == 0 ? 0 : 1;
}

}  // namespace

void add_doctor_command(CLI::App& root, Session& session) {
  CLI::App* command = add_command(root, "doctor",
                                  "Test a URL the way each kind of client uses it, and report wrong proxy settings. "
                                  "Needs no login, changes nothing, and takes about a minute");
  auto url = std::make_shared<std::string>();
  command->add_option("URL", *url, "The URL that clients use; default: the current server")->type_name("URL");
  command->footer(format_examples(
      {"config-center doctor https://config.example.com", "config-center doctor https://example.com/config -o json"}));
  set_handler(*command, session, [&session, url] { return run_doctor(session, *url); });
}

}  // namespace cc::cli
