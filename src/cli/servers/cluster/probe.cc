#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/commands.h"
#include "cli/servers/cluster/errors.h"
#include "cli/servers/cluster/probe_client.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

// A node or a load balancer. It has two connections, because it waits for a probe while it writes it.
struct ProbedServer {
  std::string url;
  ProbeClient writer, reader;
  std::string address{};  // ours, as the nodes see it
  bool was_woken = false;
};

// Lets all servers wait for a new probe, writes it through `writer` after `pause`, and reads it through all.
Result<> probe_through(std::vector<ProbedServer>& servers, ProbedServer& writer, std::chrono::milliseconds pause,
                       std::chrono::milliseconds timeout) {
  const std::string id = random_id();
  std::vector<std::future<Result<ProbeClient::Reading>>> readings;
  readings.reserve(servers.size());
  for (ProbedServer& server : servers)
    readings.push_back(std::async(std::launch::async, [&] { return server.reader.read(id, pause + timeout); }));
  std::this_thread::sleep_for(pause);
  if (const Result<> written = writer.writer.write(id); !written) {
    for (ProbedServer& server : servers)
      server.reader.interrupt();
    return fail(errors::ProbeNotWritten{.url = writer.url, .cause = written.error()});
  }
  for (std::size_t i = 0; i < servers.size(); ++i) {
    ProbedServer& server = servers[i];
    const auto reading = readings[i].get();
    if (!reading) return fail(errors::ProbeNotRead{.url = server.url, .cause = reading.error()});
    if (!reading->found) return fail(errors::ProbeNotFoundElsewhere{.writer = writer.url, .reader = server.url});
    server.address = reading->address;
    server.was_woken = server.was_woken || reading->woken;
  }
  return {};
}

// A request that arrives after the probe proves no wake-up. So the probe is repeated with longer pauses.
Result<> probe_all(std::vector<ProbedServer>& servers, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kFirstPause{50}, kLongestPause{7000};
  for (ProbedServer& writer : servers)
    TRYV(probe_through(servers, writer, kFirstPause, timeout));
  for (auto pause = 2 * kFirstPause;; pause *= 2) {
    const auto missing = std::ranges::find(servers, false, &ProbedServer::was_woken);
    if (missing == servers.end()) return {};
    if (pause > kLongestPause) return fail(errors::ProbeNotWoken{.url = missing->url});
    TRYV(probe_through(servers, servers.front(), pause, timeout));
  }
}

// Waits until the archive and the edge copy have all changes that the server has now.
Result<> await_copies(ProbedServer& server, std::chrono::milliseconds timeout) {
  const auto until = std::chrono::steady_clock::now() + timeout;
  const std::string id = random_id();
  std::optional<Revision> wanted;
  for (;;) {
    TRY(const ProbeClient::Reading reading, server.reader.read(id));
    if (!wanted) wanted = reading.revision;
    const auto problem_of = [&](const std::optional<ProbeClient::Copy>& copy) -> std::string {
      if (!copy) return "";
      if (!copy->error.empty() || copy->revision >= *wanted) return copy->error;
      return fmt::format("it has revision {} of {}", copy->revision, *wanted);
    };
    const std::string archive = problem_of(reading.archive), edge = problem_of(reading.edge);
    if (archive.empty() && edge.empty()) return {};
    if (std::chrono::steady_clock::now() >= until) {
      if (archive.empty()) return fail(errors::ProbeCacheBehind{.url = server.url, .cause = edge});
      return fail(errors::ProbeArchiveBehind{.url = server.url, .cause = archive});
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

Result<std::vector<ProbedServer>> servers_to_probe(Session& session, const std::string& jwt_secret) {
  TRY(const std::vector<std::string> urls, session.servers());
  TRY(const TlsFiles tls, session.tls_files());
  std::vector<ProbedServer> servers;
  for (const std::string& url : urls) {
    const http::ClientOptions options{.url = url, .ca_file = tls.ca, .cert_file = tls.certificate, .key_file = tls.key};
    TRY(ProbeClient writer, ProbeClient::make(options, jwt_secret));
    TRY(ProbeClient reader, ProbeClient::make(options, jwt_secret));
    servers.push_back({.url = url, .writer = std::move(writer), .reader = std::move(reader)});
  }
  return servers;
}

Result<int> run_probes(Session& session, const NodeOptions& options) {
  TRY(const node::Settings settings, node_settings(options));
  const bool has_only_raft_secret = settings.is_observer() && settings.security.jwt_secret.empty();
  const std::string& secret = has_only_raft_secret ? settings.raft.secret : settings.security.jwt_secret;
  if (secret.empty())
    return wrong_usage(translated("security.jwt_secret is not set: specify a node's settings file with --config"));
  TRY(std::vector<ProbedServer> servers, servers_to_probe(session, secret));
  Result<> done = probe_all(servers, settings.server.timeout);
  for (ProbedServer& server : servers)
    if (done) done = await_copies(server, settings.server.timeout);
  if (!done) {
    TRYV(session.print({{"passed", false}, {"message", done.error().message}},
                       [&] { return translated_error(done.error()) + "\n"; }));
    return 1;
  }
  boost::json::array items;
  Table table(columns({"SERVER", "CLIENT ADDRESS"}));
  for (const ProbedServer& server : servers) {
    items.push_back({{"server", server.url}, {"client_address", server.address}});
    table.add({server.url, server.address});
  }
  TRYV(session.print({{"passed", true}, {"servers", items}}, [&] {
    return table.to_text() + translated("writes, reads and wake-ups work through each server\n");
  }));
  return 0;
}

}  // namespace

void add_probe(CLI::App& group, Session& session) {
  CLI::App* command =
      add_command(group, "probe", "Test a write, a read and a wake-up through each server; changes no data");
  auto options = std::make_shared<NodeOptions>();
  add_node_options(*command, options);
  command->footer(
      examples({"config-center cluster probe --config /etc/config-center/config.yaml",
                "config-center cluster probe --config node1.yaml --server https://10.0.0.10,https://10.0.0.21:8848"}));
  on_run(*command, session,
         std::function<Result<int>()>([&session, options] { return run_probes(session, *options); }));
}

}  // namespace cc::cli
