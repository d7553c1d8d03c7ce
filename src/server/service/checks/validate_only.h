// Checks content with the rules for publishing, but saves nothing. For editors, which check the content while the user
// types.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

struct Problem {
  bool is_error = true;                         // publishing would be refused; false: a warning
  std::optional<std::size_t> line{}, column{};  // from 1; absent when the problem concerns the whole content
  Error error;                                  // that of publishing
  std::string reason;                           // the message without config name and position
  std::optional<lint::Problem> found{};         // the finding of the linter; absent for other problems
};

struct Checked {
  Format format = Format::text;  // the format in which it would be published
  std::vector<Problem> problems;
};

struct ContentToCheck {
  ConfigKey key;
  std::string content;
  std::optional<Format> format;  // absent: the format of the published config, otherwise by its name
};

// Requires the permission to edit drafts of the config. Syntax errors: only the first is reported.
Task<Result<Checked>> check_config(Context& context, const Call& call, ContentToCheck wanted);

}  // namespace cc::service
