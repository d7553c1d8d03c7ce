#include "documents/keys/text_values.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/text/text.h"
#include "documents/formats/char_set.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

constexpr std::size_t kMaxScopeLength = 200;  // each value has a copy of its scope
constexpr std::size_t kUsualBytesPerValue = 24;
constexpr std::string_view kTextWhitespace = " \t\r\n";
constexpr CharSet kTextNameChars("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");
constexpr CharSet kAfterElementName(" \t\r\n/>"), kAfterAttributeName("=>");

std::string_view skip_any(std::string_view text, std::string_view characters) {
  return text.substr(std::min(text.find_first_not_of(characters), text.size()));
}

std::string inner_scope(const std::string& outer, std::string_view name) {
  return name.empty() || outer.size() + name.size() > kMaxScopeLength ? outer : outer + std::string(name) + ".";
}

// Makes TextAssignment::indexed_parent_path. Only elements with values are counted, so that the indexes have no gaps.
class BlockStack {
 public:
  void open(std::string_view name) { names_.emplace_back(name); }
  void close() {
    if (!names_.empty()) names_.pop_back();
    paths_.resize(std::min(paths_.size(), names_.size() + 1));
  }
  const std::string& path() {
    while (paths_.size() <= names_.size()) {
      const std::string list = paths_.back() + names_[paths_.size() - 1];
      paths_.push_back(list.size() > 2 * kMaxScopeLength ? paths_.back()
                                                         : list + "[" + std::to_string(counts_[list]++) + "].");
    }
    return paths_.back();
  }

 private:
  std::vector<std::string> names_, paths_{""};
  boost::unordered_flat_map<std::string, std::size_t> counts_;
};

// Without quotes, a comment, and the punctuation at the end of a statement.
std::string_view bare_value(std::string_view raw) {
  if (raw.starts_with('"') || raw.starts_with('\'')) {
    const std::size_t end = raw.find(raw.front(), 1);
    if (end != std::string_view::npos && !raw.substr(end + 1).contains(raw.front())) return raw.substr(1, end - 1);
  }
  raw = trim(raw.substr(0, raw.find(" #")));
  if (raw.ends_with(';') || raw.ends_with(',')) raw.remove_suffix(1);
  constexpr std::string_view kAddHeaderSuffix = " always";  // of nginx
  if (raw.ends_with(kAddHeaderSuffix)) raw.remove_suffix(kAddHeaderSuffix.size());
  return raw;
}

// A line without a name, such as "10.0.0.1 db", is all value.
TextAssignment parse_value_line(std::string_view line) {
  std::string_view rest = line;
  for (const std::string_view keyword : {"export ", "const ", "define(", "- "})
    if (rest.starts_with(keyword)) rest.remove_prefix(keyword.size());
  rest = skip_any(rest, " $\"'");
  if (const std::string_view directive = directive_text_before_value(rest); !directive.empty()) {
    std::string name;
    for (const char c : directive)
      if (c != '"' && c != '\'' && !(kTextWhitespace.contains(c) && name.ends_with(' ')))
        name += kTextWhitespace.contains(c) ? ' ' : c;
    const std::string_view raw = skip_any(rest.substr(directive.size()), " \t=");
    return {.parent_path = {}, .name = std::move(name), .raw_value = raw, .value = bare_value(raw), .entry_text = {}};
  }
  const std::string_view name = rest.substr(0, kTextNameChars.skip_in(rest));
  const std::string_view after = skip_any(rest.substr(name.size()), "\"'"), sign = skip_any(after, " \t");
  const bool has_sign = sign.starts_with('=') || sign.starts_with(',') || sign.starts_with(": ") ||
                        (sign.starts_with(':') && after.size() < rest.size() - name.size());
  if (name.empty() || (!has_sign && sign.size() == after.size()) || classify_value("", name) != ValueKind::ordinary)
    return {
        .parent_path = {}, .name = std::string(kValueOnlyLineKey), .raw_value = line, .value = line, .entry_text = {}};
  const std::string_view raw = has_sign ? skip_any(sign.substr(sign.starts_with("=>") ? 2 : 1), " \t") : sign;
  return {.parent_path = {}, .name = std::string(name), .raw_value = raw, .value = bare_value(raw), .entry_text = {}};
}

std::vector<TextAssignment> extract_line_values(std::string_view content) {
  std::vector<TextAssignment> values;
  values.reserve(content.size() / kUsualBytesPerValue);
  std::vector<std::string> scopes{""};
  BlockStack blocks;
  for (std::size_t begin = 0, end = 0; begin < content.size(); begin = end + 1) {
    end = std::min(content.find('\n', begin), content.size());
    if (content.substr(begin, end - begin).contains("-----BEGIN ") &&
        !content.substr(begin, end - begin).contains("-----END "))
      end = std::min(content.find('\n', content.find("-----END ", end)), content.size());
    const std::string_view line = trim(content.substr(begin, end - begin));
    if (line.empty() || line.starts_with('#') || line.starts_with(';') || line.starts_with("//")) continue;
    if (line.starts_with('[') && line.ends_with(']')) {
      for (; scopes.size() > 1; scopes.pop_back())
        blocks.close();
      scopes.assign(1, inner_scope("", line.substr(1, line.size() - 2)));
      blocks.close();
      blocks.open(line.substr(1, line.size() - 2));
    } else if (line.ends_with('{') || line.ends_with('[')) {
      std::string_view head = skip_any(line, "\"'");
      head = head.substr(0, head.find_last_not_of(" \t{[:=>\"'") + 1);
      if (scopes.size() == kMaxScopeLength) continue;
      scopes.push_back(inner_scope(scopes.back(), head));
      blocks.open(head);
    } else if (line.starts_with('}') || line.starts_with(']')) {
      if (scopes.size() == 1) continue;
      scopes.pop_back();
      blocks.close();
    } else {
      TextAssignment& value = values.emplace_back(parse_value_line(line));
      value.parent_path = scopes.back();
      value.indexed_parent_path = blocks.path();
      const std::size_t line_end = begin > 1 && content[begin - 2] == '\r' ? 2 : std::min<std::size_t>(begin, 1);
      value.entry_text = {content.data() + begin - line_end, line.data() + line.size()};
    }
  }
  return values;
}

class XmlValueScanner {
 public:
  explicit XmlValueScanner(std::string_view content) : content_(content) {}

  std::vector<TextAssignment> read() {
    values_.reserve(content_.size() / kUsualBytesPerValue);
    while ((pos_ = content_.find('<', pos_)) != std::string_view::npos) {
      const std::string_view rest = content_.substr(pos_);
      if (rest.starts_with("<!--")) {
        skip_past("-->");
      } else if (rest.starts_with("<![CDATA[")) {
        skip_past("]]>");
      } else if (rest.starts_with("<?") || rest.starts_with("<!")) {
        skip_past(">");
      } else if (rest.starts_with("</")) {
        const std::size_t end_of_text = pos_;
        skip_past(">");
        close(end_of_text);
      } else {
        open();
      }
    }
    return std::move(values_);
  }

 private:
  struct Element {
    std::string name, scope;  // `scope` is that of its children
    std::size_t begin = 0, text = 0, first_value = 0;
    bool has_children = false;
  };

  void skip_past(std::string_view end) {
    pos_ = std::min(content_.find(end, pos_), content_.size() - end.size()) + end.size();
  }

  void open() {
    Element element{.name = {}, .scope = {}, .first_value = values_.size()};
    element.begin = content_.substr(0, pos_).find_last_not_of(kTextWhitespace) + 1;
    const std::size_t end_of_name = kAfterElementName.find_in(content_, pos_);
    element.name = content_.substr(pos_ + 1, end_of_name - pos_ - 1);
    pos_ = end_of_name;
    for (std::size_t sign = 0;
         (sign = kAfterAttributeName.find_in(content_, pos_)) < content_.size() && content_[sign] == '=';) {
      const std::size_t quote = content_.find_first_of("\"'", sign);
      const std::size_t end = quote == std::string_view::npos ? quote : content_.find(content_[quote], quote + 1);
      if (end == std::string_view::npos) break;
      const std::string_view name = trim(content_.substr(pos_, sign - pos_));
      const std::string_view value = content_.substr(quote + 1, end - quote - 1);
      // <add key="DbHost" value="db"/> has the key DbHost.
      if (is_in_word_list(name, "name key id") && classify_value("", value) == ValueKind::ordinary) {
        element.name = value;
      } else if (!name.starts_with("xmlns") && !name.starts_with("xsi:")) {
        values_.push_back({{}, std::string(name), value, value, content_.substr(pos_, end + 1 - pos_)});
      }
      pos_ = end + 1;
    }
    skip_past(">");
    element.scope = inner_scope(open_.back().scope, element.name);
    element.text = pos_;
    blocks_.open(element.name);
    for (std::size_t i = element.first_value; i < values_.size(); ++i) {
      values_[i].parent_path = element.scope + "@";
      values_[i].indexed_parent_path = blocks_.path() + "@";
    }
    open_.back().has_children = true;
    open_.push_back(std::move(element));
    if (content_.substr(0, pos_).ends_with("/>")) close(pos_);
  }

  void close(std::size_t end_of_text) {
    if (open_.size() == 1) return;
    const Element element = std::move(open_.back());
    open_.pop_back();
    blocks_.close();
    if (element.has_children) return;
    const std::string_view text = content_.substr(element.text, end_of_text - element.text);
    const std::string_view whole = content_.substr(element.begin, pos_ - element.begin);
    if (end_of_text < pos_) {
      values_.push_back({open_.back().scope, element.name, text, trim(text), whole, blocks_.path()});
      // So does <name> name the element around it.
      if (open_.size() > 1 && is_in_word_list(element.name, "name key id") &&
          classify_value("", text) == ValueKind::ordinary)
        open_.back().scope = inner_scope(open_[open_.size() - 2].scope, trim(text));
    } else if (values_.size() == element.first_value + 1 && values_.back().name == "value") {
      values_.back() = {open_.back().scope,   element.name, values_.back().raw_value,
                        values_.back().value, whole,        blocks_.path()};
    }
  }

  std::string_view content_;
  std::size_t pos_ = 0;
  std::vector<Element> open_{Element{}};
  BlockStack blocks_;
  std::vector<TextAssignment> values_;
};

}  // namespace

std::vector<TextAssignment> extract_text_assignments(ConfigFormat format, std::string_view content) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  return format == ConfigFormat::xml ? XmlValueScanner(content).read() : extract_line_values(content);
}

std::string format_replacement_value(ConfigFormat format, const TextAssignment& original, std::string_view value) {
  std::string out(original.raw_value.begin(), original.value.begin());
  for (const char c : value) {
    if (format == ConfigFormat::xml && std::string_view("&<>\"'").contains(c)) {
      out += "&#" + std::to_string(static_cast<int>(c)) + ";";
    } else {
      out += c;
    }
  }
  return out.append(original.value.data() + original.value.size(),
                    original.raw_value.data() + original.raw_value.size());
}

}  // namespace cc
