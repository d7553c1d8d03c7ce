// Sends sequences of mostly valid requests to a new CheckedNode, which says what must hold. sequences.yaml describes
// the requests: add new ones there.
//
// The first line of an input, such as "scenario_reviews 20", names the rule from which all its steps come, and the
// percentage of them that get noise. Each following record of 32 bytes makes the choices of one step, so a mutation of
// a record leaves the other steps as they are.
//
// With FUZZ_SCRIPT=FILE, it prints each response, and writes the steps to FILE as a seed for fuzz_api. Unlike the
// input, that script keeps its meaning when the rules change.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <yaml-cpp/yaml.h>

#include "base/test_source_path.h"
#include "base/text/text.h"
#include "checked_node.h"
#include "require.h"

namespace {

using namespace cc;
using fuzz::require;
namespace json = boost::json;

constexpr std::size_t kRecordBytes = 32, kMaxSteps = 200;

struct Rule {
  std::vector<std::string> alternatives{};  // each as often as its weight says
  std::string lookup{};                     // in place of alternatives: a request
};
using Grammar = std::map<std::string, Rule, std::less<>>;

Grammar load_grammar() {
  Grammar grammar;
  for (const auto& entry : YAML::LoadFile(source_path("tests/fuzz/sequences.yaml").string())) {
    Rule& rule = grammar[entry.first.as<std::string>()];
    if (entry.second.IsScalar()) rule.lookup = entry.second.as<std::string>();
    for (const YAML::Node& alternative : entry.second) {
      const auto text = alternative.as<std::string>();
      const std::size_t star = text.find(" * ");
      const auto weight = parse_uint(text.substr(0, star), "weight");
      const bool has_weight = star != std::string::npos && weight;
      rule.alternatives.insert(rule.alternatives.end(), has_weight ? *weight : 1,
                               has_weight ? text.substr(star + 3) : text);
    }
  }
  return grammar;
}

std::string repeat(std::string_view text, std::size_t count) {
  std::string out;
  while (count-- > 0)
    out += text;
  return out;
}

// What a parser may overlook. Each is meant for some of paths, queries, headers, forms and JSON, and tried in all.
const std::vector<std::string> kNoise{
    // not UTF-8
    "\xFF", "%FF", "%\xFF", "%25%FF", "\xE4\xB8", "\\ud800",
    // separators and control characters
    "%00", "\\u0000", "%0A", "\\n", ",", "/", "/../", "*", "%", " ", "\\\"", "'",
    // too long, or cut inside a character
    repeat("x", 300), repeat("x", 5000), repeat("x", 70'000), repeat("中", 100), repeat("%E4%B8%AD", 100),
    // numbers at the limits of their types
    "0", "-1", "4294967296", "9223372036854775807", "9223372036854775808", "18446744073709551615", "1e99"};

// Expands a rule to one step. See sequences.yaml for the notation.
class StepGenerator {
 public:
  StepGenerator(const Grammar& grammar, fuzz::CheckedNode& node, std::string_view record)
      : grammar_(grammar), node_(node), record_(record) {}

  // Returns nullopt if the step needs an object that does not exist now.
  std::optional<std::string> generate(std::string_view rule, std::uint64_t noise_percent) {
    const bool has_noise = choose(100) < noise_percent, replaces = choose(3) == 2;
    const std::string& noise = kNoise[choose(kNoise.size())];
    const std::size_t target = choose(256);
    expand_rule(rule);
    if (is_impossible_) return std::nullopt;
    if (has_noise && !values_.empty()) {
      const auto [begin, end] = values_[target % values_.size()];
      out_.replace(replaces ? begin : end, replaces ? end - begin : 0, noise);
    }
    return std::move(out_);
  }

 private:
  // A step with more choices than the record has bytes uses each byte again, mixed with another one.
  std::size_t choose(std::size_t count) {
    const auto byte = [&](std::size_t i) -> std::size_t {
      return static_cast<unsigned char>(record_[i % kRecordBytes]);
    };
    const std::size_t i = choice_count_++, round = i / kRecordBytes;
    return (round == 0 ? byte(i) : byte(i) ^ byte(i + round)) % count;
  }

  void expand(std::string_view text) {
    while (!text.empty() && !is_impossible_) {
      std::size_t length = 1;
      if (text.front() == '<') {
        length = expand_choice(text);
      } else if (text.size() > 1 && text[0] == '$' && text[1] >= 'a' && text[1] <= 'z') {
        length = std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_.", 1), text.size());
        expand_rule(text.substr(1, length - 1));
      } else {
        out_ += text.front();
      }
      text.remove_prefix(length);
    }
  }

  // Expands the "<a|b>" at the start of `text`, and returns its length.
  std::size_t expand_choice(std::string_view text) {
    std::vector<std::string_view> options;
    for (std::size_t i = 1, begin = 1, depth = 1; i < text.size(); ++i) {
      if (text[i] == '<') ++depth;
      if (text[i] == '>') --depth;
      if (depth == 0 || (depth == 1 && text[i] == '|')) {
        options.push_back(text.substr(begin, i - begin));
        begin = i + 1;
      }
      if (depth != 0) continue;
      expand(options[choose(options.size())]);
      return i + 1;
    }
    require(false, "a choice is closed: " + std::string(text));
    return text.size();
  }

  void expand_rule(std::string_view reference) {
    const std::vector<std::string_view> path = split(reference, '.');
    const auto rule = grammar_.find(path.front());
    require(rule != grammar_.end(), "there is a rule " + std::string(reference));
    const std::size_t begin = out_.size(), value_count = values_.size();
    if (rule->second.lookup.empty()) {
      expand(rule->second.alternatives[choose(rule->second.alternatives.size())]);
    } else {
      expand_field(look_up(rule->second), path);
    }
    if (values_.size() == value_count) values_.emplace_back(begin, out_.size());
  }

  // Returns null if `list` is no array, or an empty one.
  const json::value* choose_element(const json::value* list) {
    if (list == nullptr || !list->is_array() || list->get_array().empty()) return nullptr;
    return &list->get_array()[choose(list->get_array().size())];
  }

  static const json::value* find_member(const json::value* value, std::string_view name) {
    return value != nullptr && value->is_object() ? value->get_object().if_contains(name) : nullptr;
  }

  const json::value& look_up(const Rule& rule) {
    const auto [item, is_new] = items_.try_emplace(&rule);
    if (is_new) {
      boost::system::error_code no_json;
      const json::value page = json::parse(node_.run(rule.lookup).body, no_json);
      const json::value* const list = find_member(&page, "items");
      if (const json::value* const chosen = list != nullptr ? choose_element(list) : &page) item->second = *chosen;
    }
    return item->second;
  }

  void expand_field(const json::value& item, const std::vector<std::string_view>& path) {
    const json::value* value = &item;
    for (std::size_t i = 1; i < path.size(); ++i) {
      value = find_member(value, path[i]);
      if (value != nullptr && value->is_array()) value = choose_element(value);
    }
    if (value == nullptr || value->is_null()) {
      is_impossible_ = true;
    } else {
      out_ += value->is_string() ? std::string(value->get_string()) : json::serialize(*value);
    }
  }

  const Grammar& grammar_;
  fuzz::CheckedNode& node_;
  const std::string_view record_;
  std::size_t choice_count_ = 0;
  std::map<const Rule*, json::value> items_;                 // what the lookups of this step have chosen
  std::vector<std::pair<std::size_t, std::size_t>> values_;  // the ranges of `out_` from rules that use no other rule
  std::string out_;
  bool is_impossible_ = false;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Grammar grammar = load_grammar();
  std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view first_line = input.substr(0, input.find('\n'));
  input.remove_prefix(std::min(first_line.size() + 1, input.size()));
  std::string_view scenario = first_line.substr(0, first_line.find(' '));
  const std::uint64_t noise_percent = parse_uint(trim(first_line.substr(scenario.size())), "noise").value_or(20);
  if (!scenario.starts_with("scenario_") || !grammar.contains(scenario)) scenario = "scenario_all";

  std::ofstream script;
  if (const char* const file = std::getenv("FUZZ_SCRIPT")) script.open(file, std::ios::binary);
  script << "reset";
  fuzz::CheckedNode node;
  const auto run = [&](const std::string& step) {
    script << fuzz::kStepSeparator << step << std::flush;
    const auto response = node.run(step);
    if (script.is_open()) {
      std::printf("%u %s => %s\n", response.status, escape_unprintable(step, 300).c_str(),
                  escape_unprintable(response.body, 300).c_str());
      std::fflush(stdout);
    }
    return response;
  };
  for (const std::string& step : grammar.at("setup").alternatives) {
    const auto response = run(step);
    require(response.status / 100 == 2, "the setup succeeds: " + step + ": " + response.body);
  }
  for (std::size_t i = 0; i < std::min(input.size() / kRecordBytes, kMaxSteps); ++i) {
    StepGenerator generator(grammar, node, input.substr(i * kRecordBytes, kRecordBytes));
    if (const auto step = generator.generate(scenario, noise_percent)) run(*step);
  }
  return 0;
}
