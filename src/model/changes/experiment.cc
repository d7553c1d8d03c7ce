#include "model/changes/experiment.h"

#include <algorithm>
#include <array>
#include <span>
#include <stdexcept>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/changes/errors.h"

namespace cc {
namespace {

constexpr auto kSymptomNames =
    std::to_array<std::string_view>({"failing", "slow", "unhealthy", "idle", "declining", "logging", "crashing"});
constexpr auto kExperimentResultNames =
    std::to_array<std::string_view>({"running", "cause", "not_cause", "recovered", "inconclusive"});

template <class Enum>
Enum parse_stored_name(const auto& names, const boost::json::value& name) {
  const auto found = std::ranges::find(names, std::string_view(name.as_string()));
  if (found == names.end()) throw std::invalid_argument("an unknown name");
  return static_cast<Enum>(found - names.begin());
}

}  // namespace

std::string_view to_string(Symptom symptom) {
  return kSymptomNames.at(std::to_underlying(symptom));
}
std::string_view to_string(Experiment::Result result) {
  return kExperimentResultNames.at(std::to_underlying(result));
}

boost::json::value to_stored_json(const Experiment& experiment) {
  return boost::json::object{{"suspect", experiment.suspect},
                             {"symptom", to_string(experiment.symptom)},
                             {"withheld", boost::json::value_from(experiment.withheld)},
                             {"kept", boost::json::value_from(experiment.kept)},
                             {"started_ms", experiment.started_at.time_since_epoch().count()},
                             {"ended_ms", experiment.ended_at.time_since_epoch().count()},
                             {"start_revision", experiment.start_revision},
                             {"troubled_share", experiment.troubled_share},
                             {"usual_share", experiment.usual_share},
                             {"result", to_string(experiment.result)},
                             {"recovery_count", experiment.recovery_count},
                             {"count", experiment.count}};
}

Experiment parse_stored_experiment(const boost::json::value& stored) {
  const auto get_time = [&](const char* member) {
    return Timestamp(std::chrono::milliseconds(stored.at(member).to_number<std::int64_t>()));
  };
  return {.suspect = stored.at("suspect").to_number<ChangeNumber>(),
          .symptom = parse_stored_name<Symptom>(kSymptomNames, stored.at("symptom")),
          .withheld = boost::json::value_to<std::vector<std::string>>(stored.at("withheld")),
          .kept = boost::json::value_to<std::vector<std::string>>(stored.at("kept")),
          .started_at = get_time("started_ms"),
          .ended_at = get_time("ended_ms"),
          .start_revision = stored.at("start_revision").to_number<Revision>(),
          .troubled_share = stored.at("troubled_share").to_number<double>(),
          .usual_share = stored.at("usual_share").to_number<double>(),
          .result = parse_stored_name<Experiment::Result>(kExperimentResultNames, stored.at("result")),
          .recovery_count = stored.at("recovery_count").to_number<std::uint32_t>(),
          .count = stored.at("count").to_number<std::uint32_t>()};
}

MessageArg describe_instances(const std::vector<std::string>& names, std::uint64_t count) {
  constexpr std::size_t kMaxNamed = 3;
  const std::size_t named = std::min(names.size(), kMaxNamed);
  const std::string text = fmt::to_string(fmt::join(std::span(names).first(named), ", "));
  if (count <= named) return text;
  return errors::InstancesAndMore{.names = text, .count = count - named};
}

LocalizedMessage describe_experiment(const Experiment& experiment) {
  const ChangeNumber number = experiment.suspect;
  const MessageArg withheld = describe_instances(experiment.withheld, experiment.withheld.size());
  switch (experiment.result) {
    case Experiment::Result::running:
      return errors::ExperimentRunning{.number = number, .withheld = withheld};
    case Experiment::Result::cause:
      if (experiment.recovery_count != 0)
        return errors::ExperimentTroubleReturned{.withheld = withheld, .number = number};
      if (experiment.kept.empty()) return errors::ExperimentStarted{.withheld = withheld, .number = number};
      return errors::ExperimentOnlyWithheldRecovered{
          .withheld = withheld, .number = number, .kept = describe_instances(experiment.kept, experiment.kept.size())};
    case Experiment::Result::not_cause:
      return errors::ExperimentNotCause{.number = number, .withheld = withheld};
    case Experiment::Result::recovered:
      return errors::ExperimentRecovered{.number = number, .withheld = withheld};
    case Experiment::Result::inconclusive:
      return errors::ExperimentInconclusive{.number = number, .withheld = withheld};
  }
  std::unreachable();
}

}  // namespace cc
