#include "store/state/index/postings.h"

#include <algorithm>
#include <map>
#include <random>

#include <gtest/gtest.h>

#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class Postings : public testing::Test {
 protected:
  Postings() { create_posting_tables(index, ""); }

  void add(std::uint64_t id, const Terms& terms) {
    if (!builder_.has_room_for(id)) write();
    builder_.add(id, terms);
  }
  void write() { std::exchange(builder_, {}).write(index, "", IndexedTable::audit); }

  std::vector<std::uint64_t> search(const IndexQuery& query, IndexedTable table = IndexedTable::audit) {
    std::vector<std::uint64_t> ids;
    for (std::uint64_t last = 1ull << 50; const auto segment = search_segment(index, table, last, query);) {
      ids.insert(ids.begin(), segment->ids.begin(), segment->ids.end());
      last = segment->first_id - 1;
    }
    return ids;
  }

  TempDirectory directory;
  Database index{directory.path() / "index.db", Database::OpenMode::write};

 private:
  SegmentBuilder builder_;
};

TEST_F(Postings, FindWhatAScanFindsAcrossRowsSegmentsAndGapsInTheIds) {
  std::mt19937_64 random(1);
  constexpr Term kLastTerm = (Term{1} << kTermBits) - 1;
  const auto term = [&] { return random() % 2 == 0 ? random() % 8 : kLastTerm - random() % 200 * 40'000'001; };
  std::map<std::uint64_t, Terms> entries;
  for (std::uint64_t id = 1; entries.size() < 5000; id += random() % 500 == 0 ? 65'000 + random() % 1000 : 1) {
    add(id, entries[id] = {3, term(), term(), term()});
    if (random() % 100 == 0) write();
  }
  write();
  for (int i = 0; i < 50; ++i) {
    const Term low = random() % 8, high = std::max<Term>(term(), 8);
    const IndexQuery query{{{low, low}, {high, high}}, {{term(), kLastTerm}}};
    std::vector<std::uint64_t> expected;
    for (const auto& [id, terms] : entries) {
      const bool has_either = std::ranges::count(terms, low) + std::ranges::count(terms, high) != 0;
      if (has_either && std::ranges::max(terms) >= query[1][0].first) expected.push_back(id);
    }
    EXPECT_EQ(search(query), expected) << i;
    EXPECT_TRUE(search(query, IndexedTable::changes).empty());
  }
}

TEST_F(Postings, MergeSmallSegments) {
  for (std::uint64_t id = 1; id <= 200; ++id) {
    add(id, {7});
    write();
  }
  EXPECT_LE(index.query_uint("SELECT count(*) FROM segments"), 8u);
  EXPECT_EQ(search({TermClause{{7, 7}}}).size(), 200u);
}

}  // namespace
}  // namespace cc::state
