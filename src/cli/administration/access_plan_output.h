// The plan of `access apply` for people, pull requests and programs.
#pragma once

#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "cli/access/plan.h"

namespace cc::cli {

// Returns a line such as "2 to create, 1 to update, 0 to delete", without a line end.
std::string format_access_counts(const access_files::Plan& plan);

std::string format_access_plan(const access_files::Plan& plan, const std::vector<std::string>& warnings);
// The result fits into a comment on GitHub: a long plan is cut, after the changes that weaken rules.
std::string format_access_plan_markdown(const access_files::Plan& plan, const std::vector<std::string>& warnings);
boost::json::object access_plan_to_json(const access_files::Plan& plan, const std::vector<std::string>& warnings);

}  // namespace cc::cli
