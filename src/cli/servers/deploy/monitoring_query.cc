#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/monitoring_client.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

struct PrometheusQuery {
  std::string file = "topology.yaml", url, expression;
};

Result<MonitoringEndpoint> resolve_prometheus(const PrometheusQuery& query) {
  if (!query.url.empty()) return MonitoringEndpoint{.url = query.url};
  TRY(const deploy::Topology topology, read_topology_file(query.file));
  if (!topology.prometheus)
    return usage_error(tr("{} has no Prometheus: specify its address with --prometheus", query.file));
  return resolve_monitoring_endpoint(query.file, topology, topology.prometheus->host, topology.prometheus->port);
}

std::string string_at_pointer(const boost::json::value& value, std::string_view pointer) {
  boost::json::error_code error;
  const boost::json::value* found = value.find_pointer(pointer, error);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

// As Prometheus writes a series, but without the host, which has its own column, and its address.
std::string format_series(const boost::json::object& labels) {
  std::string name, others;
  for (const auto& [label, value] : labels) {
    if (label == "__name__") {
      name = string_at_pointer(value, "");
    } else if (label != "host" && !(label == "instance" && labels.contains("host"))) {
      others +=
          fmt::format("{}{}={}", others.empty() ? "" : ", ", std::string_view(label), boost::json::serialize(value));
    }
  }
  return others.empty() ? name : fmt::format("{}{{{}}}", name, others);
}

Result<> query_prometheus(Session& session, const PrometheusQuery& query) {
  TRY(const MonitoringEndpoint server, resolve_prometheus(query));
  TRY(MonitoringClient prometheus, MonitoringClient::make(session, server));
  TRY(const std::string body, prometheus.get("/api/v1/query?query=" + percent_encode(query.expression)));
  boost::json::error_code error;
  const boost::json::value response = boost::json::parse(body, error);
  const boost::json::value* result = response.find_pointer("/data/result", error);
  if (result == nullptr || !result->is_array())
    return fail(Code::unavailable, tr("{} did not respond like Prometheus", server.url));
  if (string_at_pointer(response, "/data/resultType") != "vector")
    return usage_error(tr("the query must return series with one value each, such as up or rate(NAME[5m])"));
  boost::json::array series;
  TextTable table(translate_table_headers({"HOST", "SERIES", "VALUE"}));
  for (const boost::json::value& sample : result->get_array()) {
    const boost::json::value* labels = sample.find_pointer("/metric", error);
    if (labels == nullptr || !labels->is_object()) continue;
    const std::string value = string_at_pointer(sample, "/value/1");
    series.push_back(boost::json::object{{"labels", *labels}, {"value", value}});
    table.add_row({string_at_pointer(*labels, "/host"), format_series(labels->get_object()), value});
  }
  const bool empty = series.empty();
  return session.print({{"series", std::move(series)}},
                       [&] { return empty ? tr("no series match the query\n") : table.render(); });
}

}  // namespace

void add_monitoring_query_command(CLI::App& parent, Session& session) {
  auto query = std::make_shared<PrometheusQuery>();
  CLI::App* command = add_command(parent, "query", "Run a query against the installation's Prometheus");
  command->add_option("query", query->expression, "PromQL query")->required()->type_name("QUERY");
  add_topology_option(*command, query->file);
  command->add_option("--prometheus", query->url, "Prometheus address; overrides the topology")->type_name("URL");
  command->footer(format_examples(
      {"config-center deploy monitoring query ALERTS", "config-center deploy monitoring query 'up == 0' -t prod.yaml",
       "config-center deploy monitoring query config_center_watchers --prometheus http://127.0.0.1:9090"}));
  set_handler(*command, session, [&session, query] { return query_prometheus(session, *query); });
}

}  // namespace cc::cli
