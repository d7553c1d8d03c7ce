// Fixture for tests of the log.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"
#include "base/system/file.h"
#include "store/consensus/fake_state_machine.h"
#include "store/consensus/log.h"

namespace cc::consensus {

class LogFixture : public testing::Test {
 protected:
  using ResponseFuture = std::future<Result<std::string>>;

  Options options() const {
    Options options;
    options.directory = raft_dir();
    options.min_free_bytes = 0;
    options.reopen_delay = std::chrono::milliseconds(10);
    return options;
  }
  Path raft_dir() const { return temp_dir.path() / "raft"; }
  Path state_file() const { return temp_dir.path() / "state"; }

  // Copies the files as a crash at this moment would leave them, and returns the copy's path. The log must be idle.
  Path make_crash_image() const {
    const Path image = temp_dir.path() / ("image" + std::to_string(++image_count));
    std::filesystem::copy(raft_dir(), image, std::filesystem::copy_options::recursive);
    return image;
  }

  // Returns a file in `directory` whose name starts with `prefix`.
  static Path find_file(const Path& directory, std::string_view prefix) {
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
      if (entry.path().filename().string().starts_with(prefix)) return entry.path();
    }
    ADD_FAILURE() << "no file " << prefix << "* in " << directory;
    return {};
  }

  static std::unique_ptr<Log> open_log(Options options, StateMachine& state_machine) {
    auto log = Log::open(std::move(options), state_machine);
    if (!log) {
      ADD_FAILURE() << log.error().message;
      return nullptr;
    }
    return *std::move(log);
  }
  static Error expect_open_error(Options options, StateMachine& state_machine) {
    auto log = Log::open(std::move(options), state_machine);
    if (!log) return log.error();
    ADD_FAILURE() << "the log opened";
    return {};
  }

  static constexpr std::chrono::seconds kRequestTimeout{60};  // Only a failing test waits this long.

  static ResponseFuture propose_async(Log& log, std::string command) {
    auto promise = std::make_shared<std::promise<Result<std::string>>>();
    auto response = promise->get_future();
    log.propose(std::move(command), kRequestTimeout,
                [promise](Result<std::string> result) { promise->set_value(std::move(result)); });
    return response;
  }

  static void propose_many(Log& log, int first, int count) {
    std::vector<ResponseFuture> responses;
    for (int i = first; i < first + count; ++i)
      responses.push_back(propose_async(log, "command " + std::to_string(i)));
    for (auto& response : responses) {
      const auto result = response.get();
      ASSERT_TRUE(result) << result.error().message;
    }
    EXPECT_TRUE(log.flush());
  }

  static bool propose_until_accepted(Log& log, const std::string& command) {
    return eventually([&] { return propose_async(log, command).get().has_value(); }) && log.flush();
  }

  static std::vector<std::string> applied_commands(const FakeStateMachine& state_machine) {
    std::vector<std::string> commands;
    for (const auto& [index, command] : state_machine.committed_commands())
      commands.push_back(command);
    return commands;
  }

  TempDirectory temp_dir;
  mutable int image_count = 0;
};

}  // namespace cc::consensus
