#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/servers/deploy/monitoring_client.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct PrometheusQuery {
  std::string file = "topology.yaml", url, expression;
};

Result<MonitoringServer> prometheus_of(const PrometheusQuery& query) {
  if (!query.url.empty()) return MonitoringServer{.url = query.url};
  TRY(const deploy::Topology topology, read_topology_file(query.file));
  if (!topology.prometheus)
    return wrong_usage(translated("{} has no Prometheus: specify its address with --prometheus", query.file));
  return monitoring_server(query.file, topology, topology.prometheus->host, topology.prometheus->port);
}

std::string text_in(const boost::json::value& value, std::string_view pointer) {
  boost::json::error_code missing;
  const boost::json::value* found = value.find_pointer(pointer, missing);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

// As Prometheus writes a series, but without the host, which has its own column, and its address.
std::string series_text(const boost::json::object& labels) {
  std::string name, others;
  for (const auto& [label, value] : labels) {
    if (label == "__name__") {
      name = text_in(value, "");
    } else if (label != "host" && !(label == "instance" && labels.contains("host"))) {
      others +=
          fmt::format("{}{}={}", others.empty() ? "" : ", ", std::string_view(label), boost::json::serialize(value));
    }
  }
  return others.empty() ? name : fmt::format("{}{{{}}}", name, others);
}

Result<> query_prometheus(Session& session, const PrometheusQuery& query) {
  TRY(const MonitoringServer server, prometheus_of(query));
  TRY(MonitoringClient prometheus, MonitoringClient::of(session, server));
  TRY(const std::string body, prometheus.get("/api/v1/query?query=" + percent_encode(query.expression)));
  boost::json::error_code error;
  const boost::json::value answer = boost::json::parse(body, error);
  const boost::json::value* result = answer.find_pointer("/data/result", error);
  if (result == nullptr || !result->is_array())
    return fail(Code::unavailable, translated("{} did not respond like Prometheus", server.url));
  if (text_in(answer, "/data/resultType") != "vector")
    return wrong_usage(translated("the query must return series with one value each, such as up or rate(NAME[5m])"));
  boost::json::array all;
  Table table(columns({"HOST", "SERIES", "VALUE"}));
  for (const boost::json::value& each : result->get_array()) {
    const boost::json::value* labels = each.find_pointer("/metric", error);
    if (labels == nullptr || !labels->is_object()) continue;
    const std::string value = text_in(each, "/value/1");
    all.push_back(boost::json::object{{"labels", *labels}, {"value", value}});
    table.add({text_in(*labels, "/host"), series_text(labels->get_object()), value});
  }
  const bool empty = all.empty();
  return session.print({{"series", std::move(all)}},
                       [&] { return empty ? translated("no series match the query\n") : table.to_text(); });
}

}  // namespace

void add_monitoring_query(CLI::App& group, Session& session) {
  auto query = std::make_shared<PrometheusQuery>();
  CLI::App* command = add_command(group, "query", "Run a query against the installation's Prometheus");
  command->add_option("query", query->expression, "PromQL query")->required()->type_name("QUERY");
  add_topology_option(*command, query->file);
  command->add_option("--prometheus", query->url, "Prometheus address; overrides the topology")->type_name("URL");
  command->footer(examples(
      {"config-center deploy monitoring query ALERTS", "config-center deploy monitoring query 'up == 0' -t prod.yaml",
       "config-center deploy monitoring query config_center_watchers --prometheus http://127.0.0.1:9090"}));
  on_run(*command, session, [&session, query] { return query_prometheus(session, *query); });
}

}  // namespace cc::cli
