// The format checkers. The first byte selects the format ('0' properties, '1' yaml, '2' json, '3' toml, '4' xml, '5'
// text, '6' env), the rest is the content. Accepted content must be readable as flat keys.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/parse.hpp>

#include "base/text/text.h"
#include "cost_limit.h"
#include "documents/edit/entries.h"
#include "documents/edit/set_value.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_positions.h"
#include "documents/keys/nested_keys.h"
#include "documents/keys/properties_text.h"
#include "documents/lint/check.h"
#include "documents/search/text_search.h"
#include "require.h"

namespace {

using cc::fuzz::require;

// Number of columns of each line, counted independently of the checkers: one more than its characters.
std::vector<std::int64_t> count_columns(std::string_view content) {
  std::vector<std::int64_t> columns{1};
  for (std::size_t i = 0; i < content.size(); ++i) {
    const auto byte = static_cast<unsigned char>(content[i]);
    const bool half_of_crlf = byte == '\r' && i + 1 < content.size() && content[i + 1] == '\n';
    if (byte == '\n' || (byte == '\r' && !half_of_crlf)) {
      columns.push_back(1);
    } else if (byte < 0x80 || byte >= 0xC0) {
      ++columns.back();
    }
  }
  return columns;
}

void check_flattening(cc::ConfigFormat format, std::string_view content) {
  const auto documents = cc::flatten_config(format, content);
  if (!documents) {
    require(documents.error().code == cc::Code::exhausted, "accepted content has keys, or too many");
    return;
  }
  cc::FlatKeyValues keys;
  cc::merge_documents_into(keys, *documents, std::vector<std::string>{"default"});
  boost::json::error_code failed;
  boost::json::parse(cc::to_flat_json(keys), failed);
  require(!failed, "flat keys are JSON");
  boost::json::parse(cc::to_nested_json(keys), failed, {}, {.max_depth = 1000});
  require(!failed, "nested keys are JSON: " + cc::to_nested_json(keys));
  require(cc::validate_syntax(cc::ConfigFormat::properties, cc::format_properties(keys)).has_value(),
          "flat keys are properties");
  static_cast<void>(cc::resolve_placeholders(keys));
  static_cast<void>(cc::to_nested_yaml(keys));
}

// The positions of keys and warnings must exist in the document: search results and editors use them.
void check_positions(cc::ConfigFormat format, std::string_view content) {
  const std::size_t lines = count_columns(content).size();
  const cc::Document document = cc::parse_document(format, content).value();
  cc::for_each_key(document, cc::KeyWalk::written, [&](const cc::KeyPosition& key) {
    const cc::TextRange range = key.value->range;
    require(key.offset() <= content.size() && range.begin <= range.end && range.end <= content.size(),
            "a key and its value are in the content");
    require(key.segment_offset <= key.path.size(), "a key's own part is in its path");
    require(cc::find_invalid_utf8(key.path) == std::string_view::npos, "a key is valid UTF-8");
  });
  const std::vector<cc::Entry> entries = cc::list_entries(format, content).value_or(std::vector<cc::Entry>());
  if (!entries.empty() && content.size() < 4096) {
    const std::string& key = entries[content.size() % entries.size()].key;
    for (const cc::KeyEdit& edit :
         {cc::KeyEdit{key, "a: b\n"}, cc::KeyEdit{key, std::nullopt}, cc::KeyEdit{key + "x.y", "1", {}, true}}) {
      const auto changed = cc::edit_key(format, content, edit);
      require(!changed || cc::validate_syntax(format, *changed), "an edit leaves the content valid");
    }
  }
  const std::vector<cc::lint::Problem> problems = cc::lint::lint_content(format, content);
  for (const cc::lint::Problem& problem : problems)
    require(problem.line >= 1 && problem.line <= lines, "a problem stands on a line of the content");
  require(cc::lint::apply_fixes(format, content).fix_count == 0 || !problems.empty(),
          "nothing is corrected without a problem");
  const cc::TextSearch search("a.b");
  auto matches = search.find_lines(content);
  cc::annotate_with_keys(matches, format, content);
  for (const auto& found : {matches, search.find_keys(format, content)}) {
    for (const cc::TextMatch& match : found)
      require(cc::find_invalid_utf8(match.text + match.key) == std::string_view::npos, "what is shown is valid UTF-8");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (size == 0) return 0;
  const auto format = static_cast<cc::ConfigFormat>(static_cast<std::uint8_t>(data[0] - '0') % 7);
  const std::string content(reinterpret_cast<const char*>(data) + 1, size - 1);
  const cc::Result<> checked = cc::validate_syntax(format, content);
  if (checked) {
    require(cc::validate_syntax(format, content).has_value(), "accepted content is accepted again");
    if (!content.starts_with(kByteOrderMark)) {
      require(cc::validate_syntax(format, std::string(kByteOrderMark) + content).has_value(),
              "accepted content is accepted after a byte order mark");
    }
    check_flattening(format, content);
    check_positions(format, content);
    return 0;
  }
  const cc::Error& error = checked.error();
  require(error.code == cc::Code::invalid_argument, "a refusal is an invalid argument");
  require(cc::find_invalid_utf8(error.message) == std::string_view::npos, "a message is valid UTF-8");
  require(error.message.find('\n') == std::string::npos, "a message is one line: " + error.message);
  boost::json::error_code failed;
  const boost::json::value details = boost::json::parse(error.details_json, failed);
  require(!failed, "details are JSON: " + error.details_json);
  const std::int64_t line = details.at("line").as_int64();
  const std::int64_t column = details.at("column").as_int64();
  const std::string reason(details.at("reason").as_string());
  require(!reason.empty(), "a refusal has a reason");
  require(error.message == "line " + std::to_string(line) + ", column " + std::to_string(column) + ": " + reason,
          "message and details say the same: " + error.message);
  const std::string_view body =
      std::string_view(content).substr(content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  const std::vector<std::int64_t> columns = count_columns(body);
  require(line >= 1 && line <= static_cast<std::int64_t>(columns.size()),
          "the line is one of the content: " + error.message);
  require(column >= 1 && column <= columns[static_cast<std::size_t>(line - 1)],
          "the column is one of its line: " + error.message);
  return 0;
}
