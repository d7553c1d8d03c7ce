#include "agent/template.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <kainjow/mustache.hpp>

#include "agent/environment_variables.h"
#include "agent/errors.h"
#include "base/errors.h"
#include "base/text/text.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

namespace json = boost::json;
namespace mustache = kainjow::mustache;
using mustache::data;

constexpr std::size_t kMaxNestingDepth = 200;
// The library does not report whether a name is a variable or a section. So this character is added before the names of
// sections.
constexpr char kSectionMarker = '\x01';

// Changes {{#name}} to {{#?name}}, and so on. Line numbers stay the same.
std::string mark_sections(std::string_view text) {
  std::string out;
  while (true) {
    const std::size_t tag = text.find("{{");
    if (tag == std::string_view::npos) break;
    std::size_t pos = std::min(text.find_first_not_of(' ', tag + 2), text.size());
    if (pos < text.size() && std::string_view("#^/").contains(text[pos])) {
      out += text.substr(0, ++pos);
      out += kSectionMarker;
      pos = std::min(text.find_first_not_of(' ', pos), text.size());
    } else {
      pos = tag + 2;
      out += text.substr(0, pos);
    }
    text.remove_prefix(pos);
  }
  return out.append(text);
}

// Texts in the JSON begin with '='; see build_data_tree().
data to_mustache_data(const json::value& value) {
  if (const json::string* text = value.if_string()) return {std::string(text->begin() + 1, text->end())};
  if (const json::array* items = value.if_array()) {
    mustache::list list;
    for (const json::value& item : *items)
      list.push_back(to_mustache_data(item));
    return {list};
  }
  data object(data::type::object);
  for (const auto& [name, item] : value.as_object())
    object.set(std::string(name), to_mustache_data(item));
  return object;
}

// Converts keys to nested maps and lists. A mark before each value keeps the notation of numbers.
Result<data> build_data_tree(const FlatKeyValues& keys) {
  FlatKeyValues marked = keys;
  for (FlatKeyValue& entry : marked)
    entry.value.insert(0, 1, '=');
  boost::system::error_code error;
  const json::value root = json::parse(to_nested_json(marked), error, {}, {.max_depth = kMaxNestingDepth});
  if (error) return fail(errors::TemplateKeysNotNested{.cause = error.message()});
  return to_mustache_data(root);
}

class TemplateContext final : public mustache::basic_context<std::string> {
 public:
  TemplateContext(const FlatKeyValues& keys, const std::map<std::string, std::string_view>& contents, data tree)
      : keys_(keys), tree_(std::move(tree)) {
    for (const auto& [key, value, type] : keys)
      by_full_name_.emplace(key, value);
    for (const auto& [key, content] : contents)
      by_full_name_.emplace(key, std::string(content));
  }

  void push(const data* item) override { section_stack_.push_back(item); }
  void pop() override { section_stack_.pop_back(); }

  const data* get(const std::string& name) const override {
    if (!name.starts_with(kSectionMarker)) return find_variable(name);
    const bool is_optional = name.ends_with('?');
    const std::string bare = name.substr(1, name.size() - (is_optional ? 2 : 1));
    const data* const found = bare.ends_with('*') ? expand_wildcard(bare) : find(bare);
    if (found == nullptr && !is_optional) {
      record_error(errors::TemplateSectionNotFound{.name = bare});
    }
    const auto is_word = [&](std::string_view word) { return equals_ignore_case(found->string_value(), word); };
    const bool is_false =
        found != nullptr && found->is_string() && std::ranges::any_of(std::array{"", "false", "no", "off"}, is_word);
    return is_false ? &false_ : found;
  }
  const data* get_partial(const std::string& name) const override {
    record_error(errors::TemplatePartial{.name = name});
    return nullptr;
  }

  // One error with all problems, sorted.
  Result<> to_result() const {
    Result<> result;
    for (const auto& [message, error] : errors_)
      result = fail(result ? error : std::move(result).error().with_advice(errors::AfterSemicolon{.text = error}));
    return result;
  }

 private:
  void record_error(const Error& error) const { errors_.emplace(error.message, error); }

  const data* find_variable(const std::string& name) const {
    const data* const found = find(name);
    if (found == nullptr) {
      record_error(errors::TemplateKeyNotFound{.name = name});
    } else if (!found->is_string()) {
      record_error(errors::TemplateKeyNotSingle{.name = name});
    }
    return found;
  }

  // Searches the innermost section first.
  const data* find(const std::string& name) const {
    if (name == ".") return section_stack_.empty() ? &tree_ : section_stack_.back();
    for (auto item = section_stack_.rbegin(); item != section_stack_.rend(); ++item)
      if (const data* found = find_member(**item, name)) return found;
    if (const auto whole = by_full_name_.find(name); whole != by_full_name_.end()) return &whole->second;
    return find_member(tree_, name);
  }

  // "a.b" is the member b of a.
  static const data* find_member(const data& object, std::string_view name) {
    const data* node = &object;
    for (const std::string_view part : split(name, '.')) {
      node = node->get(std::string(part));
      if (node == nullptr) return nullptr;
    }
    return node;
  }

  // Returns null if there is no such key, unless the parent is a key without a value.
  const data* expand_wildcard(std::string_view pattern) const {
    const std::string_view start = pattern.substr(0, pattern.size() - 1);
    if (const auto cached = lists_.find(pattern); cached != lists_.end()) return &cached->second;
    mustache::list list;
    for (const auto& [key, value, type] : keys_) {
      if (!key.starts_with(start)) continue;
      data entry(data::type::object);
      entry.set("key", std::string(key.substr(start.size())));
      entry.set("value", value);
      entry.set("variable", to_env_variable_name(key));
      list.push_back(std::move(entry));
    }
    if (list.empty() && !start.empty() && !by_full_name_.contains(start.substr(0, start.size() - 1))) return nullptr;
    return &lists_.emplace(pattern, list).first->second;
  }

  const FlatKeyValues& keys_;
  const data tree_;
  const data false_{false};
  std::map<std::string, data, std::less<>> by_full_name_;
  std::vector<const data*> section_stack_;  // of the enclosing sections
  mutable std::map<std::string, data, std::less<>> lists_;
  mutable std::map<std::string, Error> errors_;  // by message
};

// Replaces the position in "Unclosed tag at 1234" by the line number.
Error template_syntax_error(std::string message, std::string_view text) {
  std::erase(message, kSectionMarker);
  const std::size_t pos = message.rfind(" at ");
  if (pos == std::string::npos) return errors::TemplateSyntax{.cause = message};
  const auto offset = parse_uint(std::string_view(message).substr(pos + 4), "offset");
  if (!offset) return errors::TemplateSyntax{.cause = message};
  const auto line = 1 + std::ranges::count(text.substr(0, *offset), '\n');
  return errors::TemplateSyntaxInLine{.line = line, .cause = message.substr(0, pos)};
}

}  // namespace

Result<std::string> render_template(std::string_view text, const FlatKeyValues& key_values,
                                    const std::map<std::string, std::string_view>& config_contents) {
  const std::string marked = mark_sections(text);
  // The library throws for some invalid templates, such as one that ends in "{{".
  try {
    mustache::mustache parsed(marked);
    if (!parsed.is_valid()) return fail(template_syntax_error(parsed.error_message(), marked));
    parsed.set_custom_escape([](const std::string& value) { return value; });
    TRY(data tree, build_data_tree(key_values));
    TemplateContext context(key_values, config_contents, std::move(tree));
    std::string out = parsed.render(context);
    TRYV(context.to_result());
    return out;
  } catch (const std::exception& e) {
    return fail(errors::TemplateTagIncomplete{.cause = e.what()});
  }
}

}  // namespace cc::agent
