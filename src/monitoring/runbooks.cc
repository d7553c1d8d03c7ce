#include "monitoring/runbooks.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "embedded/runbooks.h"

namespace cc::monitoring {
namespace {

// "HostDown.md" → "hostdown"
std::string runbook_anchor(std::string_view file) {
  return to_ascii_lower(file.substr(0, file.find('.')));
}

bool is_runbook(std::string_view file) {
  return std::ranges::any_of(embedded::runbooks, [&](const auto& runbook) { return runbook.first == file; });
}

std::string escape_html(std::string_view text) {
  return replace_all(replace_all(text, "&", "&amp;"), "<", "&lt;");
}

// Links to other runbooks are kept. Other links become text, because their pages are on the nodes.
std::string render_links(std::string_view text) {
  std::string out;
  for (std::size_t middle = 0; (middle = text.find("](")) != std::string_view::npos;) {
    const std::size_t begin = text.rfind('[', middle), end = text.find(')', middle);
    if (begin == std::string_view::npos || end == std::string_view::npos) break;
    const std::string label = escape_html(text.substr(begin + 1, middle - begin - 1));
    const std::string_view target = text.substr(middle + 2, end - middle - 2);
    out += escape_html(text.substr(0, begin));
    out += is_runbook(target) ? fmt::format("<a href=\"#{}\">{}</a>", runbook_anchor(target), label) : label;
    text.remove_prefix(end + 1);
  }
  return out + escape_html(text);
}

std::string render_line(std::string_view line) {
  std::string out;
  bool code = false;
  for (const std::string_view part : split(line, '`')) {
    out += code ? fmt::format("<code>{}</code>", escape_html(part)) : render_links(part);
    code = !code;
  }
  return out;
}

// Runbooks use only headings, paragraphs of one line, lists, code and links.
std::string render_section(std::string_view file, std::string_view markdown) {
  std::string out;
  bool code = false;
  for (const std::string_view line : split(markdown, '\n')) {
    if (line.starts_with("```")) {
      code = !code;
      out += code ? "<pre>" : "</pre>\n";
    } else if (code) {
      out += escape_html(line) + "\n";
    } else if (line.starts_with("# ")) {
      out += fmt::format("<h2 id=\"{}\">{}</h2>\n", runbook_anchor(file), escape_html(line.substr(2)));
    } else if (line.starts_with("## ")) {
      out += fmt::format("<h3>{}</h3>\n", escape_html(line.substr(3)));
    } else if (line.starts_with("* ")) {
      out += fmt::format("<ul><li>{}</li></ul>\n", render_line(line.substr(2)));
    } else if (!line.empty()) {
      out += fmt::format("<p>{}</p>\n", render_line(line));
    }
  }
  return out;
}

}  // namespace

std::string runbook_path(std::string_view alert_name) {
  for (const std::string_view prefix : {"", "ConfigCenter"}) {
    const std::string file = fmt::format("{}{}.md", prefix, alert_name);
    if (is_runbook(file)) return fmt::format("{}#{}", kRunbooksPath, runbook_anchor(file));
  }
  return "";
}

std::string render_runbooks_page() {
  std::string page =
      "<!doctype html>\n"
      "<html lang=\"en\">\n"
      "<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width\">\n"
      "<title>Runbooks of config-center</title>\n"
      "<style>body { font: 16px/1.5 sans-serif; max-width: 60em; margin: auto; padding: 1em }\n"
      "h2 { margin-top: 3em } pre { overflow: auto; padding: 1em } pre, code { background: #eee }</style>\n"
      "<h1>Runbooks of config-center</h1>\n";
  for (const auto& [file, markdown] : embedded::runbooks)
    page += render_section(file, markdown);
  return page;
}

}  // namespace cc::monitoring
