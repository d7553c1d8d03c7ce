// XML of java.util.Properties: <entry key="a">1</entry>.
#include <set>

#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kEntryTwice{"xml-duplicate-key", errors::LintEntryTwice{}, errors::FixKeepOne{}};

}  // namespace

void lint_xml(ProblemCollector& problems) {
  const std::string_view content = problems.content();
  if (!content.contains("<properties")) return;
  constexpr std::string_view kEntry = "<entry key=";
  std::set<std::string_view> keys;
  for (std::size_t pos = content.find(kEntry); pos != std::string_view::npos; pos = content.find(kEntry, pos + 1)) {
    const std::size_t begin = pos + kEntry.size();
    const std::size_t end = content.find(content[begin], begin + 1);
    if (!keys.insert(content.substr(begin + 1, end - begin - 1)).second) problems.add(kEntryTwice, pos);
  }
}

}  // namespace cc::lint
