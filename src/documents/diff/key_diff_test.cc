#include "documents/diff/key_diff.h"

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/clock.h"
#include "documents/diff/key_matching.h"
#include "documents/diff/line_mapping.h"

namespace cc {
namespace {

using RowTexts = std::vector<std::string>;

RowTexts row_texts(std::string_view before, std::string_view after, ConfigFormat format = ConfigFormat::yaml,
                   std::string_view mask = {}) {
  RowTexts texts;
  const auto rows = diff_keys(format, before, format, after, {}, mask);
  for (const ChangedKey& row : *rows)
    texts.push_back(fmt::format("{}: {} > {}", row.key, row.before.value_or("-"), row.after.value_or("-")));
  return texts;
}

TEST(ChangedKeysTest, ShowAnotherType) {
  EXPECT_EQ(row_texts(R"({"a": "7", "b": "", "c": null, "d": "false", "e": {}})",
                      R"({"a": 7, "b": [], "c": {}, "d": false})", ConfigFormat::json),
            (RowTexts{R"(a: "7" > 7)", R"(b: "" > [])", "c: null > {}", R"(d: "false" > false)", "e: {} > -"}));
  EXPECT_TRUE(diff_keys(ConfigFormat::properties, "a=7", ConfigFormat::yaml, "a: 7")->empty());
}

TEST(ChangedKeysTest, ShowAnotherNotation) {
  EXPECT_EQ(row_texts("{a: 1.10, b: 0644, c: on, d: NO, e: 2030-01-02, f: y, g: .inf}",
                      "{a: 1.1, b: 420, c: yes, d: 'NO', e: '2030-01-02', f: 'y', g: Infinity}"),
            (RowTexts{"a: 1.10 > 1.1", "b: 0644 > 420", "c: on > yes", R"(d: NO > "NO")",
                      R"(e: 2030-01-02 > "2030-01-02")", R"(f: y > "y")", "g: .inf > Infinity"}));
  EXPECT_EQ(row_texts(R"({"a": 0.10000000000000000001})", R"({"a": 0.1})", ConfigFormat::json),
            RowTexts{"a: 0.10000000000000000001 > 0.1"});
  EXPECT_EQ(row_texts("a = 2030-01-02\nb = 07:30:00", "a = '2030-01-02'\nb = '07:30:00'", ConfigFormat::toml),
            (RowTexts{R"(a: 2030-01-02 > "2030-01-02")", R"(b: 07:30:00 > "07:30:00")"}));
  EXPECT_EQ(diff_keys(ConfigFormat::properties, "a=1.10", ConfigFormat::yaml, "a: 1.10")->at(0).after, "1.1");
}

TEST(ChangedKeysTest, ShowAnotherTag) {
  EXPECT_EQ(
      row_texts("{a: !Ref x, b: !And [x], c: !Ref x, d: !A [], e: {f: 1}}",
                "{a: !Sub x, b: !Or [x], c: '!Ref x', d: !B [], e: !A {f: 1}}"),
      (RowTexts{"a: !Ref x > !Sub x", "b: !And > !Or", R"(c: !Ref x > "!Ref x")", "d: !A [] > !B []", "e: - > !A"}));
  EXPECT_EQ(row_texts("--- !A\na: 1", "--- !B\na: 1"), RowTexts{"(tag): !A > !B"});
  EXPECT_EQ(row_texts("a: !!seq [!!str 7]", "a: ['7']"), RowTexts{});
}

TEST(ChangedKeysTest, ShowAnotherPathWithTheSameFlatKey) {
  EXPECT_EQ(row_texts("{a.b: 1, c: [x], d: {1.10: x}}", "{a: {b: 1}, c: {0: x}, d: {1.1: x}}"),
            (RowTexts{R"(a.b: "a.b" > a.b)", "c[0]: c[0] > c.0", "d[1.1]: - > x", "d[1.10]: x > -"}));
  EXPECT_EQ(row_texts("l: [{a.b: 1}]", "l: [x, {a.b: 1}]"), RowTexts{"l[0]: - > x"});
}

TEST(ChangedKeysTest, ShowAllValuesOfARepeatedKey) {
  EXPECT_EQ(row_texts("a=1\na=2", "a=3\na=2", ConfigFormat::properties), RowTexts{"a: 1, then 2 > 3, then 2"});
  EXPECT_EQ(row_texts("u=redis://u:hunter2@h\nu=x", "u=x", ConfigFormat::properties, "***"), RowTexts{"u: *** > x"});
}

TEST(ChangedKeysTest, ShowAnotherOrderOfPatterns) {
  EXPECT_EQ(row_texts("{/a/**: user, /**: all}", "{/**: all, /a/**: user}"), RowTexts{"/a/**: before /** > after /**"});
}

TEST(ChangedKeysTest, ShowBlanksThatAReaderOfXmlGets) {
  for (const char* text : {"<a>\n{}x\n</a>", "<a>{}\nx</a>", "<a><![CDATA[<b>\n{}</b>]]></a>", "<a b='x\n{}y'/>",
                           "<a>x\n{}<b/></a>", "<a xml:space='preserve'>\n{}<b/></a>"}) {
    for (const char* blank : {" ", "\n"})
      EXPECT_NE(
          row_texts(fmt::format(fmt::runtime(text), ""), fmt::format(fmt::runtime(text), blank), ConfigFormat::xml),
          RowTexts{})
          << text;
  }
  EXPECT_EQ(row_texts("<a b='1'\nc='2'>\n<!-- it's\nx -->\n</a>", "<a b='1' \n  c='2'>\n <!-- it's\n x -->\n</a>",
                      ConfigFormat::xml),
            RowTexts{});
}

TEST(ChangedKeysTest, ShowOtherLineEndsOfAText) {
  EXPECT_EQ(row_texts("A=1\n", "A=2\r\n", ConfigFormat::text), (RowTexts{"A: 1 > 2", "line ends: LF > CRLF"}));
  EXPECT_EQ(row_texts("A=1\n", "A=1", ConfigFormat::text), RowTexts{"line ends: LF > LF, none after the last line"});
}

TEST(ChangedKeysTest, IgnoreCommentsAndLayout) {
  EXPECT_EQ(row_texts("a: {b: 1, c: [x]}", "# why\na:\n  c:\n  - 'x'\n  b: 1\n"), RowTexts{});
  EXPECT_EQ(row_texts("<a>\n<b/>\n</a>", "<a>\n\n  <b/>\n</a>\n", ConfigFormat::xml), RowTexts{});
}

TEST(ChangedKeysTest, HaveOneRowForAnItemAtTheTopOfAHundred) {
  for (const char* item :
       {"- {{id: r{0}, path: /{0}}}\n", "- {{path: /{0}, tries: 3}}\n", "- r{0}\n", "- [{0}, a]\n"}) {
    std::string items;
    for (int i = 1; i <= 100; ++i)
      items += fmt::format(fmt::runtime(item), i);
    const std::string more = fmt::format(fmt::runtime(item), 0) + items;
    EXPECT_EQ(row_texts("l:\n" + items, "l:\n" + more).size(), 1u) << item;
    EXPECT_EQ(row_texts("l:\n" + more, "l:\n" + items).size(), 1u) << item;
    EXPECT_EQ(row_texts(items, more, ConfigFormat::text).size(), 1u) << item;
  }
  EXPECT_EQ(row_texts("l: []", "l: [{id: a, to: [b]}]"), RowTexts{"l[0]: - > {id: a, to[0]: b}"});
}

TEST(ChangedKeysTest, PairItemsByIdentityOrSimilarity) {
  EXPECT_EQ(row_texts("l: [{name: a, v: 1}, {name: b, v: 1}]", "l: [{name: c, v: 1}, {name: a, v: 2}]"),
            (RowTexts{"l[0]: - > {name: c, v: 1}", "l[1]: {name: b, v: 1} > -", "l[1].v: 1 > 2"}));
  EXPECT_EQ(row_texts("l: [{a: 1, b: 2, c: 3}]", "l: [{a: 7}, {a: 1, b: 2, c: 4}]"),
            (RowTexts{"l[0]: - > {a: 7}", "l[1].c: 3 > 4"}));
  EXPECT_EQ(row_texts("l: [--a=1, b, c]", "l: [-v, --a=2, x, c]"),
            (RowTexts{"l[0]: - > -v", "l[1]: --a=1 > --a=2", "l[2]: b > x"}));
  EXPECT_EQ(row_texts("pages: {404: a, 500: b}", "pages: {403: a, 500: b}"),
            (RowTexts{"pages[403]: - > a", "pages[404]: a > -"}));
}

TEST(ChangedKeysTest, HaveOneRowForAMove) {
  EXPECT_EQ(diff_keys(ConfigFormat::yaml, "l: [a, b, c]", ConfigFormat::yaml, "l: [c, a, b]")->at(0).item_name, "c");
  EXPECT_EQ(row_texts("l: [a, b, c, d]", "l: [d, a, b, c]"), RowTexts{"l[0]: l[3] > l[0]"});
  EXPECT_EQ(row_texts("a: 1\n---\nb: 1\n---\nc: 1\n", "c: 1\n---\na: 1\n---\nb: 1\n"),
            RowTexts{"(document 1): (document 3) > (document 1)"});
}

TEST(ChangedKeysTest, PairDocumentsByKindAndNameOrByTheirKeys) {
  EXPECT_EQ(row_texts("{kind: A, n: 1}", "{kind: B, n: 1}\n---\n{kind: A, n: 2}"),
            (RowTexts{"(document 1): - > {kind: B, n: 1}", "n (document 2): 1 > 2"}));
  EXPECT_EQ(row_texts("a: 1\n---\nb: 1\n", "x: 1\n---\na: 2\n---\nb: 1\n"),
            (RowTexts{"(document 1): - > {x: 1}", "a (document 2): 1 > 2"}));
}

TEST(ChangedKeysTest, NameTheValuesOfXmlAndText) {
  EXPECT_EQ(
      row_texts("<a>\n<db host='x' pool='1'/>\n</a>", "<a>\n<db host='x' pool='2'/>\n<b/>\n</a>", ConfigFormat::xml),
      (RowTexts{"a.db.@pool: 1 > 2", "line 3: - > <b/>"}));
  EXPECT_EQ(row_texts("A=1\nB=2\n", "# why\nA=1\nB=3\n", ConfigFormat::text),
            (RowTexts{"line 1: - > # why", "B: 2 > 3"}));
}

TEST(ChangedKeysTest, HaveOneRowForAMovedLine) {
  EXPECT_EQ(row_texts("P=1\nA=1\nB=1\n", "A=1\nB=1\nP=1\n", ConfigFormat::text), RowTexts{"P: line 1 > line 3"});
  EXPECT_EQ(row_texts("P=1\nA=1\nB=1\n", "A=1\nB=1\nP=2\n", ConfigFormat::text),
            (RowTexts{"P: line 1 > line 3", "P: 1 > 2"}));
}

TEST(ChangedKeysTest, ShowBlanksAtTheEndsOfALine) {
  EXPECT_EQ(row_texts("<a>\nx\n</a>", "<a>\n x\n</a>", ConfigFormat::xml), (RowTexts{R"(a: - > " x")", "a: x > -"}));
  EXPECT_EQ(row_texts("B=2\n", "B=2 \n", ConfigFormat::text), (RowTexts{R"(B: - > "B=2 ")", "B: B=2 > -"}));
}

TEST(ChangedKeysTest, MaskPasswordsAndNothingElse) {
  EXPECT_EQ(row_texts("l: []", "l: [{name: b, password: a}]", ConfigFormat::yaml, "***"),
            RowTexts{"l[0]: - > {name: b, password: ***}"});
  EXPECT_EQ(row_texts("token: ''", "token: ${TOKEN}", ConfigFormat::yaml, "***"), RowTexts{R"(token: "" > ${TOKEN})"});
  EXPECT_EQ(row_texts("<a>\n</a>", "<a>\n<db pass='a' n='a'/>\n</a>", ConfigFormat::xml, "***"),
            RowTexts{"line 2: - > <db pass='***' n='a'/>"});
  for (const char* text : {"args: [--password, {}]", "env: [{{value: {}, key: DB_PASSWORD}}]", "passwords: [{}==]",
                           "{{kind: Secret, stringData: {{admin: {}}}}}", "u: jdbc:mysql://shop:{}@db/shop",
                           "file: |\n  pool: 1\n  password: {}\n"}) {
    const std::string after = fmt::format(fmt::runtime(text), "hunter2");
    for (const std::string& before : {std::string(), fmt::format(fmt::runtime(text), "hunter1")}) {
      const auto rows = diff_keys(ConfigFormat::yaml, before, ConfigFormat::yaml, after, {}, "***");
      EXPECT_FALSE(rows->empty()) << after;
      for (const ChangedKey& row : *rows)
        EXPECT_FALSE((row.before.value_or("") + row.after.value_or("") + row.item_name).contains("hunter")) << after;
    }
  }
}

TEST(ChangedKeysTest, ReadAMergeKeyWithItsTag) {
  EXPECT_EQ(row_texts("a: {n: 1}\nb: {n: 1}", "a: &a {n: 1}\nb:\n  !!merge <<: *a\n"), RowTexts{});
}

TEST(ChangedKeysTest, EndAtTheDeadline) {
  const SystemClock clock;
  EXPECT_FALSE(diff_keys(ConfigFormat::yaml, "a: 1", ConfigFormat::yaml, "a: 2", Deadline(clock, SteadyTime::min())));
}

TEST(PairingTest, DoesNotIdentifyItemsByIgnoredValues) {
  const auto before = flatten_config(ConfigFormat::yaml, "l: [{path: /a, url: x}, {path: /b, url: y}]");
  const auto after = flatten_config(ConfigFormat::yaml, "l: [{path: /c, url: x}, {path: /a, url: y}]");
  const KeyMatching pairing(*before, *after, [](const FlatKeyValue& entry) { return entry.key.ends_with("url"); });
  EXPECT_EQ(pairing.counterpart_key(KeyMatching::before, 0, "l[0].url"), "l[1].url");
  EXPECT_EQ(pairing.counterpart_key(KeyMatching::before, 0, "l[1].url"), std::nullopt);
}

TEST(SameLinesTest, StayWithTheirKeys) {
  using Lines = std::vector<std::size_t>;
  const auto same = [](ConfigFormat format, std::string_view a, std::string_view b) {
    return map_unchanged_lines(format, a, format, b);
  };
  EXPECT_EQ(same(ConfigFormat::yaml, "a:\n  on: true", "b:\n  on: true\na:\n  on: false"), (Lines{0, 3, 0}));
  EXPECT_EQ(same(ConfigFormat::yaml, "- id: a\n  n: 1", "- id: b\n  n: 1\n- id: a\n  n: 1"), (Lines{0, 3, 4}));
  EXPECT_EQ(same(ConfigFormat::yaml, "a: 1\n---\nb: 1", "b: 1\n---\na: 1"), (Lines{0, 3, 2, 1}));
  EXPECT_EQ(same(ConfigFormat::text, "[a]\non=1\n", "[b]\non=1\n[a]\non=0\n").at(2), 0u);
  EXPECT_EQ(same(ConfigFormat::json, "{\n\"a\": 1\n}", "{\n\"a\": 1,\n\"b\": 1\n}").at(2), 2u);
  EXPECT_EQ(same(ConfigFormat::text, "a=1\na=2\n", "a=0\na=1\na=2\n").at(2), 3u);
}

TEST(SameLinesTest, DoNotMoveToAnEqualLineOfAnotherItemOrText) {
  const std::pair<ConfigFormat, const char*> notations[] = {
      {ConfigFormat::yaml, "- path: {}\n  enabled: {}\n"},
      {ConfigFormat::yaml, "{}: |\n  enabled: {}\n"},
      {ConfigFormat::xml, "<f><path>{}</path>\n<on>{}</on></f>\n"}};
  for (const auto& [format, notation] : notations) {
    const auto item = [&](const char* name, bool on) { return fmt::format(fmt::runtime(notation), name, on); };
    const auto all = [&](const std::string& items) {
      return format == ConfigFormat::xml ? "<r>" + items + "</r>" : items;
    };
    EXPECT_EQ(
        map_unchanged_lines(format, all(item("pay", true)), format, all(item("search", true) + item("pay", false)))
            .at(2),
        0u)
        << notation;
  }
}

// --- The rows are complete: with them alone, the old document becomes the new one. ---

// A value, a list or a map. A value is as a row shows it: 7, "7", null, [], {}.
struct Sample {
  std::string value{};
  std::vector<Sample> items{};
  std::map<std::string, Sample> members{};
  bool operator==(const Sample&) const = default;
};

class SampleMaker {
 public:
  SampleMaker(unsigned seed, ConfigFormat format) : random_(seed), format_(format) {}

  std::size_t below(std::size_t end) { return random_() % end; }

  Sample map(int depth) {
    Sample result;
    for (std::size_t i = below(3) + 1; i > 0; --i)
      result.members[name()] = any(depth - 1);
    return result;
  }

  void change(Sample& sample, bool is_root) {
    auto& items = sample.items;
    const auto position = [&](std::size_t end) { return items.begin() + static_cast<std::ptrdiff_t>(below(end)); };
    if (!is_root && below(12) == 0) sample = any(2);
    for (auto& [name, member] : sample.members)
      change(member, false);
    for (Sample& item : items)
      change(item, is_root);
    if (!sample.members.empty() && below(8) == 0) sample.members[name()] = any(1);
    if (sample.members.size() > 1 && below(8) == 0) sample.members.erase(sample.members.begin());
    if (!items.empty() && below(3) == 0) items.insert(position(items.size() + 1), is_root ? map(2) : any(1));
    if (items.size() > 1 && below(3) == 0) items.erase(position(items.size()));
    if (items.size() > 1 && below(3) == 0) std::iter_swap(position(items.size()), position(items.size()));
  }

 private:
  std::string name() { return std::vector<std::string>{"id", "name", "kind", "a", "b", "c"}[below(6)]; }

  Sample any(int depth) {
    static const std::vector<std::string> kValues{"x",     "xx",   "z",  "7",  "8",   "true",
                                                  "\"7\"", "\"\"", "[]", "{}", "null"};
    const std::size_t values = format_ == ConfigFormat::properties ? 6 : format_ == ConfigFormat::toml ? 10 : 11;
    if (depth <= 0 || below(3) == 0) return {.value = kValues[below(values)]};
    if (below(2) == 0) return map(depth);
    Sample list;
    for (std::size_t i = below(5) + 1; i > 0; --i)
      list.items.push_back(any(depth - 1));
    return list;
  }

  std::mt19937 random_;
  ConfigFormat format_;
};

// `key`: the flat key of the sample.
std::string sample_text(const Sample& sample, ConfigFormat format, const std::string& key = "") {
  const bool is_flat = format == ConfigFormat::properties;
  if (is_flat && !sample.value.empty()) return key + "=" + sample.value + "\n";
  if (!sample.value.empty())
    return sample.value.front() == 'x' || sample.value == "z" ? '"' + sample.value + '"' : sample.value;
  std::vector<std::string> parts;
  for (const Sample& item : sample.items)
    parts.push_back(sample_text(item, format, fmt::format("{}[{}]", key, parts.size())));
  for (const auto& [name, member] : sample.members) {
    const std::string head = is_flat ? "" : '"' + name + (format == ConfigFormat::toml ? "\" = " : "\": ");
    parts.push_back(head + sample_text(member, format, key.empty() ? name : key + "." + name));
  }
  if (is_flat || (format == ConfigFormat::toml && key.empty()))
    return fmt::format("{}", fmt::join(parts, is_flat ? "" : "\n"));
  return fmt::format(fmt::runtime(sample.items.empty() ? "{{{}}}" : "[{}]"), fmt::join(parts, ", "));
}

std::string sample_content(const Sample& documents, ConfigFormat format) {
  std::vector<std::string> texts;
  for (const Sample& entry : documents.items)
    texts.push_back(sample_text(entry, format));
  return fmt::format("{}", fmt::join(texts, format == ConfigFormat::yaml ? "\n---\n" : "#---\n"));
}

// The key of a row as a path below the list of documents: "a (document 2)" is "[1].a".
std::string row_path(const std::string& key) {
  const std::size_t at = key.find("(document ");
  if (at == std::string::npos) return "[0]." + key;
  return fmt::format("[{}]{}", std::stoul(key.substr(at + 10)) - 1, at == 0 ? "" : "." + key.substr(0, at - 1));
}

Sample& sample_at(Sample& sample, const std::string& path) {
  if (path.empty()) return sample;
  const std::size_t end = std::min(path.find_first_of(".[", 1), path.size());
  sample.value.clear();
  if (path[0] == '.') return sample_at(sample.members[path.substr(1, end - 1)], path.substr(end));
  const std::size_t index = std::stoul(path.substr(1));
  if (sample.items.size() <= index) sample.items.resize(index + 1);
  return sample_at(sample.items[index], path.substr(end));
}

Sample parse_displayed_sample(const std::string& text) {
  if (!text.starts_with('{') || text == "{}") return {.value = text};
  Sample sample;
  for (std::size_t at = 1; at < text.size();) {
    const std::size_t colon = text.find(": ", at), end = std::min(text.find(", ", colon), text.size() - 1);
    sample_at(sample, (text[at] == '[' ? "" : ".") + text.substr(at, colon - at)).value =
        text.substr(colon + 2, end - colon - 2);
    at = end + 2;
  }
  return sample;
}

// Uses only what a person sees of the rows, and uses each of them once.
class RowApplier {
 public:
  explicit RowApplier(const std::vector<ChangedKey>& rows) {
    for (const ChangedKey& row : rows)
      (row.after ? new_ : removed_).emplace(std::pair(row_path(row.key), row.kind), &row);
  }

  bool has_used_all() const { return new_.empty() && removed_.empty(); }

  // `from` and `to`: the paths of the sample in the old and in the new document.
  Sample apply(const Sample& old, const std::string& from, const std::string& to) {
    Sample result;
    if (!old.value.empty() && take(removed_, from, Kind::value_changed) == nullptr) result.value = old.value;
    if (const ChangedKey* const row = take(new_, to, Kind::value_changed)) {
      EXPECT_EQ(row->before.value_or(""), result.value);
      EXPECT_NE(row->before, row->after);
      result.value = *row->after;
    }
    std::map<std::string, Sample> members = old.members;
    for (const auto& [position, row] : new_) {
      const std::string& path = position.first;
      if (path.starts_with(to + "."))
        members[path.substr(to.size() + 1, path.find_first_of(".[", to.size() + 1) - to.size() - 1)];
    }
    for (const auto& [name, member] : members)
      if (Sample entry = apply(member, from + "." + name, to + "." + name); entry != Sample())
        result.members[name] = std::move(entry);
    result.items = apply_to_list(old.items, from, to);
    if ((result.value == "[]" && !result.items.empty()) || (result.value == "{}" && !result.members.empty()))
      result.value.clear();
    return result;
  }

 private:
  using Kind = ChangedKey::Kind;
  using Rows = std::map<std::pair<std::string, Kind>, const ChangedKey*>;

  static const ChangedKey* take(Rows& rows, const std::string& path, Kind kind) {
    const auto node = rows.extract({path, kind});
    return node ? node.mapped() : nullptr;
  }

  std::vector<Sample> apply_to_list(const std::vector<Sample>& old, const std::string& from, const std::string& to) {
    const auto at = [](const std::string& list, std::size_t i) { return fmt::format("{}[{}]", list, i); };
    std::map<std::size_t, std::size_t> moved;  // the old index for the new one
    for (std::size_t j = 0; j < 10; ++j) {
      if (const ChangedKey* const row = take(new_, at(to, j), Kind::moved))
        moved[j] = std::stoul(row_path(*row->before).substr(from.size() + 1));
    }
    std::vector<std::size_t> staying;
    for (std::size_t i = old.size(); i-- > 0;) {
      if (const ChangedKey* const row = take(removed_, at(from, i), Kind::item_added_or_removed)) {
        EXPECT_TRUE(parse_displayed_sample(*row->before) == old[i]) << *row->before;
      } else if (std::ranges::none_of(moved, [&](const auto& entry) { return entry.second == i; })) {
        staying.push_back(i);
      }
    }
    std::vector<Sample> result;
    for (std::size_t j = 0;; ++j) {
      if (const ChangedKey* const row = take(new_, at(to, j), Kind::item_added_or_removed)) {
        result.push_back(parse_displayed_sample(*row->after));
        continue;
      }
      if (moved.contains(j)) staying.push_back(moved[j]);
      if (staying.empty()) return result;
      result.push_back(apply(old.at(staying.back()), at(from, staying.back()), at(to, j)));
      staying.pop_back();
    }
  }

  Rows new_, removed_;
};

void check_key_rows(unsigned seed, ConfigFormat format) {
  SampleMaker maker(seed, format);
  const bool has_documents = format == ConfigFormat::yaml || format == ConfigFormat::properties;
  Sample before;
  for (std::size_t i = has_documents ? maker.below(3) + 1 : 1; i > 0; --i)
    before.items.push_back(maker.map(3));
  Sample after = before;
  has_documents ? maker.change(after, true) : [&] {
    for (auto& [name, member] : after.items[0].members)
      maker.change(member, false);
  }();
  const std::string old_text = sample_content(before, format), new_text = sample_content(after, format);
  const auto rows = diff_keys(format, old_text, format, new_text);
  RowApplier applier(*rows);
  EXPECT_TRUE(applier.apply(before, "", "") == after && applier.has_used_all())
      << fmt::format("{}\n\n{}\n\n{}", old_text, new_text, fmt::join(row_texts(old_text, new_text, format), "\n"));
}

void check_line_rows(unsigned seed, ConfigFormat format) {
  SampleMaker maker(seed, format);
  const bool is_xml = format == ConfigFormat::xml;
  const auto any_line = [&] {
    const std::vector<const char*> xml{"<{0}>{1}</{0}>", "<e {0}='{1}'/>", "<{0}/>", "<!-- {0} -->"};
    const std::vector<const char*> text{"{0}={1}", "{0} {1};", "[{0}]", "# {0}"};
    return fmt::format(fmt::runtime((is_xml ? xml : text)[maker.below(4)]), "abc"[maker.below(3)], maker.below(3));
  };
  std::vector<std::string> before{"<r>"}, after{"<r>"};
  for (std::size_t i = maker.below(20); i > 0; --i) {
    const std::string line = any_line();
    if (maker.below(5) != 0) before.push_back(line);
    if (maker.below(5) != 0) after.push_back(maker.below(4) == 0 ? any_line() : line);
  }
  before.emplace_back("</r>");
  after.emplace_back("</r>");
  const auto rows =
      diff_keys(format, fmt::format("{}", fmt::join(before, "\n")), format, fmt::format("{}", fmt::join(after, "\n")));
  const auto row_line = [&](const ChangedKey& row) {
    return before.begin() + static_cast<std::ptrdiff_t>(row.line) - 1;
  };
  const std::vector<std::string> old = before;
  const auto old_index = [](const ChangedKey& row) {
    return (row.after ? std::stoul(row.before->substr(row.before->find(' '))) : row.line) - 1;
  };
  for (const ChangedKey& row : *rows)
    if (!row.after || row.kind == ChangedKey::Kind::moved) before[old_index(row)].clear();
  std::erase(before, "");
  for (const ChangedKey& row : *rows) {
    if (!row.before) before.insert(row_line(row), *row.after);
    if (row.kind == ChangedKey::Kind::moved) before.insert(row_line(row), old[old_index(row)]);
    if (row.kind == ChangedKey::Kind::value_changed)
      row_line(row)->replace(row_line(row)->find(*row.before), row.before->size(), *row.after);
  }
  EXPECT_EQ(before, after) << seed;
}

TEST(ChangedKeysTest, TurnTheOldDocumentIntoTheNewOneInTenThousandCases) {
  const ConfigFormat formats[] = {ConfigFormat::yaml,       ConfigFormat::json, ConfigFormat::toml,
                                  ConfigFormat::properties, ConfigFormat::xml,  ConfigFormat::text};
  for (unsigned seed = 0; seed < 10'000 && !HasFailure(); ++seed) {
    const ConfigFormat format = formats[seed % 6];
    can_flatten(format) ? check_key_rows(seed, format) : check_line_rows(seed, format);
  }
}

}  // namespace
}  // namespace cc
