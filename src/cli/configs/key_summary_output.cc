#include "cli/configs/key_summary_output.h"

#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/i18n.h"

namespace cc::cli {

std::string format_key_change(const KeyChangeSummary& change) {
  const auto value = [](const std::optional<std::string>& text) {
    if (!text) return tr("(none)");
    return text->empty() ? std::string("\"\"") : escape_unprintable(*text);
  };
  std::string text =
      fmt::format("{} {} → {}", escape_unprintable(change.key), value(change.before), value(change.after));
  if (change.config_count == 1) return text;
  return tr_plural(change.config_count, "{} in {} config", "{} in {} configs", text, change.config_count);
}

std::string format_key_summary(const KeyDiffSummary& summary) {
  if (summary.keys.empty()) return "";
  std::string text;
  for (const KeyChangeSummary& change : summary.keys)
    text += format_key_change(change) + "\n";
  if (const auto count = summary.omitted_key_count; count > 0)
    text += tr_plural(count, "and {} more key\n", "and {} more keys\n", count);
  if (const auto count = summary.omitted_config_count; count > 0) {
    text += tr_plural(count, "{} config is not in this summary\n", "{} configs are not in this summary\n", count);
  }
  return text;
}

}  // namespace cc::cli
