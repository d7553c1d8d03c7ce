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
#include "cli/servers/doctor/checks.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

using doctor::Finding;
using doctor::Proxy;
using doctor::Verdict;

constexpr std::size_t kVerdictWidth = 9;

std::string heading_of(const std::string& url, Proxy proxy) {
  if (proxy == Proxy::none) return translated("{} is a node, without a proxy.", url);
  if (proxy == Proxy::other) return translated("{} leads to a node through a proxy, or through NAT.", url);
  return translated("{} leads to a node through {}.", url, doctor::name_of(proxy));
}

std::string lines_of_finding(const Finding& finding, Proxy proxy) {
  const std::array words{translated("ok"), translated("unknown"), translated("warning"), translated("FAILED")};
  const std::string& word = words.at(static_cast<std::size_t>(finding.verdict));
  std::string lines = word + std::string(kVerdictWidth - std::min(display_width(word), kVerdictWidth - 1), ' ');
  lines += visible(finding.message) + "\n";
  const auto add = [&](const std::string& line) {
    lines += std::string(kVerdictWidth + 2, ' ') + visible(line) + "\n";
  };
  if (!finding.proxy_setting.empty()) add(translated("in {}:  {}", doctor::name_of(proxy), finding.proxy_setting));
  if (!finding.node_setting.empty()) add(translated("on the nodes:  {}", finding.node_setting));
  if (!finding.advice.empty()) add(finding.advice);
  return lines;
}

boost::json::object json_of_finding(const Finding& finding) {
  constexpr std::array kWords{"ok", "unknown", "warning", "failed"};
  return {{"check", finding.check},
          {"result", kWords.at(static_cast<std::size_t>(finding.verdict))},
          {"message", finding.message},
          {"proxy_setting", finding.proxy_setting},
          {"node_setting", finding.node_setting},
          {"advice", finding.advice}};
}

Result<int> run_doctor(Session& session, const std::string& given_url) {
  if (!given_url.empty()) session.server_option = given_url;
  TRY(const std::vector<std::string> urls, session.servers());
  if (urls.size() != 1) return wrong_usage(translated("doctor checks one URL at a time"));
  const std::string& url = urls.front();
  TRY(const TlsFiles tls, session.tls_files());
  constexpr std::size_t kLargestResponse = 16u << 20;
  const http::ClientOptions options{
      .url = url, .ca_file = tls.ca, .cert_file = tls.certificate, .key_file = tls.key, .max_body = kLargestResponse};

  const auto show = [&](const std::string& text) {
    if (session.output != Output::table) return;
    fmt::print("{}", text);
    std::ignore = std::fflush(stdout);
  };
  Proxy proxy = Proxy::none;
  boost::json::array findings;
  std::size_t failed = 0, unknown = 0;
  TRYV(doctor::check_url(
      options,
      [&](Proxy found) {
        proxy = found;
        show(heading_of(url, proxy) + "\n\n");
      },
      [&](const Finding& finding) {
        findings.push_back(json_of_finding(finding));
        failed += finding.verdict == Verdict::failed ? 1 : 0;
        unknown += finding.verdict == Verdict::unknown ? 1 : 0;
        show(lines_of_finding(finding, proxy));
      }));

  const std::string_view name = proxy == Proxy::none    ? "none"
                                : proxy == Proxy::other ? "other"
                                                        : doctor::name_of(proxy);
  TRYV(session.print({{"url", url}, {"proxy", name}, {"passed", failed == 0}, {"checks", findings}}, [&] {
    std::string end = "\n" + (failed == 0 ? translated("No checks failed.")
                                          : translated_plural(failed, "{} check failed.", "{} checks failed.", failed));
    if (unknown != 0)
      end += " " + translated_plural(unknown, "{} check was inconclusive.", "{} checks were inconclusive.", unknown);
    if (proxy == Proxy::none) return end + "\n";
    return fmt::format("{}\n{}\n{}\n", end,
                       translated("Not checked: retries after a node fails; whether the gRPC port reaches the same "
                                  "cluster and passes client addresses."),
                       translated("Complete settings for each proxy: {}/docs/proxies.html", url));
  }));
  return failed == 0 ? 0 : 1;
}

}  // namespace

void add_doctor(CLI::App& root, Session& session) {
  CLI::App* command = add_command(root, "doctor",
                                  "Test a URL the way each kind of client uses it, and report wrong proxy settings. "
                                  "Needs no login, changes nothing, and takes about a minute");
  auto url = std::make_shared<std::string>();
  command->add_option("URL", *url, "The URL that clients use; default: the current server")->type_name("URL");
  command->footer(examples(
      {"config-center doctor https://config.example.com", "config-center doctor https://example.com/config -o json"}));
  on_run(*command, session, std::function<Result<int>()>([&session, url] { return run_doctor(session, *url); }));
}

}  // namespace cc::cli
