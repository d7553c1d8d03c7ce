// Env: references that the file does not define.
#include "documents/formats/env.h"

#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kUndefinedReference{"env-undefined-reference", errors::LintUndefinedReference{}, errors::FixDefineOrQuote{}};

}  // namespace

void lint_env(const Document& document, ProblemCollector& problems) {
  if (!document.content.contains("${")) return;
  EnvExpander expander;
  for (const DocumentNode* root : document.roots) {
    for (const auto& [name, value] : root->children) {
      expander.define(name->text, document.slice(value->range));
      if (!expander.take_undefined_names().empty()) problems.add(kUndefinedReference, value->offset);
    }
  }
}

}  // namespace cc::lint
