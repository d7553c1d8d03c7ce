#include "cli/configs/key_summary_text.h"

#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/translated.h"

namespace cc::cli {

std::string key_change_text(const SummarizedKey& change) {
  const auto value = [](const std::optional<std::string>& text) {
    if (!text) return translated("(none)");
    return text->empty() ? std::string("\"\"") : printable(*text);
  };
  std::string text = fmt::format("{} {} → {}", printable(change.key), value(change.before), value(change.after));
  if (change.configs == 1) return text;
  return translated("{} in {} configs", text, change.configs);
}

std::string key_summary_text(const KeySummary& summary) {
  if (summary.keys.empty()) return "";
  std::string text;
  for (const SummarizedKey& each : summary.keys)
    text += key_change_text(each) + "\n";
  if (const auto count = summary.more_keys; count > 0)
    text += translated_plural(count, "and {} more key\n", "and {} more keys\n", count);
  if (const auto count = summary.other_configs; count > 0) {
    text +=
        translated_plural(count, "{} config is not in this summary\n", "{} configs are not in this summary\n", count);
  }
  return text;
}

}  // namespace cc::cli
