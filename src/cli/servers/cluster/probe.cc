#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/thread_name.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/cluster/errors.h"
#include "cli/servers/cluster/probe_client.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

// A node or a load balancer. It has two connections, because it waits for a probe while it writes it.
struct ProbeTarget {
  std::string url;
  ProbeClient writer, reader;
  std::string client_ip{};  // ours, as the nodes see it
  bool was_woken = false;
};

// Lets all servers wait for a new probe, writes it through `writer` after `delay`, and reads it through all.
Result<> run_probe_round(std::vector<ProbeTarget>& servers, ProbeTarget& writer, std::chrono::milliseconds delay,
                         std::chrono::milliseconds timeout) {
  const std::string id = random_id();
  std::vector<std::future<Result<ProbeClient::ReadResult>>> results;
  results.reserve(servers.size());
  for (ProbeTarget& server : servers)
    results.push_back(std::async(std::launch::async, [&] {
      set_thread_name("cc-probe");
      return server.reader.read_probe(id, delay + timeout);
    }));
  std::this_thread::sleep_for(delay);
  if (const Result<> written = writer.writer.write_probe(id); !written) {
    for (ProbeTarget& server : servers)
      server.reader.interrupt();
    return fail(errors::ProbeNotWritten{.url = writer.url, .cause = written.error()});
  }
  for (std::size_t i = 0; i < servers.size(); ++i) {
    ProbeTarget& server = servers[i];
    const auto result = results[i].get();
    if (!result) return fail(errors::ProbeNotRead{.url = server.url, .cause = result.error()});
    if (!result->found) return fail(errors::ProbeNotFoundElsewhere{.writer = writer.url, .reader = server.url});
    server.client_ip = result->client_ip;
    server.was_woken = server.was_woken || result->arrived_during_wait;
  }
  return {};
}

// A request that arrives after the probe proves no wake-up. So the probe is repeated with longer pauses.
Result<> probe_all(std::vector<ProbeTarget>& servers, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kInitialDelay{50}, kMaxDelay{7000};
  for (ProbeTarget& writer : servers)
    TRYV(run_probe_round(servers, writer, kInitialDelay, timeout));
  for (auto delay = 2 * kInitialDelay;; delay *= 2) {
    const auto missing = std::ranges::find(servers, false, &ProbeTarget::was_woken);
    if (missing == servers.end()) return {};
    if (delay > kMaxDelay) return fail(errors::ProbeNotWoken{.url = missing->url});
    TRYV(run_probe_round(servers, servers.front(), delay, timeout));
  }
}

// Waits until the archive and the edge copy have all changes that the server has now.
Result<> wait_for_projections(ProbeTarget& server, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const std::string id = random_id();
  std::optional<Revision> target_revision;
  for (;;) {
    TRY(const ProbeClient::ReadResult result, server.reader.read_probe(id));
    if (!target_revision) target_revision = result.revision;
    const auto describe_lag = [&](const std::optional<ProbeClient::ProjectionState>& projection) -> std::string {
      if (!projection) return "";
      if (!projection->error.empty() || projection->revision >= *target_revision) return projection->error;
      return fmt::format("it has revision {} of {}", projection->revision, *target_revision);
    };
    const std::string archive = describe_lag(result.archive), edge = describe_lag(result.edge);
    if (archive.empty() && edge.empty()) return {};
    if (std::chrono::steady_clock::now() >= deadline) {
      if (archive.empty()) return fail(errors::ProbeCacheBehind{.url = server.url, .cause = edge});
      return fail(errors::ProbeArchiveBehind{.url = server.url, .cause = archive});
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

Result<std::vector<ProbeTarget>> make_probe_targets(Session& session, const std::string& jwt_secret) {
  TRY(const std::vector<std::string> urls, session.server_urls());
  std::vector<ProbeTarget> servers;
  for (const std::string& url : urls) {
    TRY(const http::ClientOptions options, session.client_options(url));
    TRY(ProbeClient writer, ProbeClient::make(options, jwt_secret));
    TRY(ProbeClient reader, ProbeClient::make(options, jwt_secret));
    servers.push_back({.url = url, .writer = std::move(writer), .reader = std::move(reader)});
  }
  return servers;
}

Result<int> run_probes(Session& session, const NodeSettingsOptions& options) {
  TRY(const node::Settings settings, load_node_settings(options));
  const bool has_only_raft_secret = settings.is_observer() && settings.security.jwt_secret.empty();
  const std::string& secret = has_only_raft_secret ? settings.raft.secret : settings.security.jwt_secret;
  if (secret.empty())
    return usage_error(tr("security.jwt_secret is not set: specify a node's settings file with --config"));
  TRY(std::vector<ProbeTarget> servers, make_probe_targets(session, secret));
  Result<> result = probe_all(servers, settings.server.timeout);
  for (ProbeTarget& server : servers)
    if (result) result = wait_for_projections(server, settings.server.timeout);
  if (!result) {
    TRYV(session.print({{"passed", false}, {"message", result.error().message}},
                       [&] { return localize_error(result.error()) + "\n"; }));
    return 1;
  }
  boost::json::array items;
  TextTable table(translate_table_headers({"SERVER", "CLIENT ADDRESS"}));
  for (const ProbeTarget& server : servers) {
    items.push_back({{"server", server.url}, {"client_address", server.client_ip}});
    table.add_row({server.url, server.client_ip});
  }
  TRYV(session.print({{"passed", true}, {"servers", items}},
                     [&] { return table.render() + tr("writes, reads and wake-ups work through each server\n"); }));
  return 0;
}

}  // namespace

void add_probe_command(CLI::App& parent, Session& session) {
  CLI::App* command =
      add_command(parent, "probe", "Test a write, a read and a wake-up through each server; changes no data");
  auto options = std::make_shared<NodeSettingsOptions>();
  add_node_options(*command, options);
  command->footer(format_examples(
      {"config-center cluster probe --config /etc/config-center/config.yaml",
       "config-center cluster probe --config node1.yaml --server https://10.0.0.10,https://10.0.0.21:8848"}));
  set_handler(*command, session, [&session, options] { return run_probes(session, *options); });
}

}  // namespace cc::cli
