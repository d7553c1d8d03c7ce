#include <array>
#include <latch>
#include <random>
#include <set>
#include <thread>

#include <fmt/format.h>

#include "base/text/text.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class Lists : public StateTest {
 protected:
  void publish_all(std::initializer_list<const char*> keys) {
    for (const char* entry : keys)
      apply(commands.publish(entry, std::string("content of ") + entry, "text"));
    commit();
  }
  // All pages combined, and their number.
  template <class Fetch>
  std::vector<std::string> all(std::size_t limit, const Fetch& fetch, std::size_t* pages = nullptr) {
    std::vector<std::string> names;
    PageRequest request{.limit = limit};
    for (std::size_t count = 1;; ++count) {
      const auto page = fetch(request);
      EXPECT_TRUE(page) << page.error().message;
      if (!page) return names;
      EXPECT_LE(page->items.size(), limit);
      for (const auto& item : page->items) {
        if constexpr (requires { item.address_text; }) {
          names.push_back(item.address_text);
        } else if constexpr (requires { item.address; }) {
          names.push_back(item.address);
        } else {
          names.push_back(item.name);
        }
      }
      if (pages != nullptr) *pages = count;
      if (page->next_cursor.empty()) return names;
      request.cursor = page->next_cursor;
    }
  }
  std::vector<std::string> configs(const ConfigFilter& filter, std::size_t limit = 1000,
                                   const VisibilityFilter& visibility_filter = {}, std::size_t* pages = nullptr) {
    return all(
        limit, [&](const PageRequest& page) { return queries.list_configs(filter, page, visibility_filter); }, pages);
  }
};

TEST_F(Lists, FilterByEachPartOfTheKey) {
  publish_all({"dev/mail/default/a.txt", "dev/shop/default/a.txt", "prod/shop/beijing/a.txt", "prod/shop/default/a.txt",
               "prod/shop/default/db/a.txt", "prod/shop/default/db/b.txt", "prod/shop2/default/a.txt"});
  EXPECT_THAT(configs({}), SizeIs(7));
  EXPECT_THAT(configs({.environment = "dev"}), ElementsAre("dev/mail/default/a.txt", "dev/shop/default/a.txt"));
  EXPECT_THAT(configs({.application = "shop"}), SizeIs(5));
  EXPECT_THAT(configs({.cluster = "beijing"}), ElementsAre("prod/shop/beijing/a.txt"));
  EXPECT_THAT(configs({.environment = "prod", .application = "shop"}), SizeIs(4));
  EXPECT_THAT(configs({.environment = "prod", .application = "shop", .cluster = "default"}), SizeIs(3));
  EXPECT_THAT(configs({.environment = "prod", .application = "shop", .cluster = "default", .name_prefix = "db/"}),
              ElementsAre("prod/shop/default/db/a.txt", "prod/shop/default/db/b.txt"));
  EXPECT_THAT(configs({.environment = "prod", .application = "shop", .cluster = "default", .name_prefix = "db/a.txt"}),
              ElementsAre("prod/shop/default/db/a.txt"));
  EXPECT_THAT(configs({.environment = "prod", .name_prefix = "db"}), SizeIs(2));
  EXPECT_THAT(configs({.environment = "pro"}), IsEmpty());
}

TEST_F(Lists, SearchInKeysOrContent) {
  apply(commands.publish("dev/shop/default/jdbc.yaml", "url: none\n"));
  apply(commands.publish("dev/shop/default/app.yaml", "url: jdbc:mysql\n"));
  apply(commands.publish("dev/shop/default/中文.yaml", "说明: 数据库\n"));
  commit();
  EXPECT_THAT(configs({.search_text = "jdbc"}), ElementsAre("dev/shop/default/jdbc.yaml"));
  EXPECT_THAT(configs({.search_text = "jdbc", .search_target = ConfigFilter::SearchTarget::content}),
              ElementsAre("dev/shop/default/app.yaml"));
  EXPECT_THAT(configs({.search_text = "数据", .search_target = ConfigFilter::SearchTarget::content}),
              ElementsAre("dev/shop/default/中文.yaml"));
  EXPECT_THAT(configs({.search_text = "shop/def"}), SizeIs(3));
  EXPECT_THAT(configs({.search_text = "%"}), IsEmpty());
}

TEST_F(Lists, SearchInNestedKeysAndReturnTheirPositions) {
  apply(commands.publish("dev/shop/default/a.yaml", "server:\n  port: 8080\n"));
  auto secret = commands.publish("dev/shop/default/b.yaml", "server: {port: 1}\n");
  secret.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
  apply(secret);
  apply(commands.publish("dev/shop/default/port", "nothing", "text"));
  commit();
  using In = ConfigFilter::SearchTarget;
  EXPECT_THAT(configs({.search_text = "8080", .search_target = In::keys}), IsEmpty());
  EXPECT_THAT(configs({.search_text = "PORT", .search_target = In::all}), SizeIs(3));
  const auto found =
      queries.list_configs({.search_text = "server.port", .search_target = In::all}, {}, {}).value().items;
  ASSERT_THAT(found, SizeIs(2));
  EXPECT_THAT(found[0].matches,
              ElementsAre(TextMatch{.line = 2, .text = "  port: 8080", .key = "server.port", .value = "8080"}));
  EXPECT_THAT(found[1].matches, ElementsAre(TextMatch{.line = 1, .text = "", .key = "server.port"}));
  EXPECT_THAT(queries.list_configs({.search_text = "port"}, {}, {}).value().items.at(0).matches, IsEmpty());
}

TEST_F(Lists, ReturnPublishedConfigsWithoutDeletedOnes) {
  run_ok(commands.publish("dev/shop/default/a.txt", "1", "text"));
  run_ok(commands.publish("dev/shop/default/a.txt", "22", "text"));
  run_ok(commands.publish("dev/shop/default/b.txt", "x", "text"));
  run_ok(commands.delete_config("dev/shop/default/b.txt"));
  const auto page = queries.list_configs({}, {}, {}).value();
  ASSERT_THAT(page.items, SizeIs(1));
  EXPECT_EQ(page.items[0].number, 2);
  EXPECT_EQ(page.items[0].size_bytes, 2);
  EXPECT_EQ(page.items[0].sha256, sha256_hex("22"));
  EXPECT_EQ(page.items[0].author, "wang");
}

TEST_F(Lists, ReturnPagesOfAnySize) {
  std::vector<std::string> keys;
  for (int i = 0; i < 23; ++i)
    keys.push_back("dev/shop/default/" + std::to_string(i));
  for (const auto& entry : keys)
    apply(commands.publish(entry, "x", "text"));
  commit();
  std::ranges::sort(keys);
  for (const std::size_t limit : {1u, 2u, 7u, 22u, 23u, 24u, 1000u}) {
    std::size_t pages = 0;
    EXPECT_EQ(configs({}, limit, {}, &pages), keys) << limit;
    EXPECT_EQ(pages, (23 + limit - 1) / limit) << limit;
  }
}

TEST_F(Lists, HideUnreadableConfigsWithoutBreakingPages) {
  for (int i = 0; i < 50; ++i)
    apply(commands.publish("dev/app" + std::to_string(i % 5) + "/default/" + std::to_string(i), "x", "text"));
  commit();
  const VisibilityFilter item = [](const ConfigAddress& entry) { return entry.application == "app3"; };
  std::size_t pages = 0;
  const auto seen = configs({}, 5, item, &pages);
  EXPECT_THAT(seen, SizeIs(10));
  EXPECT_EQ(pages, 2);
  for (const auto& entry : seen)
    EXPECT_TRUE(entry.starts_with("dev/app3/")) << entry;
  EXPECT_THAT(configs({}, 5, [](const ConfigAddress&) { return false; }, &pages), IsEmpty());
  EXPECT_EQ(pages, 1);
}

TEST_F(Lists, RejectInvalidLimitsAndCursors) {
  for (const std::size_t limit : {std::size_t{0}, std::size_t{1001}})
    EXPECT_EQ(queries.list_configs({}, {.limit = limit}, {}).error().code, Code::invalid_argument);
  for (const char* cursor : {"x", "!!!!", "a2V5IQ=="}) {
    EXPECT_EQ(queries.list_configs({}, {.cursor = cursor}, {}).error().code, Code::invalid_argument) << cursor;
    EXPECT_EQ(queries.list_audit_records({}, {.cursor = cursor}).error().code, Code::invalid_argument) << cursor;
  }
}

TEST_F(Lists, ContinueTheirPagesDespiteChanges) {
  publish_all({"dev/shop/default/a", "dev/shop/default/c", "dev/shop/default/e"});
  const auto first = queries.list_configs({}, {.limit = 2}, {}).value();
  run_ok(commands.delete_config("dev/shop/default/c"));
  publish_all({"dev/shop/default/b", "dev/shop/default/d"});
  const auto second = queries.list_configs({}, {.limit = 2, .cursor = first.next_cursor}, {}).value();
  ASSERT_THAT(second.items, SizeIs(2));
  EXPECT_EQ(second.items[0].address_text, "dev/shop/default/d");
  EXPECT_EQ(second.items[1].address_text, "dev/shop/default/e");
}

TEST_F(Lists, OmitTheContentOfDrafts) {
  run_ok(commands.save_draft("dev/shop/default/a.json", "{}", "json"));
  run_ok(commands.save_draft("dev/shop/default/b.txt", "hello", "text"));
  run_ok(commands.save_draft("prod/shop/default/b.txt", "hello", "text"));
  const auto page = queries.list_drafts({.environment = "dev"}, {}, {}).value();
  ASSERT_THAT(page.items, SizeIs(2));
  EXPECT_EQ(page.items[0].address, "dev/shop/default/a.json");
  EXPECT_EQ(page.items[0].format, ConfigFormat::json);
  EXPECT_EQ(page.items[0].content, "");
  EXPECT_EQ(page.items[0].size_bytes, 2);
  EXPECT_EQ(page.items[1].md5, md5_hex("hello"));
  const auto hidden = [](const ConfigAddress& entry) { return entry.environment == "prod"; };
  EXPECT_THAT(all(1, [&](const PageRequest& request) { return queries.list_drafts({}, request, hidden); }),
              ElementsAre("prod/shop/default/b.txt"));
}

TEST_F(Lists, ReturnApplicationsInPages) {
  publish_all({"dev/c/default/x", "dev/a/default/x", "dev/b/default/x"});
  EXPECT_THAT(all(2, [&](const PageRequest& page) { return queries.list_applications(page); }),
              ElementsAre("a", "b", "c"));
  EXPECT_EQ(queries.get_application("d").error().code, Code::not_found);
}

TEST_F(Lists, FilterClusters) {
  publish_all({"dev/a/default/x", "dev/a/beijing/x", "prod/a/default/x", "prod/b/default/x"});
  EXPECT_THAT(queries.list_clusters("", "").value(), SizeIs(4));
  EXPECT_THAT(queries.list_clusters("dev", "").value(), SizeIs(2));
  EXPECT_THAT(queries.list_clusters("", "a").value(), SizeIs(3));
  EXPECT_THAT(queries.list_clusters("prod", "b").value(), SizeIs(1));
}

TEST_F(StateTest, CountsConfigs) {
  run_ok(commands.publish("dev/shop/default/a.txt", "1", "text"));
  run_ok(commands.publish("dev/shop/default/a.txt", "2", "text"));
  run_ok(commands.publish("dev/shop/default/b.txt", "2", "text"));
  run_ok(commands.delete_config("dev/shop/default/b.txt"));
  run_ok(commands.save_draft("dev/shop/default/c.txt", "2", "text"));
  const auto counts = queries.count_rows().value();
  EXPECT_EQ(counts.environments, 3);
  EXPECT_EQ(counts.applications, 1);
  EXPECT_EQ(counts.releases, 4);
  EXPECT_EQ(counts.drafts, 1);
  EXPECT_EQ(counts.users, 1);
  EXPECT_EQ(counts.access_keys, 0);
  EXPECT_EQ(counts.audit_records, audit_records().size());
}

TEST_F(StateTest, RunsQueriesOnSeveralThreadsWhileApplying) {
  const auto before = queries.count_rows().value();
  std::atomic<bool> stop = false;
  std::vector<std::jthread> askers;
  for (int i = 0; i < 8; ++i) {  // more than there are connections
    askers.emplace_back([&] {
      while (!stop) {
        const auto counts = queries.count_rows();
        ASSERT_TRUE(counts) << counts.error().message;
        ASSERT_EQ(counts->releases % 10, 0);                                // batches are atomic
        const std::uint64_t scope_records = counts->releases == 0 ? 0 : 2;  // application and cluster
        ASSERT_EQ(counts->audit_records, before.audit_records + scope_records + counts->releases);
      }
    });
  }
  for (int batch = 0; batch < 20; ++batch) {
    for (int i = 0; i < 10; ++i)
      apply(commands.publish("dev/shop/default/" + std::to_string(10 * batch + i), "x", "text"));
    commit();
  }
  stop = true;
}

// Compares with a simple model: names around '/' in sort order, and long runs of keys that do not match.
TEST_F(Lists, AgreeWithASimpleModel) {
  std::mt19937 random(3);
  const auto any = [&](std::size_t below) { return static_cast<std::size_t>(random() % below); };
  constexpr std::array kParts{"a", "a-b", "a.b", "a0", "b", "ab"};
  constexpr std::array kEnvironments{"dev", "staging", "prod"};
  std::set<std::string> keys;
  for (int i = 0; i < 1'500; ++i) {
    keys.insert(
        fmt::format("{}/{}/{}/{}", kEnvironments[any(3)], kParts[any(6)], kParts[any(6)],
                    any(3) == 0 ? fmt::format("{}/{}", kParts[any(6)], i) : fmt::format("{}{}", kParts[any(6)], i)));
  }
  std::vector<std::pair<std::string, ConfigAddress>> parsed;
  for (const auto& entry : keys) {
    apply(commands.publish(entry, "x", "text"));
    apply(commands.save_draft(entry, "x", "text"));
    parsed.emplace_back(entry, make_address(entry));
  }
  commit();
  for (int round = 0; round < 300; ++round) {
    ConfigFilter filter;
    if (any(3) == 0) filter.environment = kEnvironments[any(3)];
    if (any(2) == 0) filter.application = kParts[any(6)];
    if (any(2) == 0) filter.cluster = kParts[any(6)];
    if (any(2) == 0) filter.name_prefix = kParts[any(6)];
    if (any(4) == 0) filter.search_text = kParts[any(6)];
    std::vector<std::string> expected;
    const auto is = [](const std::string& pattern, const std::string& part) {
      return pattern.empty() || pattern == part;
    };
    for (const auto& [entry, parts] : parsed) {
      if (is(filter.environment, parts.environment) && is(filter.application, parts.application) &&
          is(filter.cluster, parts.cluster) && parts.name.starts_with(filter.name_prefix) &&
          entry.contains(filter.search_text)) {
        expected.push_back(entry);
      }
    }
    const std::size_t limit = 1 + any(100);
    ASSERT_EQ(configs(filter, limit), expected) << round;
    ASSERT_EQ(all(limit, [&](const PageRequest& page) { return queries.list_drafts(filter, page, {}); }), expected)
        << round;
  }
}

// Costs are counted, not timed: Queries checks the clock every thousand instructions of SQLite.
class CountingClock final : public Clock {
 public:
  SteadyTime now() const override {
    ++looks_;
    return {};
  }
  Timestamp wall_time() const override { return {}; }
  int looks() const { return std::exchange(looks_, 0); }

 private:
  mutable int looks_ = 0;
};

TEST_F(Lists, TakeTimeProportionalToTheResult) {
  constexpr int kApplications = 100, kConfigsPerApplication = 100;
  for (int i = 0; i < kApplications * kConfigsPerApplication; ++i)
    apply(commands.publish(
        fmt::format("{}/{}/{}/{}", i % 2 == 0 ? "dev" : "prod", i / kConfigsPerApplication, i % 10, i), "x", "text"));
  commit();
  const CountingClock clock;
  const Queries counted = queries.with_deadline({clock, SteadyTime::max()});
  const auto cost = [&](const auto& fetch) {
    fetch();
    return clock.looks();
  };
  const int everything = cost([&] { EXPECT_TRUE(counted.list_configs({.search_text = "nowhere"}, {}, {})); });
  EXPECT_GE(everything, 50);
  EXPECT_LE(cost([&] {
              EXPECT_THAT(counted.list_configs({.application = "7"}, {}, {})->items, SizeIs(kConfigsPerApplication));
            }),
            everything / 10);
  EXPECT_LE(cost([&] {
              EXPECT_THAT(counted.list_configs({.environment = "dev", .cluster = "4"}, {.limit = 10}, {})->items,
                          SizeIs(10));
            }),
            everything / 10);
  EXPECT_LE(cost([&] { EXPECT_THAT(counted.list_clusters("", "7").value(), SizeIs(10)); }), everything / 10);
  EXPECT_LE(cost([&] { EXPECT_EQ(counted.count_rows()->releases, kApplications * kConfigsPerApplication); }),
            everything / 10);
}

class Deadlines : public StateTest {
 protected:
  Deadlines() {
    for (int i = 0; i < 200; ++i)  // more than SQLite executes between two checks of the clock
      apply(commands.publish("dev/shop/default/" + std::to_string(i), "x", "text"));
    commit();
  }
  Deadline in(std::chrono::milliseconds time) { return {clock, clock.now() + time}; }

  ManualClock clock;
};

TEST_F(Deadlines, StopASlowQueryButNotTheNext) {
  const Queries hurried = queries.with_deadline(in(std::chrono::seconds(10)));
  const auto slow = [&](const ConfigAddress&) {
    clock.advance(std::chrono::seconds(1));
    return true;
  };
  EXPECT_EQ(hurried.list_configs({}, {.limit = 1000}, slow).error().code, Code::timeout);
  EXPECT_EQ(hurried.list_audit_records({.actor = "nobody"}, {}).error().code, Code::timeout);
  EXPECT_EQ(
      hurried.list_configs({.search_text = "nothing", .search_target = ConfigFilter::SearchTarget::content}, {}, {})
          .error()
          .code,
      Code::timeout);
  EXPECT_THAT(queries.list_configs({}, {.limit = 1000}, slow).value().items, SizeIs(200)) << "on the same connection";
}

TEST_F(Deadlines, EndTheWaitForAConnection) {
  const Queries item(file, 1);
  std::latch taken(1), released(1);
  std::jthread holding([&] {
    const auto hold = [&, first = true](const ConfigAddress&) mutable {
      if (std::exchange(first, false)) {
        taken.count_down();
        released.wait();
      }
      return true;
    };
    EXPECT_TRUE(item.list_configs({}, {}, hold));
  });
  taken.wait();
  EXPECT_EQ(item.with_deadline(in(std::chrono::milliseconds(1))).count_rows().error().code, Code::timeout);
  released.count_down();
  EXPECT_TRUE(item.count_rows());
}

TEST_F(Deadlines, EndTheWaitForACommit) {
  int waits = 0;
  std::chrono::milliseconds timeout{};
  const Queries waiting(file, 1, [&](std::chrono::milliseconds flush_timeout) -> Result<> {
    timeout = flush_timeout;
    clock.advance(flush_timeout);
    if (++waits == 3) return {};
    return fail(Code::timeout, "not yet");
  });
  EXPECT_TRUE(waiting.list_environments());
  EXPECT_EQ(waits, 3);
  waits = 0;
  EXPECT_EQ(waiting.with_deadline(in(std::chrono::milliseconds(1200))).list_environments().error().code, Code::timeout);
  EXPECT_EQ(waits, 2);
  EXPECT_EQ(timeout, std::chrono::milliseconds(200));
}

TEST_F(Deadlines, PassImmediatelyAfterAStopRequest) {
  std::stop_source source;
  const Queries called_off = queries.with_deadline({clock, SteadyTime::max(), source.get_token()});
  EXPECT_TRUE(called_off.list_audit_records({.actor = "nobody"}, {}));
  source.request_stop();
  EXPECT_EQ(called_off.list_audit_records({.actor = "nobody"}, {}).error().code, Code::timeout);
}

}  // namespace
}  // namespace cc::state
