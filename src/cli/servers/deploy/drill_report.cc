#include "cli/servers/deploy/drill_report.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

double in_seconds(std::chrono::milliseconds time) {
  return std::chrono::duration<double>(time).count();
}

boost::json::object fault_json(const drill::Fault& fault) {
  boost::json::array required;
  for (const drill::AlertPattern& each : fault.required)
    required.push_back({{"name", each.name}, {"labels", boost::json::value_from(each.labels)}});
  return {{"name", fault.name},
          {"hosts", boost::json::value_from(fault.hosts)},
          {"outage", fault.outage},
          {"required_alerts", std::move(required)}};
}

boost::json::object requests_json(const drill::Requests& requests) {
  return {{"sent", requests.sent}, {"failed", requests.failed}, {"slowest_seconds", in_seconds(requests.slowest)}};
}

boost::json::object result_json(const drill::FaultReport& one) {
  const drill::Observation& seen = one.seen;
  boost::json::array alerts, problems;
  for (const drill::FiredAlert& each : seen.alerts) {
    alerts.push_back({{"name", each.alert.name},
                      {"labels", boost::json::value_from(each.alert.labels)},
                      {"after_seconds", in_seconds(each.after)},
                      {"judged", drill::is_judged(each.alert)}});
  }
  for (const drill::Problem& each : one.problems)
    problems.push_back({{"type", drill::to_string(each.type)}, {"detail", each.detail}});
  boost::json::object all = fault_json(one.fault);
  all["passed"] = one.problems.empty();
  all["broken_at"] = format_time(seen.broken);
  all["repaired_at"] = format_time(seen.repaired);
  all["ended_at"] = format_time(seen.ended);
  all["reads"] = requests_json(seen.clients.reads);
  all["publishes"] = requests_json(seen.clients.publishes);
  all["slowest_watch_seconds"] = in_seconds(seen.clients.slowest_watch);
  all["lost_changes"] = seen.clients.lost ? boost::json::value(*seen.clients.lost) : nullptr;
  all["alerts"] = std::move(alerts);
  all["well_after_seconds"] = seen.well_after ? boost::json::value(in_seconds(*seen.well_after)) : nullptr;
  all["problems"] = std::move(problems);
  return all;
}

std::vector<std::string> report_titles() {
  return columns({"FAULT", "RESULT", "FAILED READS", "FAILED PUBLISHES", "SLOWEST READ / PUBLISH / WATCH",
                  "RECOVERY TIME", "ALERTS"});
}

// All cells but that of the alerts.
std::vector<std::string> report_cells(const drill::FaultReport& one) {
  const drill::ClientFigures& clients = one.seen.clients;
  return {one.fault.name,
          one.problems.empty() ? translated("passed") : translated("FAILED"),
          fmt::format("{} / {}", clients.reads.failed, clients.reads.sent),
          fmt::format("{} / {}", clients.publishes.failed, clients.publishes.sent),
          fmt::format("{:.2f} / {:.2f} / {:.2f} s", in_seconds(clients.reads.slowest),
                      in_seconds(clients.publishes.slowest), in_seconds(clients.slowest_watch)),
          one.seen.well_after ? fmt::format("{:.0f} s", in_seconds(*one.seen.well_after)) : "-"};
}

std::vector<std::string> alert_texts(const drill::FaultReport& one) {
  std::vector<std::string> all(one.seen.alerts.size());
  std::ranges::transform(one.seen.alerts, all.begin(), alert_text);
  if (all.empty()) all.emplace_back("-");
  return all;
}

// One line for each alert.
std::string report_table(const drill::Report& report) {
  Table table(report_titles());
  for (const drill::FaultReport& one : report.faults) {
    std::vector<std::string> cells = report_cells(one);
    for (const std::string& alert : alert_texts(one)) {
      std::vector<std::string> row = std::exchange(cells, std::vector<std::string>(cells.size()));
      row.push_back(alert);
      table.add(std::move(row));
    }
  }
  return table.to_text();
}

std::string report_markdown(const drill::Report& report) {
  const auto line = [](const std::vector<std::string>& cells) {
    return fmt::format("| {} |\n", fmt::join(cells, " | "));
  };
  std::string text = line(report_titles()) + line(std::vector<std::string>(report_titles().size(), "---"));
  for (const drill::FaultReport& one : report.faults) {
    std::vector<std::string> cells = report_cells(one);
    cells.push_back(fmt::format("{}", fmt::join(alert_texts(one), "; ")));
    text += line(cells);
  }
  return text;
}

}  // namespace

std::string description_of(const drill::Fault& fault) {
  const std::string hosts = list_text(fault.hosts);
  if (fault.name == "database-password") return translated("the leader has the wrong password for PostgreSQL");
  if (fault.name == "cache-password") return translated("the leader has the wrong password for Redis");
  if (fault.name == "full-disk") return translated("a node has too little free disk space");
  if (fault.name == "backup") return translated("the leader cannot store its backups");
  if (fault.name == "leader") return translated("the leader is down");
  if (fault.name == "node") return translated("a follower is down");
  if (fault.name == "all-nodes") return translated("all nodes are down");
  const char* program = fault.kind == drill::Kind::load_balancer ? "HAProxy"
                        : fault.kind == drill::Kind::database    ? "PostgreSQL"
                        : fault.kind == drill::Kind::cache       ? "Redis"
                                                                 : "Sentinel";
  return translated("{} is down: {}", program, hosts);
}

std::string description_of(const drill::Problem& problem) {
  switch (problem.type) {
    case drill::Problem::Type::missing_alert:
      return translated("the alert {} did not fire", problem.detail);
    case drill::Problem::Type::undelivered_alert:
      return translated("the alert {} fired, but did not reach Alertmanager", problem.detail);
    case drill::Problem::Type::wrong_alert:
      return translated("the alert {} fired, but is unrelated to the broken component", problem.detail);
    case drill::Problem::Type::failed_reads:
      return translated("failed reads: {}", problem.detail);
    case drill::Problem::Type::lost_changes:
      return translated("acknowledged changes that were lost: {}", problem.detail);
    case drill::Problem::Type::stalled:
      return translated("during the fault: {}", translated_error(problem.error));
    case drill::Problem::Type::not_well:
      return translated("not healthy after the repair: {}", translated_error(problem.error));
  }
  std::unreachable();
}

std::string alert_text(const drill::FiredAlert& fired) {
  return fmt::format("{} {:.0f} s", fired.alert.text(), in_seconds(fired.after)) +
         (drill::is_judged(fired.alert) ? "" : translated(", not evaluated"));
}

boost::json::value faults_json(const std::vector<drill::Fault>& faults) {
  boost::json::array all;
  for (const drill::Fault& fault : faults)
    all.push_back(fault_json(fault));
  return boost::json::object{{"faults", std::move(all)}};
}

std::string faults_text(const std::vector<drill::Fault>& faults) {
  Table table(columns({"FAULT", "WHAT HAPPENS", "OUTAGE", "ALERTS"}));
  for (const drill::Fault& fault : faults) {
    std::vector<std::string> alerts;
    for (const drill::AlertPattern& each : fault.required)
      if (alerts.empty() || alerts.back() != each.name) alerts.push_back(each.name);
    table.add({fault.name, description_of(fault), fault.outage ? translated("yes") : "", list_text(alerts)});
  }
  return table.to_text();
}

boost::json::value report_json(const drill::Report& report) {
  boost::json::array faults;
  for (const drill::FaultReport& one : report.faults)
    faults.push_back(result_json(one));
  return boost::json::object{
      {"passed", report.passed()}, {"faults", std::move(faults)}, {"not_run", boost::json::value_from(report.not_run)}};
}

std::string report_text(const drill::Report& report, bool markdown) {
  std::string text = report.faults.empty() ? "" : markdown ? report_markdown(report) : report_table(report);
  std::string notes;
  const std::string_view bullet = markdown ? "* " : "";
  for (const drill::FaultReport& one : report.faults)
    for (const drill::Problem& problem : one.problems)
      notes += fmt::format("{}{}: {}\n", bullet, one.fault.name, visible(description_of(problem)));
  if (!report.not_run.empty())
    notes += fmt::format("{}{}\n", bullet, translated("not run: {}", list_text(report.not_run)));
  return text + (text.empty() || notes.empty() ? "" : "\n") + notes;
}

}  // namespace cc::cli
