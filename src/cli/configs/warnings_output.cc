#include "cli/configs/warnings_output.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "documents/lint/problem.h"

namespace cc::cli {
namespace {

constexpr std::size_t kMostTold = 20;

std::string sentence(const boost::json::value& warning) {
  lint::Problem problem{.message = member_text(warning, "message"), .write = member_text(warning, "write")};
  for (const boost::json::value& reading : warning.at("readings").as_array()) {
    problem.readings.push_back({.readers = boost::json::value_to<std::vector<std::string>>(reading.at("readers")),
                                .reads = member_text(reading, "reads")});
  }
  return lint::sentence(problem);
}

class Notices {
 public:
  explicit Notices(Session& session) : session_(session) {}

  void add(const std::string& key, const boost::json::array& warnings) {
    for (const boost::json::value& warning : warnings) {
      if (++count_ > kMostTold) continue;
      const std::string line = member_text(warning, "line"), text = member_text(warning, "text");
      const std::string reason = member_text(warning, "reason");  // only from POST /v1/check
      session_.add_notice(translated("warning: {}:{}:{}: {} [{}]", key, line, member_text(warning, "column"),
                                     visible(reason.empty() ? sentence(warning) : reason),
                                     member_text(warning, "code")));
      if (!text.empty()) session_.add_notice(fmt::format("{:>5} | {}", line, visible(text)));
    }
  }

  void finish() {
    if (count_ > kMostTold)
      session_.add_notice(
          translated_plural(count_ - kMostTold, "and {} warning more; to show all: config-center lint FILE",
                            "and {} warnings more; to show all: config-center lint FILE", count_ - kMostTold));
  }

 private:
  Session& session_;
  std::size_t count_ = 0;
};

}  // namespace

void print_warnings(Session& session, const boost::json::value& outcome) {
  Notices notices(session);
  const auto add = [&](const boost::json::value& of) {
    const boost::json::value* const warnings = of.as_object().if_contains("warnings");
    const bool is_schema = of.as_object().contains("pattern");
    if (warnings != nullptr) notices.add(member_text(of, is_schema ? "pattern" : "key"), warnings->as_array());
    if (const boost::json::value* const gray = of.as_object().if_contains("gray_releases")) {
      for (const boost::json::value& name : gray->as_array())
        session.warn_of_gray_release(member_text(of, "key"), std::string(name.as_string()));
    }
  };
  add(outcome);
  if (const boost::json::value* const published = outcome.as_object().if_contains("published")) {
    for (const boost::json::value& each : published->as_array())
      add(each);
  }
  notices.finish();
}

Result<> check_content(Session& session, const ConfigKey& key, Format format, std::string_view content, bool secret) {
  TRY(const boost::json::value checked,
      session.send_json("POST", "/v1/check",
                        {{"key", key.to_string()}, {"content", content}, {"format", to_string(format)}}));
  boost::json::array warnings;
  std::string errors;  // one on each line
  const auto add_error = [&](const std::string& message) { errors.append(errors.empty() ? "" : "\n").append(message); };
  for (const boost::json::value& problem : checked.at("problems").as_array()) {
    const std::string severity = member_text(problem, "severity"), code = member_text(problem, "code");
    if (secret && !code.empty() && code != lint::kSyntax) {
      if (severity == "error") {
        add_error(translated("{}: line {}, column {}: violates the rule {}", key.name, member_text(problem, "line"),
                             member_text(problem, "column"), code));
        continue;
      }
      warnings.push_back({{"code", code},
                          {"line", problem.at("line")},
                          {"column", problem.at("column")},
                          {"reason", translated("parsers reject this or read it differently")}});
      continue;
    }
    if (severity == "error") add_error(translated_error(error_from_problem(problem)));
    if (severity == "warning" && !code.empty()) warnings.push_back(problem);
  }
  if (!errors.empty()) return fail(Code::invalid_argument, std::move(errors));
  Notices notices(session);
  notices.add(key.to_string(), warnings);
  notices.finish();
  return {};
}

}  // namespace cc::cli
