#include "store/consensus/simulation/process.h"

#include <utility>
#include <variant>

#include "store/consensus/messages.h"

namespace cc::consensus::simulation {

Process::Process(World& world, History& history, const Options& options, Disk& disk, Network& network)
    : world_(world),
      history_(history),
      options_(options),
      disk_(disk),
      network_(network),
      machine_(world, history, disk),
      snapshots_(disk),
      proposals_(options.max_pending_bytes),
      pipeline_("raft", snapshots_, machine_, proposals_, observer_),
      requests_(
          proposals_, pipeline_,
          [this](NodeId to, std::string bytes) { network_.send(std::move(to), std::move(bytes)); },
          world.random(UINT64_MAX - 1)),
      discovery_(options, machine_, disk.member),
      next_tick_(world.step + 1 + world.random(kStepsOfATick - 1)) {}

// Small limits, so that entries are split into several messages, and the leader has to wait for answers.
void Process::open(const Members* founders) {
  closed_ = needs_its_state_ = false;
  broken_.reset();
  pipeline_.begin();
  storage_ = std::make_unique<SimulatedLog>(world_, disk_);
  const EngineOptions engine{.message_bytes = 200, .messages_on_the_way = 16, .seed = 1 + world_.random(UINT32_MAX)};
  RaftNode::Owner& owner = *this;
  raft_ = std::make_unique<RaftNode>(world_, *storage_, snapshots_, options_, owner, engine);
  const auto opened = [&]() -> Result<> {
    TRYV(raft_->open(pipeline_.applied()));
    if (founders != nullptr) TRYV(raft_->form(*founders));
    if (!raft_->empty()) TRYV(pipeline_.belongs_to_log(raft_->snapshot(), raft_->last(), raft_->only_voter()));
    return pipeline_.commit();
  }();
  if (!opened) {
    needs_its_state_ = raft_->lacks_state() && raft_->only_voter();
    if (!needs_its_state_) violation(disk_.node, "does not start: " + opened.error().message);
    broken_ = opened.error();
    return begin_close();
  }
  open_ = true;
  proposals_.open();
  check_role();
}

void Process::crash() {
  if (storage_) storage_->crash();
  // The last applied command would also tell the next process what is committed.
  if (world_.chance(0.3) || !world_.rules.keeps_commit_index) disk_.state = disk_.synced_state;
}

// Only a failed disk and a change of the members close the log.
void Process::failed(Error why) {
  if (why.code != Code::unavailable) violation(disk_.node, "stopped with an error: " + why.message);
  if (!broken_) broken_ = std::move(why);
}

void Process::begin_close() {
  open_ = leads_ = false;
  const Error unknown{Code::unavailable, broken_->message};
  proposals_.close(unknown);
  requests_.reject_all(unknown);
  pipeline_.roll_back(unknown);
  proposals_.reject_waiting(unknown);
  raft_->close();
}

// --- the loop ---

bool Process::step() {
  const std::uint64_t now = world_.step;
  if (jobs.due(now) || (storage_ && storage_->jobs.due(now))) {
    woken_ = true;
    jobs.run_due(now);
    if (storage_) storage_->jobs.run_due(now);
  }
  if (now >= next_tick_) {
    woken_ = true;
    next_tick_ = now + kStepsOfATick;
    tick();
  }
  if (!woken_) return false;
  woken_ = false;
  turn();
  return true;
}

void Process::tick() {
  requests_.expire(world_.now());
  pipeline_.expire(world_.now());
  if (raft() == nullptr) return;
  raft_->tick();
  discovery_.correct_members(*raft_);
  discovery_.connect(network_, *raft_);
}

void Process::turn() {
  if (raft_) raft_->check();
  if (open_) {
    check_role();
    if (!broken_) {
      if (snapshot_wanted_ && raft_->take_snapshot()) snapshot_wanted_ = false;
      requests_.run(*raft_, true, world_.now());
      raft_->flush();
    }
    if (!broken_) {
      pipeline_.reached(raft_->applied());
      if (auto done = world_.chance(0.1) ? pipeline_.commit() : pipeline_.deliver(); !done) failed(done.error());
    }
    if (broken_) {
      if (auto done = pipeline_.commit(); !done) failed(done.error());
      ++history_.counters.reopened;
      begin_close();
    }
  }
  if (raft_ && closed_) {
    raft_.reset();
    storage_.reset();
    jobs.add(world_.step + 1 + world_.random(kStepsOfATimeout), [this] { open(); });
  }
}

void Process::check_role() {
  const bool leads = raft_->role() == Role::leader;
  if (leads) history_.leads(disk_.node, raft_->term());
  if (std::exchange(leads_, leads) && !leads)
    requests_.stopped_leading({Code::unavailable, "the node stopped leading"}, raft_->commit());
  if (const Index index = raft_->members_index(); std::exchange(checked_members_, index) != index)
    history_.has_members(disk_.node, index, raft_->members());
}

// --- the other nodes ---

void Process::received(const NodeId& from, std::string bytes) {
  if (raft() == nullptr) return;
  woken_ = true;
  auto decoded = decode(std::move(bytes));
  if (!decoded) violation(from, "sends a message that cannot be read");
  if (const auto* message = std::get_if<RaftMessage>(&decoded->what)) {
    const MemberId member = member_of(from);
    if (member == 0) return;
    if (message->snapshot) {
      raft_->receive_snapshot(member, std::string(message->bytes));
    } else {
      raft_->receive(member, message->bytes);
    }
  } else if (const auto* request = std::get_if<Request>(&decoded->what)) {
    requests_.handle_request(*raft_, from, *request, world_.now());
  } else {
    requests_.handle_reply(std::move(std::get<Reply>(decoded->what)), world_.now());
  }
}

void Process::hello_received(const NodeInfo& info) {
  woken_ = true;
  if (auto fine = discovery_.hello_received(info); !fine) violation(info.node, "is refused: " + fine.error().message);
  requests_.ask_again(info.node);
  if (raft() != nullptr) raft_->hello_received(info.member);
}

void Process::connection_lost(const NodeId& node) {
  woken_ = true;
  discovery_.connection_lost(node);
  requests_.ask_again(node);
}

void Process::process_ended(const NodeId& node) {
  woken_ = true;
  if (raft() != nullptr) raft_->process_ended(member_of(node));
}

void Process::send(MemberId to, const cc_message& message) {
  if (NodeId node = discovery_.node_of(to); !node.empty()) network_.send(std::move(node), encode(message));
}

MemberId Process::member_of(const NodeId& node) const {
  const NodeInfo* const info = discovery_.info_of(node);
  return info == nullptr ? 0 : info->member;
}

std::optional<Index> Process::first_entry_without_state(MemberId member) const {
  const NodeInfo* const info = discovery_.info_of(discovery_.node_of(member));
  return info != nullptr && info->lacks_state ? std::optional(info->first_entry) : std::nullopt;
}

void Process::fetch(const Peer& from, const SnapshotReference& reference, const Path& into) {
  network_.fetch(from, snapshots_.file(reference), into, [this, into](Result<> how) {
    if (raft_) raft_->fetched(into, std::move(how));
  });
}

// --- clients and operators ---

void Process::propose(std::string command) {
  woken_ = true;
  proposals_.add(command, world_.now() + kRequestTimeout, false,
                 [this, command](const Result<std::string>& answer, Index index) {
                   history_.answered(disk_.node, command, answer, index, visible());
                 });
}

void Process::read() {
  woken_ = true;
  requests_.barrier(world_.now() + kRequestTimeout, [this, began = history_.newest()](const Result<>& done) {
    if (done) history_.read(disk_.node, began, visible());
  });
}

void Process::change(Change change, Log::Then then) {
  woken_ = true;
  requests_.change(std::move(change), world_.now() + kRequestTimeout, std::move(then));
}

}  // namespace cc::consensus::simulation
