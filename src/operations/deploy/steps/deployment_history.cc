#include "operations/deploy/steps/deployment_history.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/data_restore.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/program_release.h"

namespace cc::deploy {
namespace {

namespace json = boost::json;

std::string string_or_empty(const json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

json::object to_json(const DeploymentRecord& record) {
  json::array outcomes;
  for (const StepResult& outcome : record.step_results) {
    outcomes.push_back({{"stage", outcome.stage_name},
                        {"host", outcome.host},
                        {"step", to_english(outcome.step_name)},
                        {"step_phrase", outcome.step_name.json()},
                        {"state", to_string(outcome.state)},
                        {"message", to_english(outcome.message)},
                        {"message_phrase", outcome.message.json()},
                        {"took_ms", outcome.elapsed.count()}});
  }
  return {{"number", record.run_number},
          {"operation", record.operation},
          {"who", record.user},
          {"release", record.release_name},
          {"state", record.fingerprint},
          {"began", format_timestamp(record.started_at)},
          {"ended", format_timestamp(record.finished_at)},
          {"result", record.outcome},
          {"tls", record.tls_enabled},
          {"steps", std::move(outcomes)}};
}

std::optional<StepResult::State> parse_step_state(std::string_view text) {
  using enum StepResult::State;
  for (const auto state : {unchanged, planned, manually_modified, started, done, failed, undone, undo_failed}) {
    if (to_string(state) == text) return state;
  }
  return std::nullopt;
}

// Returns the stored localizable message if this version renders it to the stored English text, or else that text.
MessageArg decode_phrase(const json::object& step, const std::string& name) {
  const std::string english = string_or_empty(step, name);
  const auto* phrase = step.if_contains(name + "_phrase");
  if (phrase == nullptr) return english;
  const MessageArg restored =
      error_from_problem_json(json::object{{"message", english}, {"localized_message", *phrase}});
  return to_english(restored) == english ? restored : MessageArg(english);
}

Result<DeploymentRecord> parse_record(const Path& file, std::string_view text) {
  const auto corrupt_error = [&](const MessageArg& part) {
    return fail(errors::DeploymentRecordCorrupt{.file = file.string(), .part = part});
  };
  boost::system::error_code error;
  const json::value value = json::parse(text, error);
  if (error || !value.is_object()) return corrupt_error(errors::DeploymentRecordNotJson{});
  const json::object& object = value.get_object();
  DeploymentRecord record{.operation = string_or_empty(object, "operation"),
                          .user = string_or_empty(object, "who"),
                          .release_name = string_or_empty(object, "release"),
                          .fingerprint = string_or_empty(object, "state"),
                          .outcome = string_or_empty(object, "result")};
  const auto* number = object.if_contains("number");
  const auto started_at = parse_timestamp(string_or_empty(object, "began")),
             finished_at = parse_timestamp(string_or_empty(object, "ended"));
  if (number == nullptr || !number->is_number() || !started_at || !finished_at)
    return corrupt_error(errors::DeploymentRecordHead{});
  record.run_number = number->to_number<std::uint64_t>();
  record.started_at = *started_at;
  record.finished_at = *finished_at;
  const auto* tls = object.if_contains("tls");
  record.tls_enabled = tls != nullptr && tls->is_bool() && tls->get_bool();
  const auto* steps = object.if_contains("steps");
  if (steps == nullptr || !steps->is_array()) return record;
  for (const json::value& entry : steps->get_array()) {
    if (!entry.is_object()) return corrupt_error("steps");
    const json::object& step = entry.get_object();
    const auto state = parse_step_state(string_or_empty(step, "state"));
    const auto* elapsed = step.if_contains("took_ms");
    if (!state || elapsed == nullptr || !elapsed->is_int64()) return corrupt_error("steps");
    record.step_results.push_back({.stage_name = string_or_empty(step, "stage"),
                                   .host = string_or_empty(step, "host"),
                                   .step_name = decode_phrase(step, "step"),
                                   .state = *state,
                                   .message = decode_phrase(step, "message"),
                                   .elapsed = std::chrono::milliseconds(elapsed->get_int64())});
  }
  return record;
}

}  // namespace

bool has_started_nodes(const DeploymentRecord& record) {
  if (record.outcome != "failed") return true;  // also an interrupted one, of which nothing is known
  const std::string service = to_english(errors::StepService{.unit = kNodeUnitName});
  std::map<std::string, StepResult::State> nodes;  // the last state of each host
  for (const StepResult& outcome : record.step_results) {
    const bool was_executed = outcome.elapsed.count() > 0;
    if (to_english(outcome.step_name) == service && was_executed) nodes[outcome.host] = outcome.state;
  }
  return std::ranges::any_of(nodes, [](const auto& node) { return node.second != StepResult::State::undone; });
}

std::vector<std::uint64_t> rollback_backup_run_numbers(const std::vector<DeploymentRecord>& records,
                                                       const DeploymentRecord& target) {
  std::vector<std::uint64_t> runs;
  for (const DeploymentRecord& record : records) {
    const bool is_later = record.run_number > target.run_number && !record.release_name.empty() &&
                          record.release_name != target.release_name;
    if (!is_later || !has_started_nodes(record)) continue;
    runs.push_back(record.run_number);
    if (record.outcome != "begun") break;
  }
  return runs;
}

std::vector<std::uint64_t> retained_backup_run_numbers(const std::vector<DeploymentRecord>& records) {
  constexpr std::size_t kRetainedReleases = 4;
  std::set<std::string_view> releases;
  std::set<std::uint64_t> runs;
  for (const DeploymentRecord& record : std::views::reverse(records)) {
    if (record.outcome != "good" || record.fingerprint.empty() || !releases.insert(record.release_name).second)
      continue;
    if (releases.size() > kRetainedReleases) break;
    for (const std::uint64_t run : rollback_backup_run_numbers(records, record))
      runs.insert(run);
  }
  return {runs.begin(), runs.end()};
}

std::uint64_t last_restore_run_number(const std::vector<DeploymentRecord>& records) {
  for (const DeploymentRecord& record : std::views::reverse(records)) {
    const auto latest_first = std::views::reverse(record.step_results);
    const auto last = std::ranges::find(latest_first, kRestoreStageName, &StepResult::stage_name);
    if (last != latest_first.end() && last->state == StepResult::State::done) return record.run_number;
  }
  return 0;
}

Result<> check_same_major_version(const std::vector<DeploymentRecord>& records, std::string_view version) {
  for (const DeploymentRecord& record : std::views::reverse(records)) {
    if (record.outcome != "good") continue;
    if (record.operation == "destroy") break;
    if (record.release_name.empty()) continue;
    const std::string installed = make_installed_release(record.release_name).version;
    if (split(installed, '.').front() == split(version, '.').front()) break;
    return fail(errors::DeploymentAcrossMajorVersions{.installed = installed, .version = version});
  }
  return {};
}

Path DeploymentHistory::record_dir(std::uint64_t run_number) const {
  return directory_ / fmt::format("{:04}", run_number);
}

Path DeploymentHistory::topology_path(std::uint64_t run_number) const {
  return record_dir(run_number) / "topology.yaml";
}

std::vector<std::uint64_t> DeploymentHistory::list_run_numbers() const {
  std::vector<std::uint64_t> found;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory_, error)) {
    if (const auto number = parse_uint(entry.path().filename().string(), "number")) found.push_back(*number);
  }
  std::ranges::sort(found);
  return found;
}

std::uint64_t DeploymentHistory::next_run_number() const {
  const auto found = list_run_numbers();
  return found.empty() ? 1 : found.back() + 1;
}

std::string DeploymentHistory::read_latest_record_text() const {
  const auto found = list_run_numbers();
  return found.empty() ? "" : read_file(record_dir(found.back()) / "record.json").value_or("");
}

Result<std::vector<DeploymentRecord>> DeploymentHistory::list() const {
  std::vector<DeploymentRecord> records;
  for (const std::uint64_t number : list_run_numbers()) {
    const Path file = record_dir(number) / "record.json";
    auto text = read_file(file);
    if (!text && text.error().code == Code::not_found) continue;
    if (!text) return fail(text.error());
    TRY(DeploymentRecord record, parse_record(file, *text));
    records.push_back(std::move(record));
  }
  return records;
}

Result<DeploymentRecord> DeploymentHistory::get(std::uint64_t run_number) const {
  TRY(std::vector<DeploymentRecord> records, list());
  const auto found = std::ranges::find(records, run_number, &DeploymentRecord::run_number);
  if (found != records.end()) return std::move(*found);
  std::vector<std::uint64_t> existing;
  std::ranges::transform(records, std::back_inserter(existing), &DeploymentRecord::run_number);
  if (existing.empty()) return fail(errors::NoDeploymentRecords{.directory = directory_.string()});
  return fail(errors::DeploymentNotFound{.number = run_number, .numbers = existing});
}

Result<DeploymentRecord> DeploymentHistory::last_successful(std::string_view excluded_fingerprint) const {
  TRY(std::vector<DeploymentRecord> records, list());
  for (DeploymentRecord& record : std::views::reverse(records)) {
    if (record.outcome == "good" && !record.fingerprint.empty() && record.fingerprint != excluded_fingerprint)
      return std::move(record);
  }
  return fail(errors::NoGoodDeployment{});
}

Result<> DeploymentHistory::save(const DeploymentRecord& record) const {
  const Path directory = record_dir(record.run_number);
  TRYV(make_directories(directory, 0700));
  return write_file(directory / "record.json", json::serialize(to_json(record)) + "\n", 0600);
}

Result<> DeploymentHistory::save_topology(std::uint64_t run_number, std::string_view text) const {
  TRYV(make_directories(record_dir(run_number), 0700));
  return write_file(topology_path(run_number), text, 0600);
}

}  // namespace cc::deploy
