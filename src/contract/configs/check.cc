#include "contract/configs/check.h"

#include "contract/configs/optional_format.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<CheckConfigRequest> tag) {
  using T = CheckConfigRequest;
  return make_descriptor(
      tag, {.name = "CheckRequest", .example = R"({"address": "prod/order-service/default/application.yaml",
                   "content": "port: 1\nhost: a\nport: 2\n"})"},
      member<&T::address>("address"), member<&T::content>("content").default_if_absent(),
      member<&T::format>("format", "Default: the config's format, or else the format implied by its name")
          .with_codec(optional_format_codec()));
}

std::vector<PlaintextSecret> to_plaintext_secrets(const std::vector<TextMatch>& matches) {
  std::vector<PlaintextSecret> secrets;
  secrets.reserve(matches.size());
  for (const TextMatch& match : matches)
    secrets.push_back({.key = match.key, .line = match.line});
  return secrets;
}

RecordDescriptor describe(TypeTag<PlaintextSecret> tag) {
  return make_descriptor(tag, {.name = "PlainSecret"}, member<&PlaintextSecret::key>("key"),
                         member<&PlaintextSecret::line>("line").with_schema(kPositiveIntegerSchema));
}

RecordDescriptor describe(TypeTag<CheckConfigResponse> tag) {
  return make_descriptor(tag, {.name = "CheckResult", .example = R"json({"format": "yaml", "problems": [
                   {"severity": "error", "line": 3, "column": 5,
                    "message": "application.yaml: line 3, column 5: duplicate key \"port\" (first on line 1)",
                    "reason": "duplicate key \"port\" (first on line 1)", "code": "syntax", "text": "port: 2",
                    "readings": [], "write": "", "fixable": false}]})json"},
                         member<&CheckConfigResponse::format>("format"),
                         member<&CheckConfigResponse::problems>("problems"),
                         member<&CheckConfigResponse::plaintext_secrets>(
                             "plain_secrets",
                             "The first 100 values that look like passwords or keys, and are not "
                             "encrypted; absent if there are none, and for a secret config")
                             .omit_empty());
}

}  // namespace cc::contract
