// XML of java.util.Properties: <entry key="a">1</entry>.
#include <set>

#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kEntryTwice{"xml-duplicate-key", errors::LintEntryTwice{}, errors::FixKeepOne{}};

}  // namespace

void lint_xml(Problems& problems) {
  const std::string_view content = problems.content();
  if (!content.contains("<properties")) return;
  constexpr std::string_view kEntry = "<entry key=";
  std::set<std::string_view> keys;
  for (std::size_t at = content.find(kEntry); at != std::string_view::npos; at = content.find(kEntry, at + 1)) {
    const std::size_t begin = at + kEntry.size();
    const std::size_t end = content.find(content[begin], begin + 1);
    if (!keys.insert(content.substr(begin + 1, end - begin - 1)).second) problems.add(kEntryTwice, at);
  }
}

}  // namespace cc::lint
