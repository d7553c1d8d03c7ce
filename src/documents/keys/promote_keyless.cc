#include "documents/keys/promote_keyless.h"

#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "documents/keys/flat_keys.h"
#include "documents/keys/pairing.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// Neighbouring values with the same key, such as the servers of an upstream. They are kept together.
struct ValueRun {
  TextValue all;  // from the first to the last
  std::string key;
  bool stays = false;
  bool identifies = false;            // whether it helps to pair its element
  const ValueRun* partner = nullptr;  // in the other text
};
using ValueRuns = std::vector<ValueRun>;

std::string_view spanning(std::string_view first, std::string_view last) {
  return {first.begin(), last.end()};
}

ValueRuns runs_in(Format format, std::string_view content, const PromotionRules& rules) {
  ValueRuns runs;
  for (TextValue& value : values_in_text(format, content)) {
    std::string key = value.scope + value.name;
    const bool stays = rules.stays(key, value.value) || rules.keep.select(key);
    if (!runs.empty() && stays && runs.back().stays && runs.back().key == key &&
        runs.back().all.parent == value.parent &&
        runs.back().all.entry.data() + runs.back().all.entry.size() == value.entry.data()) {
      TextValue& all = runs.back().all;
      all.written = spanning(all.written, value.written);
      all.value = spanning(all.value, value.value);
      all.entry = spanning(all.entry, value.entry);
    } else {
      runs.push_back({.all = std::move(value), .key = std::move(key), .stays = stays});
    }
  }
  return runs;
}

// The source's text with the target's environment-specific values.
class KeylessText {
 public:
  KeylessText(Format format, std::string_view source, std::string_view target, const PromotionRules& rules)
      : format_(format),
        rules_(rules),
        source_(source),
        own_(runs_in(format, source, rules)),
        theirs_(runs_in(format, target, rules)) {}

  PromotedText merge(const Deadline& until) {
    const std::array<FlatDocuments, 2> flat = as_flat_keys();
    const auto is_ignored = [&](const FlatKey& one) { return !run_of_.at(&one)->identifies; };
    const Pairing pairing(flat[Pairing::before], flat[Pairing::after], is_ignored, until);
    for (const FlatKey& one : flat[Pairing::after].front().keys)
      if (const FlatKey* const other = pairing.other_value(Pairing::after, 0, one.key))
        link(*run_of_.at(&one), *run_of_.at(other));
    for (ValueRun& run : own_)
      if (!run.stays) use_names_of_target(run);
    number_repeated_keys();
    for (const ValueRun& run : own_)
      if (run.stays) settle(run);
    keep_those_of_target(pairing);
    // At the same position, insertions come first.
    std::multimap<std::pair<const char*, bool>, Edit> sorted;
    for (Edit& edit : edits_) {
      const std::pair<const char*, bool> position(edit.old.data(), !edit.old.empty());
      sorted.emplace(position, std::move(edit));
    }
    const char* from = source_.data();
    for (const auto& [position, edit] : sorted) {
      if (edit.old.data() < from) continue;  // within an element that was removed
      out_.content.append(from, edit.old.begin()).append(edit.text);
      from = edit.old.data() + edit.old.size();
    }
    out_.content.append(from, source_.data() + source_.size());
    return std::move(out_);
  }

 private:
  struct Edit {
    std::string_view old;
    std::string text;
  };

  // Of the target and of the source. Elements and blocks are list items, and so are values whose name is repeated.
  std::array<FlatDocuments, 2> as_flat_keys() {
    const std::array<ValueRuns*, 2> sides{&theirs_, &own_};
    std::map<std::string_view, std::array<std::multiset<std::string_view>, 2>> values;  // by key and side
    for (const Pairing::Side side : {Pairing::before, Pairing::after}) {
      std::set<std::string> seen;
      for (const ValueRun& run : *sides[side]) {
        if (!seen.insert(run.all.parent + run.all.name).second) repeated_.insert(run.key);
        values[run.key][side].insert(run.all.value);
      }
    }
    std::array<FlatDocuments, 2> flat{FlatDocuments(1), FlatDocuments(1)};
    for (const Pairing::Side side : {Pairing::before, Pairing::after}) {
      std::map<std::string, std::size_t> counts;
      FlatKeys& keys = flat[side].front().keys;
      keys.reserve(sides[side]->size());  // run_of_ points into it
      for (ValueRun& run : *sides[side]) {
        std::string key = run.all.parent + run.all.name;
        if (repeated_.contains(run.key)) key += fmt::format("[{}]", counts[key]++);
        // A key that each text has once identifies its element by itself. Another does if its values differ.
        const auto& [there, here] = values.at(run.key);
        const bool is_name = is_name_of_item(key), is_unique = !is_name && there.size() == 1 && here.size() == 1;
        const auto varies = [](const auto& all) { return !all.empty() && *all.begin() != *all.rbegin(); };
        run.identifies = is_unique || ((is_name || varies(there) || varies(here)) && !run.stays &&
                                       !rules_.names_an_environment(key, run.all.value));
        keys.push_back({std::move(key), std::string(is_unique ? "" : run.all.value)});
        run_of_[&keys.back()] = &run;
        if (rules_.keep.select(run.key)) out_.named.push_back(run.key);
      }
    }
    return flat;
  }

  // Of several lines with one name, an address is never the counterpart of an ordinary value.
  void link(ValueRun& own, ValueRun& other) {
    if (own.stays != other.stays && repeated_.contains(own.key)) return;
    own.stays = other.stays =
        own.stays || other.stays || rules_.differs_by_environment(own.key, own.all.value, other.all.value);
    own.partner = &other;
    other.partner = &own;
  }

  // For a value that is promoted. If the target does not show its names, the user has to decide.
  void use_names_of_target(ValueRun& run) {
    const std::string_view in_target = run.partner == nullptr ? std::string_view() : run.partner->all.value;
    auto value = rules_.value_for_target(run.key, run.all.value, in_target);
    if (value == run.all.value) return;
    if (!value || rules_.values.contains(run.key)) {
      run.stays = true;
      run.partner = nullptr;
      return;
    }
    if (value == in_target) out_.kept.push_back(run.key);
    edits_.push_back({run.all.value, *std::move(value)});
  }

  // So that the user can name each. If the target has more addresses of a key, and nothing else in their elements says
  // which is which, the user has to decide about all.
  void number_repeated_keys() {
    std::set<std::string_view> described;
    for (const ValueRun& run : theirs_)
      if (!run.stays && !repeated_.contains(run.key)) described.insert(run.all.parent);
    std::set<std::string> unclear;
    for (const ValueRun& run : theirs_)
      if (run.stays && run.partner == nullptr && !described.contains(run.all.parent)) unclear.insert(run.key);
    std::map<std::string, std::vector<ValueRun*>> by_key;
    for (ValueRun& run : own_)
      if (run.stays) by_key[run.key].push_back(&run);
    for (const auto& [key, runs] : by_key) {
      for (std::size_t i = 0; i < runs.size(); ++i) {
        if (runs.size() > 1) runs[i]->key += fmt::format("[{}]", i);
        if (unclear.contains(key)) runs[i]->partner = nullptr;
      }
      if (unclear.contains(key)) replaced_.insert(key);
    }
  }

  void settle(const ValueRun& run) {
    const ValueRun* const other = run.partner;
    const std::string value(run.all.value);
    std::optional<std::string> before;
    if (other != nullptr) before = other->all.value;
    if (const auto given = rules_.values.find(run.key); given != rules_.values.end()) {
      out_.given.insert(run.key);
      if (!given->second) return edits_.push_back({run.all.entry, ""});
      std::string text = *given->second;
      for (const std::string& old : {value, before.value_or("")})
        if (rules_.write_value && text == *given->second) text = rules_.write_value(old, text);
      edits_.push_back({run.all.written, written_value(format_, run.all, text)});
    } else if (rules_.takes(run.key, value)) {
      return;
    } else if (other != nullptr) {
      edits_.push_back({run.all.written, std::string(other->all.written)});
      out_.kept.push_back(run.key);
    } else if (rules_.keep.select(run.key)) {
      edits_.push_back({run.all.entry, ""});
      out_.kept.push_back(run.key);
    } else if (!is_placeholder_value(value)) {
      out_.add_missing(run.key, value);
    }
  }

  // What only the target has is inserted after the entry that precedes it there, or else after the last of its scope.
  void keep_those_of_target(const Pairing& pairing) {
    std::map<std::string, const ValueRun*> anchors;
    for (const ValueRun& run : own_)
      anchors[run.all.parent] = &run;
    for (const ValueRun& run : theirs_) {
      if (run.partner != nullptr) anchors[run.partner->all.parent] = run.partner;
      if (run.partner != nullptr || !run.stays) continue;
      const auto parent = pairing.other_key(Pairing::before, 0, run.all.parent);
      const auto anchor = parent ? anchors.find(*parent) : anchors.end();
      if (anchor == anchors.end() || replaced_.contains(run.key) || rules_.takes(run.key, run.all.value)) continue;
      const std::string_view before = anchor->second->all.entry, entry = run.all.entry;
      const bool lacks_line_end = format_ != Format::xml && !entry.starts_with('\n') && !entry.starts_with('\r');
      edits_.push_back({before.substr(before.size()), (lacks_line_end ? "\n" : "") + std::string(entry)});
      out_.kept.push_back(run.key);
    }
  }

  Format format_;
  const PromotionRules& rules_;
  std::string_view source_;
  ValueRuns own_, theirs_;
  std::map<const FlatKey*, ValueRun*> run_of_;
  std::set<std::string> repeated_;  // keys that occur several times in one element or block
  std::set<std::string> replaced_;  // keys whose values in the target give way to those that the user sets
  std::vector<Edit> edits_;
  PromotedText out_{};
};

}  // namespace

PromotedText promote_keyless(Format format, std::string_view name, std::string_view source,
                             std::optional<std::string_view> target, const PromotionRules& rules,
                             const Deadline& until) {
  const std::string key(name);
  PromotedText whole{.content = std::string(source)};
  if (rules.keep.matches(name)) whole.named.push_back(key);
  if (const auto value = rules.values.find(name); value != rules.values.end()) {
    whole.given.insert(key);
    whole.is_left_out = !value->second;
    whole.content = value->second.value_or("");
    return whole;
  }
  const bool is_credential =
      rules.is_secret || is_credential_file(name, source) || (target && is_credential_file(name, *target));
  if (whole.named.empty() && !rules.specific.decide(name).value_or(is_credential))
    return KeylessText(format, source, target.value_or(""), rules).merge(until);
  if (rules.takes(name, source)) return whole;
  if (target) {
    whole.content = *target;
    whole.kept.push_back(key);
  } else if (whole.named.empty()) {
    whole.add_missing(key, std::string(kWholeText));
  } else {
    whole.is_left_out = true;
  }
  return whole;
}

}  // namespace cc
