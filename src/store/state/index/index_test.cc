// The index makes queries quicker, and never changes their answers.
#include <fstream>
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "store/state/changes/change_list.h"
#include "store/state/index/search_index_reader.h"
#include "store/state/index/search_index_writer.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class SearchIndex : public StateTest {
 protected:
  void catch_up() {
    for (int steps = 0; steps < 1000; ++steps) {
      const SearchIndexWriter::Progress progress = writer.index_next_batch().value();
      if (progress.pending_entry_count == 0 && !progress.is_rebuilding) return;
    }
    FAIL() << "it does not catch up";
  }

  // The same state, without an index.
  Queries without_index() {
    const Path copy = other_directory_.path() / "state.db";
    std::filesystem::remove(copy);
    EXPECT_TRUE(state->begin_snapshot().value()->write_to(copy));
    return Queries(copy);
  }

  // Of all pages. `scanned` counts the configs that were candidates.
  std::vector<std::string> search(const Queries& in, const ConfigFilter& filter) {
    std::vector<std::string> keys;
    scanned = 0;
    const auto count = [&](const ConfigAddress&) { return ++scanned != 0; };
    for (PageRequest page{.limit = 1000, .cursor = {}};;) {
      const auto found = in.list_configs(filter, page, count).value();
      for (const ConfigSearchResult& config : found.items)
        keys.push_back(config.address_text);
      if (page.cursor = found.next_cursor; page.cursor.empty()) return keys;
    }
  }
  std::vector<std::string> search(std::string text) {
    return search(queries, text_filter(std::move(text), ConfigFilter::SearchTarget::all));
  }
  static ConfigFilter text_filter(std::string text, ConfigFilter::SearchTarget in) {
    return {.environment = {},
            .application = {},
            .cluster = {},
            .name_prefix = {},
            .search_text = std::move(text),
            .search_target = in};
  }

  static IndexQuery word_query(const std::string& word) { return build_config_index_query({{"", ""}}, {&word, 1}); }

  std::size_t candidates(const SearchIndexReader::CandidateFilter& selection) {
    Database index(search_index_path(file), Database::OpenMode::read), database(file, Database::OpenMode::read);
    const SearchIndexReader reader(index, database);
    const std::uint64_t latest = reader.last_indexed_id(selection.table);
    std::size_t count = 0;
    reader.for_each_candidate_range(selection, [&](std::uint64_t first, std::uint64_t last) {
      count += std::min(last, latest) + 1 - std::min(first, latest + 1);
      return true;
    });
    return count;
  }

  void publish_many(int count, int value = 0) {
    for (int i = 0; i < count; ++i)
      apply(commands.publish(fmt::format("prod/app{}/default/a.yaml", i), fmt::format("timeout: {}\n", i + value)));
    commit();
  }

  SearchIndexWriter writer{file, 0};
  std::size_t scanned = 0;

 private:
  TempDirectory other_directory_;
};

TEST_F(SearchIndex, FindsWhatASearchOfAllContentsFinds) {
  const std::vector<std::string> words{
      "Timeout", "url", "x",          "db", "pool-size",
      "99999",   "80",  "数据库连接", "é",  "a-very-long-word_WithManyMoreThanFortyBytes0123"};
  std::mt19937 random(1);
  const auto word = [&] { return words[random() % words.size()] + (random() % 2 == 0 ? "" : words[random() % 3]); };
  std::vector<std::string> texts{"url[0]", "db.x[1]", "x=80", "timeout: 99", "url.", "=", "a b"};
  for (int i = 0; i < 60; ++i) {
    const std::string outer = word(), inner = word(), value = word(), name = word();
    const std::string content = fmt::format("{}:\n  {}: [{}, {}]\n  k: {}\n", outer, inner, word(), word(), value);
    const std::string config = fmt::format("{}/app{}/default/{}.yaml", i % 2 == 0 ? "dev" : "prod", i % 7, name);
    run_ok(commands.publish(config, content));
    if (i % 9 == 0) run_ok(commands.delete_config(config));
    if (i == 30 || i == 50) catch_up();  // the latest ones are not in it
    texts.insert(texts.end(), {outer + "." + inner + "[1]", outer + ".k=" + value.substr(0, 6), name + ".ya",
                               content.substr(random() % content.size(), 1 + random() % 12)});
  }
  const Queries plain = without_index();
  std::size_t found = 0;
  for (const std::string& text : texts) {
    using In = ConfigFilter::SearchTarget;
    for (const In in : {In::names, In::content, In::keys, In::all}) {
      const auto expected = search(plain, text_filter(text, in));
      EXPECT_EQ(search(queries, text_filter(text, in)), expected) << text;
      found += expected.size();
    }
  }
  EXPECT_GT(found, texts.size());
}

TEST_F(SearchIndex, LooksOnlyAtConfigsWithTheWords) {
  publish_many(2100, 10'000);
  catch_up();
  EXPECT_THAT(search("timeout=11999"), ElementsAre("prod/app1999/default/a.yaml"));
  EXPECT_EQ(scanned, 1u);
  EXPECT_THAT(search("nowhere"), IsEmpty());
  EXPECT_EQ(scanned, 0u);
  EXPECT_EQ(search("IMEOU").size(), 2100u);

  ConfigFilter single_filter = text_filter("timeout", ConfigFilter::SearchTarget::all);
  single_filter.visible_scopes = {{"", "app7"}, {"dev", ""}};
  EXPECT_THAT(search(queries, single_filter), ElementsAre("prod/app7/default/a.yaml"));
}

TEST_F(SearchIndex, HasTheNameOfASecretConfigButNotItsContent) {
  run_ok(commands.publish(kTestConfigAddress, "password: swordfish\n"));
  catch_up();
  const SearchIndexReader::CandidateFilter password{.table = IndexedTable::releases, .query = word_query("swordf")};
  EXPECT_EQ(candidates(password), 1u);
  const std::string stored_terms = [&] {
    Database index(search_index_path(file), Database::OpenMode::read);
    RowCursor rows = index.query("SELECT deltas FROM postings JOIN segments ON id = segment WHERE list = 0");
    return rows.next() ? rows.get_string(0) : "";
  }();

  run_ok(commands.publish_uncompressed(kTestConfigAddress, "password: swordfish\n"));
  catch_up();
  EXPECT_EQ(candidates(password), 0u);
  EXPECT_THAT(search("application.yaml"), ElementsAre(kTestConfigAddress));
  EXPECT_THAT(search("swordfish"), ElementsAre(kTestConfigAddress)) << "it is opened";
  for (const char* suffix : {"", "-wal"})
    EXPECT_FALSE(read_file(search_index_path(file).string() + suffix).value().contains(stored_terms)) << suffix;
}

TEST_F(SearchIndex, DropsReplacedReleases) {
  for (int round = 0; round < 20; ++round) {
    publish_many(10, 100 * round);
    catch_up();
    // Their audit records are indexed too, and would soon be the larger part.
    log::Command purge = commands.make_command();
    purge.mutable_purge_history()->set_max_audit_id(audit_records().at(1).id);
    run_ok(purge);
  }
  EXPECT_LT(candidates({.table = IndexedTable::releases, .query = word_query("timeou")}), 150u);
  EXPECT_EQ(search("timeout").size(), 10u);
}

TEST_F(SearchIndex, ConfigWithTooManyTermsIsACandidateOfEachSearch) {
  run_ok(commands.publish(kTestConfigAddress, "needle: " + to_base64url(random_bytes(300'000))));
  catch_up();
  EXPECT_THAT(search("needle"), ElementsAre(kTestConfigAddress));
  EXPECT_THAT(search("nowhere-at-all"), IsEmpty());
  EXPECT_EQ(scanned, 1u);
}

TEST_F(SearchIndex, LeavesNothingOfAnotherFormat) {
  run_ok(commands.publish(kTestConfigAddress, "color: green\n"));
  Database(search_index_path(file), Database::OpenMode::write)
      .execute_script("CREATE TABLE position AS SELECT 3 AS format; CREATE TABLE terms AS SELECT 'swordfish'");
  catch_up();
  EXPECT_EQ(candidates({.table = IndexedTable::releases, .query = word_query("green")}), 1u);
  EXPECT_FALSE(read_file(search_index_path(file)).value().contains("swordfish"));
}

TEST_F(SearchIndex, IsNotUsedForAnotherHistory) {
  const Path before = directory.path() / "before.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write_to(before));
  run_ok(commands.publish(kTestConfigAddress, "color: green\n"));
  catch_up();
  ASSERT_TRUE(state->restore(before));
  run_ok(commands.publish(kTestConfigAddress, "color: yellow\n"));  // with the same id
  EXPECT_THAT(search("yellow"), ElementsAre(kTestConfigAddress));
  catch_up();
  EXPECT_EQ(candidates({.table = IndexedTable::releases, .query = word_query("yellow")}), 1u);
}

TEST_F(SearchIndex, IsBuiltAgainIfItIsCorruptOrLost) {
  run_ok(commands.publish(kTestConfigAddress, "color: green\n"));
  for (const bool is_lost : {false, true}) {
    ASSERT_TRUE(SearchIndexWriter(file).index_next_batch());  // and closed
    if (is_lost) {
      std::filesystem::remove(search_index_path(file));
    } else {
      const std::string garbage(std::filesystem::file_size(search_index_path(file)) - 5000, 'x');
      std::fstream(search_index_path(file), std::ios::in | std::ios::out).seekp(5000) << garbage;
    }
    EXPECT_THAT(search(Queries(file), text_filter("green", ConfigFilter::SearchTarget::all)),
                ElementsAre(kTestConfigAddress));
    SearchIndexWriter next(file);
    EXPECT_TRUE(next.index_next_batch() || next.index_next_batch());
    EXPECT_EQ(candidates({.table = IndexedTable::releases, .query = word_query("green")}), 1u);
  }
}

TEST_F(SearchIndex, SelectsTheAuditRecordsAndChangesThatAScanSelects) {
  for (int i = 0; i < 700; ++i) {
    log::Command command =
        i % 50 == 7
            ? commands.delete_config("dev/none/default/a")
            : commands.publish(fmt::format("{}/app{}/default/a{}.yaml", i % 3 == 0 ? "dev" : "prod", i % 20, i % 2),
                               fmt::format("a: {}\n", i));
    command.set_actor(i % 100 == 5 ? "rare" : "usual");
    apply(command);
    if (i == 650) commit(), catch_up();
  }
  commit();
  const Queries plain = without_index();
  const Timestamp early = from_unix_ms(kTestClockStartMs + 100'000), late = from_unix_ms(kTestClockStartMs + 600'000);
  const auto records = [](const Queries& in, const AuditFilter& filter) {
    std::vector<std::uint64_t> ids;
    for (PageRequest page{.limit = 40, .cursor = {}};;) {
      const auto found = in.list_audit_records(filter, page).value();
      for (const AuditRecord& record : found.items)
        ids.push_back(record.id);
      if (page.cursor = found.next_cursor; page.cursor.empty()) return ids;
    }
  };
  const auto with = [](auto member, auto value, AuditFilter filter = {}) { return filter.*member = value, filter; };
  const AuditFilter rare_filter = with(&AuditFilter::actor, "rare"), since_late = with(&AuditFilter::start_time, late);
  for (const AuditFilter& filter :
       {rare_filter, since_late, with(&AuditFilter::end_time, early), with(&AuditFilter::end_time, late, rare_filter),
        with(&AuditFilter::outcome, "not_found"), with(&AuditFilter::action, "cluster.create"),
        with(&AuditFilter::target, "dev"), with(&AuditFilter::target, "app3"), with(&AuditFilter::target, "prod/app1"),
        with(&AuditFilter::target, "prod/app1/default/a"),
        with(&AuditFilter::config_changes_only, true, rare_filter)}) {
    EXPECT_FALSE(records(plain, filter).empty());
    EXPECT_EQ(records(queries, filter), records(plain, filter));
  }
  EXPECT_LT(candidates({.table = IndexedTable::audit, .query = build_audit_index_query(rare_filter)}), 20u);
  EXPECT_LE(candidates({.table = IndexedTable::audit, .since = late}), kEntriesPerTimeIndexBlock);

  const auto revisions = [](const Queries& in, const ChangeFilter& filter) {
    std::vector<Revision> all;
    for (const auto& change : in.list_changes(filter, {.limit = 1000, .cursor = {}}).value().items)
      all.push_back(change.state_revision);
    return all;
  };
  for (const ChangeFilter& filter : {ChangeFilter{.author = "rare"}, ChangeFilter{.until = early},
                                     ChangeFilter{.scopes = {{"dev", ""}, {"prod", "app1"}}, .since = early}}) {
    EXPECT_FALSE(revisions(plain, filter).empty());
    EXPECT_EQ(revisions(queries, filter), revisions(plain, filter));
  }
}

}  // namespace
}  // namespace cc::state
