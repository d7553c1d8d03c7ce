#include "client/agent/template.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <kainjow/mustache.hpp>

#include "base/errors.h"
#include "base/text/text.h"
#include "client/agent/environment_variables.h"
#include "client/agent/errors.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

namespace json = boost::json;
namespace mustache = kainjow::mustache;
using mustache::data;

constexpr std::size_t kMaxNestedLevels = 200;
// The library does not report whether a name is a variable or a section. So this character is added before the names of
// sections.
constexpr char kSection = '\x01';

// Changes {{#name}} to {{#?name}}, and so on. Line numbers stay the same.
std::string mark_sections(std::string_view text) {
  std::string out;
  while (true) {
    const std::size_t tag = text.find("{{");
    if (tag == std::string_view::npos) break;
    std::size_t at = std::min(text.find_first_not_of(' ', tag + 2), text.size());
    if (at < text.size() && std::string_view("#^/").contains(text[at])) {
      out += text.substr(0, ++at);
      out += kSection;
      at = std::min(text.find_first_not_of(' ', at), text.size());
    } else {
      at = tag + 2;
      out += text.substr(0, at);
    }
    text.remove_prefix(at);
  }
  return out.append(text);
}

// Texts in the JSON begin with '='; see tree_of().
data data_of(const json::value& value) {
  if (const json::string* text = value.if_string()) return {std::string(text->begin() + 1, text->end())};
  if (const json::array* items = value.if_array()) {
    mustache::list list;
    for (const json::value& item : *items)
      list.push_back(data_of(item));
    return {list};
  }
  data object(data::type::object);
  for (const auto& [name, item] : value.as_object())
    object.set(std::string(name), data_of(item));
  return object;
}

// Converts keys to nested maps and lists. A mark before each value keeps the notation of numbers.
Result<data> tree_of(const FlatKeys& keys) {
  FlatKeys marked = keys;
  for (FlatKey& each : marked)
    each.value.insert(0, 1, '=');
  boost::system::error_code error;
  const json::value root = json::parse(nested_json(marked), error, {}, {.max_depth = kMaxNestedLevels});
  if (error) return fail(errors::TemplateKeysNotNested{.cause = error.message()});
  return data_of(root);
}

class TemplateContext final : public mustache::basic_context<std::string> {
 public:
  TemplateContext(const FlatKeys& keys, const std::map<std::string, std::string_view>& contents, data tree)
      : keys_(keys), tree_(std::move(tree)) {
    for (const auto& [key, value, type] : keys)
      whole_names_.emplace(key, value);
    for (const auto& [key, content] : contents)
      whole_names_.emplace(key, std::string(content));
  }

  void push(const data* item) override { items_.push_back(item); }
  void pop() override { items_.pop_back(); }

  const data* get(const std::string& name) const override {
    if (!name.starts_with(kSection)) return variable(name);
    const bool is_optional = name.ends_with('?');
    const std::string bare = name.substr(1, name.size() - (is_optional ? 2 : 1));
    const data* const found = bare.ends_with('*') ? all_below(bare) : find(bare);
    if (found == nullptr && !is_optional) {
      note(errors::TemplateSectionNotFound{.name = bare});
    }
    const bool is_false =
        found != nullptr && found->is_string() && (found->string_value().empty() || found->string_value() == "false");
    return is_false ? &false_ : found;
  }
  const data* get_partial(const std::string& name) const override {
    note(errors::TemplatePartial{.name = name});
    return nullptr;
  }

  // One error with all problems, sorted.
  Result<> verdict() const {
    Result<> all;
    for (const auto& [message, problem] : problems_)
      all = fail(all ? problem : std::move(all).error().with_advice(errors::AfterSemicolon{.text = problem}));
    return all;
  }

 private:
  void note(const Error& problem) const { problems_.emplace(problem.message, problem); }

  const data* variable(const std::string& name) const {
    const data* const found = find(name);
    if (found == nullptr) {
      note(errors::TemplateKeyNotFound{.name = name});
    } else if (!found->is_string()) {
      note(errors::TemplateKeyNotSingle{.name = name});
    }
    return found;
  }

  // Searches the innermost section first.
  const data* find(const std::string& name) const {
    if (name == ".") return items_.empty() ? &tree_ : items_.back();
    for (auto item = items_.rbegin(); item != items_.rend(); ++item)
      if (const data* found = member(**item, name)) return found;
    if (const auto whole = whole_names_.find(name); whole != whole_names_.end()) return &whole->second;
    return member(tree_, name);
  }

  // "a.b" is the member b of a.
  static const data* member(const data& object, std::string_view name) {
    const data* at = &object;
    for (const std::string_view part : split(name, '.')) {
      at = at->get(std::string(part));
      if (at == nullptr) return nullptr;
    }
    return at;
  }

  // Returns null if there is no such key, unless the parent is a key without a value.
  const data* all_below(std::string_view pattern) const {
    const std::string_view start = pattern.substr(0, pattern.size() - 1);
    auto& made = lists_[std::string(pattern)];
    if (made) return made.get();
    mustache::list list;
    for (const auto& [key, value, type] : keys_) {
      if (!key.starts_with(start)) continue;
      data one(data::type::object);
      one.set("key", std::string(key.substr(start.size())));
      one.set("value", value);
      one.set("variable", variable_name(key));
      list.push_back(std::move(one));
    }
    if (list.empty() && !start.empty() && !whole_names_.contains(start.substr(0, start.size() - 1))) return nullptr;
    made = std::make_unique<data>(list);
    return made.get();
  }

  const FlatKeys& keys_;
  const data tree_;
  const data false_{false};
  std::map<std::string, data, std::less<>> whole_names_;
  std::vector<const data*> items_;  // of the enclosing sections
  mutable std::map<std::string, std::unique_ptr<data>, std::less<>> lists_;
  mutable std::map<std::string, Error> problems_;  // by message
};

// Replaces the position in "Unclosed tag at 1234" by the line number.
Error with_line(std::string message, std::string_view text) {
  std::erase(message, kSection);
  const std::size_t at = message.rfind(" at ");
  if (at == std::string::npos) return errors::TemplateSyntax{.cause = message};
  const auto offset = parse_uint(std::string_view(message).substr(at + 4), "offset");
  if (!offset) return errors::TemplateSyntax{.cause = message};
  const auto line = 1 + std::ranges::count(text.substr(0, *offset), '\n');
  return errors::TemplateSyntaxInLine{.line = line, .cause = message.substr(0, at)};
}

}  // namespace

Result<std::string> render_template(std::string_view text, const FlatKeys& keys,
                                    const std::map<std::string, std::string_view>& contents) {
  const std::string marked = mark_sections(text);
  // The library throws for some invalid templates, such as one that ends in "{{".
  try {
    mustache::mustache parsed(marked);
    if (!parsed.is_valid()) return fail(with_line(parsed.error_message(), marked));
    parsed.set_custom_escape([](const std::string& value) { return value; });
    TRY(data tree, tree_of(keys));
    TemplateContext context(keys, contents, std::move(tree));
    std::string out = parsed.render(context);
    TRYV(context.verdict());
    return out;
  } catch (const std::exception& e) {
    return fail(errors::TemplateTagIncomplete{.cause = e.what()});
  }
}

}  // namespace cc::agent
