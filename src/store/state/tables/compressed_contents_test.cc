#include "store/state/tables/compressed_contents.h"

#include <map>
#include <random>

#include <fmt/format.h>

#include "base/compression.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

// Lines that hardly compress; the same for the same seed.
std::string make_settings(std::size_t lines, std::uint64_t seed = 1) {
  std::mt19937_64 random(seed);
  std::string text;
  for (std::size_t i = 0; i < lines; ++i)
    text += fmt::format("setting{}={:x}\n", i, random());
  return text;
}

class StoredHistory : public StateTest {
 protected:
  explicit StoredHistory(StateOptions options = {}) : StateTest(options) {}

  static std::string make_content(ReleaseNumber release_number) {
    return make_settings(200) + fmt::format("release={}\n", release_number);
  }
  void publish_versions(ReleaseNumber count) {
    for (ReleaseNumber release_number = 1; release_number <= count; ++release_number)
      apply(commands.publish(kTestConfigAddress, make_content(release_number), "text"));
    commit();
  }
  void purge(std::uint64_t id) {
    log::Command command = commands.make_command();
    command.mutable_purge_history()->add_releases(id);
    run_ok(command);
  }
  template <std::size_t N>
  std::uint64_t number(const char (&sql)[N]) const {
    return Database(file, Database::OpenMode::read).query_uint(sql);
  }
  void edit(const std::string& sql) { Database(file, Database::OpenMode::write).execute_script(sql); }
  std::string read(ReleaseNumber release_number) const {
    const auto found = queries.get_release(make_address(kTestConfigAddress), release_number);
    return found ? (*found)->content.unchecked_bytes() : std::string(to_string(found.error().code));
  }
  const std::string corrupt{to_string(Code::corruption)};
};

TEST_F(StoredHistory, CostsWhatChangedAndHasAWholeContentWithinReach) {
  publish_versions(3 * (kMaxDeltaChainLength + 1));
  EXPECT_EQ(number("SELECT count(*) FROM compressed_content WHERE base = 0"), 3u);
  EXPECT_LT(number("SELECT max(length(frame)) FROM compressed_content WHERE base <> 0"), 60u);
  EXPECT_EQ(number("SELECT sum(length(content)) FROM release"), 0u);
  for (ReleaseNumber release_number = 1; release_number <= 3 * (kMaxDeltaChainLength + 1); ++release_number)
    ASSERT_EQ(read(release_number), make_content(release_number));
}

TEST_F(StoredHistory, KeepsAContentWholeThatHasNothingInCommonWithTheNext) {
  run_ok(commands.publish(kTestConfigAddress, make_settings(200, 1), "text"));
  run_ok(commands.publish(kTestConfigAddress, make_settings(200, 2), "text"));
  EXPECT_EQ(number("SELECT max(base) FROM compressed_content"), 0u);
}

TEST_F(StoredHistory, FindsACorruptDifference) {
  publish_versions(3);
  // A valid frame with another content. In the middle, which the older version copies.
  std::string other = make_content(2);
  other[other.size() / 2] = '#';
  edit(fmt::format("UPDATE compressed_content SET frame = x'{}' WHERE id = 2",
                   to_hex(zstd_compress(other, make_content(3)))));
  EXPECT_EQ(read(3), make_content(3));
  EXPECT_EQ(read(2), corrupt);
  EXPECT_EQ(read(1), corrupt);
  state.reset();
  EXPECT_EQ(verify_state(file).error().code, Code::corruption);
}

TEST_F(StoredHistory, FindsAChainThatIsBrokenOrHasNoEnd) {
  publish_versions(3);
  const std::string intact = checksum();
  for (const char* damage : {"UPDATE compressed_content SET base = 1 WHERE id = 2",
                             "UPDATE compressed_content SET base = 3, frame = substr(frame, 1, 12) WHERE id = 2",
                             "DELETE FROM compressed_content WHERE id = 2"}) {
    edit(damage);
    EXPECT_EQ(read(1), corrupt) << damage;
    EXPECT_NE(checksum(), intact) << damage;
  }
}

TEST_F(StoredHistory, ACorruptContentCanBeReplacedAndDeleted) {
  publish_versions(2);
  edit("UPDATE compressed_content SET frame = x'00' WHERE id = 2");
  run_ok(commands.publish(kTestConfigAddress, make_content(3), "text"));
  purge(2);
  purge(1);
  EXPECT_EQ(read(3), make_content(3));
  EXPECT_EQ(number("SELECT count(*) FROM compressed_content"), 1u);
}

TEST_F(StoredHistory, HasTheSameChecksumWithOtherCompressedBytes) {
  publish_versions(3);
  const std::string before = checksum();
  edit(fmt::format("UPDATE compressed_content SET base = 0, dependents = 7, frame = x'{}' WHERE id = 2",
                   to_hex(zstd_compress(make_content(2)))));
  EXPECT_EQ(checksum(), before);
}

TEST_F(StoredHistory, SearchFindsTextInCompressedContents) {
  publish_versions(2);
  EXPECT_THAT(queries
                  .list_configs({.search_text = "release=2", .search_target = ConfigFilter::SearchTarget::content},
                                {.limit = 10}, {})
                  .value()
                  .items,
              testing::SizeIs(1));
}

TEST_F(StoredHistory, AnEncryptedValueInAnOldReleaseKeepsTheKeyringInUse) {
  run_ok(commands.publish(kTestConfigAddress, make_content(1) + "password=SEALED(x)\n", "text"));
  run_ok(commands.publish(kTestConfigAddress, make_content(2), "text"));
  state.reset();
  EXPECT_FALSE(drop_unused_keyring(file).value());
}

// The model keeps each content whole.
class RandomHistory : public StoredHistory, public testing::WithParamInterface<unsigned> {
 protected:
  static constexpr ReleaseNumber kMaxReleases = 45;
  struct RetainedRelease {
    ReleaseNumber release_number = 0;
    std::string content{};
    bool secret = false, deleted = false;
  };
  using History = std::map<std::uint64_t, RetainedRelease>;  // by release.id

  RandomHistory() : StoredHistory({.max_releases_per_config = kMaxReleases}) {}

  bool chance(unsigned percent) { return random_() % 100 < percent; }
  const History::value_type& pick_random(const History& history) {
    return *std::next(history.begin(), static_cast<std::ptrdiff_t>(random_() % history.size()));
  }
  void add(const log::Command& command, History& history, RetainedRelease release) {
    ASSERT_EQ(apply(command).code(), 0);
    release.release_number =
        (history.empty() ? 0 : history.rbegin()->second.release_number) + (release.deleted ? 0 : 1);
    std::erase_if(history, [&](const auto& entry) {
      return entry.second.release_number + kMaxReleases <= release.release_number;
    });
    history[++last_id_] = std::move(release);
  }
  void change(const std::string& name, History& history) {
    const RetainedRelease latest = history.empty() ? RetainedRelease{.deleted = true} : history.rbegin()->second;
    if (!latest.deleted && chance(2))
      return add(commands.delete_config(name), history, {.secret = latest.secret, .deleted = true});
    if (!history.empty() && chance(15)) {
      const auto [id, old] = pick_random(history);
      if (chance(50)) {
        purge(id);
        if (id != history.rbegin()->first) history.erase(id);
      } else if (!old.deleted) {
        add(commands.roll_back(name, old.release_number), history,
            {.content = old.content, .secret = old.secret || latest.secret});
      }
      return;
    }
    std::string content = latest.deleted || chance(4) ? make_settings(random_() % 200, random_()) : latest.content;
    content.insert(random_() % (content.size() + 1), fmt::format("line={}\n", random_()));
    const bool secret = chance(latest.secret ? 60 : 3);
    log::Command command = commands.publish(name, content, "text");
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(secret);
    add(command, history, {.content = content, .secret = secret});
  }
  void continue_from_a_snapshot() {
    const Path copy = directory.path() / fmt::format("snapshot{}", index_);
    const std::string before = checksum();
    ASSERT_TRUE(state->begin_snapshot().value()->write_to(copy));
    ASSERT_TRUE(verify_state(copy));
    ASSERT_TRUE(state->restore(copy));
    EXPECT_EQ(checksum(), before);
  }
  void expect_as_the_model() {
    std::uint64_t all = 0, compressed = 0;
    for (const auto& [name, history] : model_) {
      for (const auto& [id, retained] : history) {
        ++all;
        compressed += !retained.secret && retained.content.size() >= 1000 ? 1 : 0;
        if (retained.deleted) continue;
        const auto found = queries.get_release(make_address(name), retained.release_number);
        ASSERT_TRUE(found) << found.error().message;
        ASSERT_EQ((*found)->content.unchecked_bytes(), retained.content);
      }
      EXPECT_EQ(find_release(name)->content.unchecked_bytes(), history.rbegin()->second.content);
    }
    EXPECT_EQ(number("SELECT count(*) FROM release"), all);
    EXPECT_EQ(number("SELECT count(*) FROM compressed_content"), compressed) << "nothing deleted, nothing secret";
  }

  std::mt19937_64 random_{GetParam()};
  std::map<std::string, History> model_;
  std::uint64_t last_id_ = 0;
};

TEST_P(RandomHistory, IsAsAModelThatKeepsEachContentWhole) {
  for (int step = 1; step <= 300 && !HasFailure(); ++step) {
    const std::string name = chance(70) ? kTestConfigAddress : kOtherTestConfigAddress;
    change(name, model_[name]);
    if (step % 60 != 0) continue;
    commit();
    if (chance(50)) continue_from_a_snapshot();
    expect_as_the_model();
  }
  EXPECT_GT(number("SELECT count(*) FROM compressed_content WHERE base <> 0"), 0u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomHistory, testing::Range(1u, 5u));

}  // namespace
}  // namespace cc::state
