#include "store/consensus/peer_rpc.h"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <gtest/gtest.h>

#include "base/mutex.h"

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;

// The nodes 1 to 3, with 1 as the leader. A node hears only whom the test names.
class PeerRpcTest : public testing::Test {
 protected:
  static constexpr auto kSilence = 2s;
  static constexpr auto kTimeout = 20s;
  using Outcome = std::optional<Result<std::string>>;

  PeerRpcTest() {
    for (const int node : {1, 2, 3}) {
      const auto send = [this, node](const NodeId& to, std::string bytes) {
        const MutexLock lock(mutex);
        wire.push_back({.from = node, .to = to, .bytes = std::move(bytes)});
        arrived.notify_one();
      };
      nodes.try_emplace(node, node, kSilence, send, 1)
          .first->second.set_handler([node](const NodeId&, std::string_view query) {
            return Result<std::string>(std::to_string(node) + " answers " + std::string(query));
          });
    }
  }

  void connect(int a, int b) {
    nodes.at(a).record_contact(b, now);
    nodes.at(b).record_contact(a, now);
  }
  void run() {
    for (auto& [id, node] : nodes)
      node.process_calls(1, now);
  }
  const Outcome& send_query(int from, int to, std::size_t max = 100) {
    Outcome& outcome = outcomes.emplace_back();
    nodes.at(from).call({.target_node = to, .payload = "x", .max_response_bytes = max}, now + kTimeout,
                        [&outcome](Result<std::string> response) { outcome = std::move(response); });
    run();
    return outcome;
  }
  // Delivers messages until the call has ended. Returns the response, or "failed".
  std::string wait_for(const Outcome& outcome) {
    while (!outcome) {
      MutexLock lock(mutex);
      if (!arrived.wait_for(lock, 1min, [&]() REQUIRES(mutex) { return !wire.empty(); })) return "hangs";
      Packet packet = std::move(wire.front());
      wire.pop_front();
      lock.unlock();
      auto received = decode_message(std::move(packet.bytes));
      if (auto* request = std::get_if<PeerQueryRequest>(&received->content)) {
        nodes.at(packet.to).handle_request(packet.from, std::move(*request), now);
      } else {
        nodes.at(packet.to).handle_response(packet.from, std::get<PeerQueryResponse>(received->content));
      }
      run();
    }
    return outcome->value_or("failed");
  }

  struct Packet {
    NodeId from, to;
    std::string bytes;
  };
  SteadyTime now = std::chrono::steady_clock::now() + 1h;  // so that handler threads never see an expired query
  Mutex mutex;
  CondVar arrived;
  std::deque<Packet> wire GUARDED_BY(mutex);
  std::deque<Outcome> outcomes;
  std::map<NodeId, PeerRpc> nodes;
};

TEST_F(PeerRpcTest, GoDirectlyToANodeThatIsHeard) {
  connect(2, 3);
  EXPECT_EQ(wait_for(send_query(2, 3)), "3 answers x");
}

TEST_F(PeerRpcTest, GoThroughTheLeaderOtherwise) {
  connect(1, 2);
  connect(1, 3);
  EXPECT_EQ(wait_for(send_query(2, 3)), "3 answers x");
}

TEST_F(PeerRpcTest, DoNotWaitForASilentNode) {
  connect(1, 3);
  connect(2, 3);
  now += kSilence;
  EXPECT_TRUE(send_query(2, 3).has_value()) << "there is no route";
  connect(1, 2);
  EXPECT_EQ(wait_for(send_query(2, 3)), "failed") << "the leader refuses, and no time passes";
}

TEST_F(PeerRpcTest, FailWhenTheConnectionEndsOrTheTimeIsUp) {
  connect(2, 3);
  const Outcome& interrupted = send_query(2, 3);
  EXPECT_FALSE(interrupted.has_value());
  nodes.at(2).on_disconnected(3);
  run();
  EXPECT_TRUE(interrupted.has_value());

  connect(2, 3);
  const Outcome& late = send_query(2, 3);
  now += kTimeout;
  connect(2, 3);
  run();
  EXPECT_TRUE(late.has_value());
}

TEST_F(PeerRpcTest, AcceptAResponseOnlyFromTheNodeThatGotTheQuestion) {
  connect(2, 3);
  const Outcome& outcome = send_query(2, 3);
  nodes.at(2).handle_response(1, {.request_id = 1, .payload = "forged"});
  EXPECT_EQ(wait_for(outcome), "3 answers x");
}

TEST_F(PeerRpcTest, LimitTheBytesOnAConnection) {
  connect(2, 3);
  EXPECT_EQ(wait_for(send_query(2, 3, 5)), "failed") << "the answer is longer";
  for (int i = 0; i < 20; ++i)
    send_query(2, 3, PeerQuery::kMaxBytes - 1);
  {
    const MutexLock lock(mutex);
    EXPECT_EQ(wire.size(), PeerRpc::kMaxInFlightBytes / PeerQuery::kMaxBytes);
  }
  for (std::size_t i = 1; i < outcomes.size(); ++i)
    EXPECT_EQ(wait_for(outcomes[i]), "3 answers x");
}

}  // namespace
}  // namespace cc::consensus
