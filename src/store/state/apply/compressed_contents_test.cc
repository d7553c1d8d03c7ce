#include "store/state/apply/compressed_contents.h"

#include <map>
#include <random>

#include <fmt/format.h>

#include "base/compression.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

// Lines that hardly compress; the same for the same seed.
std::string settings_of(std::size_t lines, std::uint64_t seed = 1) {
  std::mt19937_64 random(seed);
  std::string text;
  for (std::size_t i = 0; i < lines; ++i)
    text += fmt::format("setting{}={:x}\n", i, random());
  return text;
}

class StoredHistory : public StateTest {
 protected:
  explicit StoredHistory(Options options = {}) : StateTest(options) {}

  static std::string content_of(Version version) { return settings_of(200) + fmt::format("release={}\n", version); }
  void publish_versions(Version count) {
    for (Version version = 1; version <= count; ++version)
      apply(commands.publish(kKey, content_of(version), "text"));
    commit();
  }
  void forget(std::uint64_t id) {
    log::Command command = commands.make();
    command.mutable_forget_history()->add_releases(id);
    done(command);
  }
  template <std::size_t N>
  std::uint64_t number(const char (&sql)[N]) const {
    return Database(file, Database::Access::read).number(sql);
  }
  void edit(const std::string& sql) { Database(file, Database::Access::write).execute(sql); }
  std::string read(Version version) const {
    const auto found = queries.release(key(kKey), version);
    return found ? (*found)->content.unguarded() : std::string(to_string(found.error().code));
  }
  const std::string damaged{to_string(Code::corruption)};
};

TEST_F(StoredHistory, CostsWhatChangedAndHasAWholeContentWithinReach) {
  publish_versions(3 * (kMaxDifferences + 1));
  EXPECT_EQ(number("SELECT count(*) FROM compressed_content WHERE base = 0"), 3u);
  EXPECT_LT(number("SELECT max(length(frame)) FROM compressed_content WHERE base <> 0"), 60u);
  EXPECT_EQ(number("SELECT sum(length(content)) FROM release"), 0u);
  for (Version version = 1; version <= 3 * (kMaxDifferences + 1); ++version)
    ASSERT_EQ(read(version), content_of(version));
}

TEST_F(StoredHistory, KeepsAContentWholeThatHasNothingInCommonWithTheNext) {
  done(commands.publish(kKey, settings_of(200, 1), "text"));
  done(commands.publish(kKey, settings_of(200, 2), "text"));
  EXPECT_EQ(number("SELECT max(base) FROM compressed_content"), 0u);
}

TEST_F(StoredHistory, FindsADamagedDifference) {
  publish_versions(3);
  // A valid frame with another content. In the middle, which the older version copies.
  std::string other = content_of(2);
  other[other.size() / 2] = '#';
  edit(fmt::format("UPDATE compressed_content SET frame = x'{}' WHERE id = 2",
                   to_hex(zstd_compress(other, content_of(3)))));
  EXPECT_EQ(read(3), content_of(3));
  EXPECT_EQ(read(2), damaged);
  EXPECT_EQ(read(1), damaged);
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
    EXPECT_EQ(read(1), damaged) << damage;
    EXPECT_NE(checksum(), intact) << damage;
  }
}

TEST_F(StoredHistory, ADamagedContentCanBeReplacedAndDeleted) {
  publish_versions(2);
  edit("UPDATE compressed_content SET frame = x'00' WHERE id = 2");
  done(commands.publish(kKey, content_of(3), "text"));
  forget(2);
  forget(1);
  EXPECT_EQ(read(3), content_of(3));
  EXPECT_EQ(number("SELECT count(*) FROM compressed_content"), 1u);
}

TEST_F(StoredHistory, HasTheSameChecksumWithOtherCompressedBytes) {
  publish_versions(3);
  const std::string before = checksum();
  edit(fmt::format("UPDATE compressed_content SET base = 0, dependents = 7, frame = x'{}' WHERE id = 2",
                   to_hex(zstd_compress(content_of(2)))));
  EXPECT_EQ(checksum(), before);
}

TEST_F(StoredHistory, SearchFindsTextInCompressedContents) {
  publish_versions(2);
  EXPECT_THAT(queries.configs({.text = "release=2", .in = ConfigFilter::In::content}, {.limit = 10}, {}).value().items,
              testing::SizeIs(1));
}

TEST_F(StoredHistory, AnEncryptedValueInAnOldReleaseKeepsTheKeyringInUse) {
  done(commands.publish(kKey, content_of(1) + "password=SEALED(x)\n", "text"));
  done(commands.publish(kKey, content_of(2), "text"));
  state.reset();
  EXPECT_FALSE(drop_unused_keyring(file).value());
}

// The model keeps each content whole.
class RandomHistory : public StoredHistory, public testing::WithParamInterface<unsigned> {
 protected:
  static constexpr Version kKept = 45;
  struct Kept {
    Version version = 0;
    std::string content{};
    bool secret = false, deleted = false;
  };
  using History = std::map<std::uint64_t, Kept>;  // by release.id

  RandomHistory() : StoredHistory({.keep_versions = kKept}) {}

  bool chance(unsigned percent) { return random_() % 100 < percent; }
  const History::value_type& any_of(const History& history) {
    return *std::next(history.begin(), static_cast<std::ptrdiff_t>(random_() % history.size()));
  }
  void add(const log::Command& command, History& history, Kept release) {
    ASSERT_EQ(apply(command).code(), 0);
    release.version = (history.empty() ? 0 : history.rbegin()->second.version) + (release.deleted ? 0 : 1);
    std::erase_if(history, [&](const auto& each) { return each.second.version + kKept <= release.version; });
    history[++last_id_] = std::move(release);
  }
  void change(const std::string& name, History& history) {
    const Kept newest = history.empty() ? Kept{.deleted = true} : history.rbegin()->second;
    if (!newest.deleted && chance(2))
      return add(commands.remove(name), history, {.secret = newest.secret, .deleted = true});
    if (!history.empty() && chance(15)) {
      const auto [id, old] = any_of(history);
      if (chance(50)) {
        forget(id);
        if (id != history.rbegin()->first) history.erase(id);
      } else if (!old.deleted) {
        add(commands.roll_back(name, old.version), history,
            {.content = old.content, .secret = old.secret || newest.secret});
      }
      return;
    }
    std::string content = newest.deleted || chance(4) ? settings_of(random_() % 200, random_()) : newest.content;
    content.insert(random_() % (content.size() + 1), fmt::format("line={}\n", random_()));
    const bool secret = chance(newest.secret ? 60 : 3);
    log::Command command = commands.publish(name, content, "text");
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(secret);
    add(command, history, {.content = content, .secret = secret});
  }
  void continue_from_a_snapshot() {
    const Path copy = directory.path() / fmt::format("snapshot{}", index_);
    const std::string before = checksum();
    ASSERT_TRUE(state->begin_snapshot().value()->write(copy));
    ASSERT_TRUE(verify_state(copy));
    ASSERT_TRUE(state->restore(copy));
    EXPECT_EQ(checksum(), before);
  }
  void expect_as_the_model() {
    std::uint64_t all = 0, compressed = 0;
    for (const auto& [name, history] : model_) {
      for (const auto& [id, kept] : history) {
        ++all;
        compressed += !kept.secret && kept.content.size() >= 1000 ? 1 : 0;
        if (kept.deleted) continue;
        const auto found = queries.release(key(name), kept.version);
        ASSERT_TRUE(found) << found.error().message;
        ASSERT_EQ((*found)->content.unguarded(), kept.content);
      }
      EXPECT_EQ(release(name)->content.unguarded(), history.rbegin()->second.content);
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
    const std::string name = chance(70) ? kKey : kOther;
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
