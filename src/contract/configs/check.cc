#include "contract/configs/check.h"

#include "contract/configs/wanted_format.h"

namespace cc::contract {

Record describe(Of<ContentToCheck> of) {
  using T = ContentToCheck;
  return record(of, {.name = "ContentToCheck", .example = R"({"key": "prod/order-service/default/application.yaml",
                   "content": "port: 1\nhost: a\nport: 2\n"})"},
                member<&T::key>("key"), member<&T::content>("content").defaulted(),
                member<&T::format>("format", "Default: the config's format, or else the format implied by its name")
                    .as(wanted_format_type()));
}

std::vector<PlainSecret> plain_secrets_of(const std::vector<TextMatch>& found) {
  std::vector<PlainSecret> all;
  all.reserve(found.size());
  for (const TextMatch& each : found)
    all.push_back({.key = each.key, .line = each.line});
  return all;
}

Record describe(Of<PlainSecret> of) {
  return record(of, {.name = "PlainSecret"}, member<&PlainSecret::key>("key"),
                member<&PlainSecret::line>("line").schema(kFromOne));
}

Record describe(Of<Checked> of) {
  return record(of, {.name = "Checked", .example = R"json({"format": "yaml", "problems": [
                   {"severity": "error", "line": 3, "column": 5,
                    "message": "application.yaml: line 3, column 5: duplicate key \"port\" (first on line 1)",
                    "reason": "duplicate key \"port\" (first on line 1)", "code": "syntax", "text": "port: 2",
                    "readings": [], "write": "", "fixable": false}]})json"},
                member<&Checked::format>("format"), member<&Checked::problems>("problems"),
                member<&Checked::plain_secrets>("plain_secrets",
                                                "The first 100 values that look like passwords or keys, and are not "
                                                "encrypted; absent if there are none, and for a secret config")
                    .if_set());
}

}  // namespace cc::contract
