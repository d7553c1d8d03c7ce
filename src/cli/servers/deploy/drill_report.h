// The faults and the report of a drill, for people and for programs.
#pragma once

#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "operations/drill/drill.h"

namespace cc::cli {

std::string description_of(const drill::Fault& fault);  // "db2 is down"
std::string description_of(const drill::Problem& problem);
std::string alert_text(const drill::FiredAlert& fired);  // with its time

boost::json::value faults_json(const std::vector<drill::Fault>& faults);
std::string faults_text(const std::vector<drill::Fault>& faults);

boost::json::value report_json(const drill::Report& report);
std::string report_text(const drill::Report& report, bool markdown);

}  // namespace cc::cli
