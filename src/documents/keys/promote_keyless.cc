#include "documents/keys/promote_keyless.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// Neighbouring values with the same key, such as the servers of an upstream. They are kept together.
struct ValueRun {
  TextValue all;  // from the first to the last
  std::string key;
  bool stays = false;
};
using ValueRuns = std::vector<ValueRun>;

std::string_view spanning(std::string_view first, std::string_view last) {
  return {first.data(), last.data() + last.size()};
}

ValueRuns runs_in(Format format, std::string_view content, const PromotionRules& rules) {
  ValueRuns runs;
  for (TextValue& value : values_in_text(format, content)) {
    std::string key = value.scope + value.name;
    const bool stays = rules.stays(key, value.value) || rules.keep.select(key);
    if (!runs.empty() && stays && runs.back().stays && runs.back().key == key &&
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

  PromotedText merge() {
    pair_runs();
    for (const ValueRun& run : own_)
      if (run.stays) settle(run);
    keep_those_of_target();
    // At the same position, insertions come first.
    std::multimap<std::pair<const char*, bool>, Edit> sorted;
    for (Edit& edit : edits_) {
      const std::pair<const char*, bool> position(edit.old.data(), !edit.old.empty());
      sorted.emplace(position, std::move(edit));
    }
    const char* from = source_.data();
    for (const auto& [position, edit] : sorted) {
      if (edit.old.data() < from) continue;  // within an element that was removed
      out_.content.append(from, edit.old.data()).append(edit.text);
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

  // Values of a key that occurs several times are paired in their order, but only if both texts have equally many.
  void pair_runs() {
    std::map<std::string, std::pair<std::vector<ValueRun*>, std::vector<ValueRun*>>> by_key;
    for (ValueRun& run : own_)
      by_key[run.key].first.push_back(&run);
    for (ValueRun& run : theirs_)
      by_key[run.key].second.push_back(&run);
    for (auto& [key, sides] : by_key) {
      auto& [here, there] = sides;
      if (rules_.keep.select(key)) out_.named.push_back(key);
      if (here.size() > 1 || there.size() > 1) {
        for (std::vector<ValueRun*>* side : {&here, &there}) {
          std::erase_if(*side, [](const ValueRun* run) { return !run->stays; });
          for (std::size_t i = 0; side->size() > 1 && i < side->size(); ++i)
            (*side)[i]->key += fmt::format("[{}]", i);
        }
      }
      for (std::size_t i = 0; here.size() == there.size() && i < here.size(); ++i) {
        here[i]->stays = there[i]->stays = here[i]->stays || there[i]->stays ||
                                           rules_.differs_by_environment(key, here[i]->all.value, there[i]->all.value);
        partner_[here[i]] = there[i];
        partner_[there[i]] = here[i];
      }
      if (here.size() != there.size() && !here.empty()) replaced_.insert(there.begin(), there.end());
    }
  }

  const ValueRun* partner_of(const ValueRun& run) const {
    const auto found = partner_.find(&run);
    return found == partner_.end() ? nullptr : found->second;
  }

  void settle(const ValueRun& run) {
    const ValueRun* const other = partner_of(run);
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
  void keep_those_of_target() {
    std::map<std::string, const ValueRun*> anchors;
    for (const ValueRun& run : own_)
      anchors[run.all.scope] = &run;
    for (const ValueRun& run : theirs_) {
      if (const ValueRun* const own = partner_of(run)) {
        anchors[run.all.scope] = own;
        continue;
      }
      if (!run.stays) continue;
      const auto anchor = anchors.find(run.all.scope);
      if (anchor == anchors.end() || replaced_.contains(&run) || rules_.takes(run.key, run.all.value)) continue;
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
  std::map<const ValueRun*, const ValueRun*> partner_;
  std::set<const ValueRun*> replaced_;  // of the target: the source has another number of values for their key
  std::vector<Edit> edits_;
  PromotedText out_{};
};

}  // namespace

PromotedText promote_keyless(Format format, std::string_view name, std::string_view source,
                             std::optional<std::string_view> target, const PromotionRules& rules) {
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
    return KeylessText(format, source, target.value_or(""), rules).merge();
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
