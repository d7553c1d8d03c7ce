// C interface of the Raft library raft-rs. One cc_raft is one member of a cluster. It has no thread, clock, disk or
// network: the caller passes in ticks, messages and finished writes, and does what cc_raft_take_ready() returns.
//
// Call cc_raft_take_ready() until it returns null after every call that may change something. A call that returns false
// has failed inside, and the cc_raft cannot be used any more: free it, and create a new one from what is on disk.
//
// Calls for one cc_raft must not overlap. A cc_ready may be read and freed by another thread.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct cc_raft cc_raft;

typedef struct {
  const void* data;
  size_t size;
} cc_bytes;

typedef struct {
  uint64_t id;  // never reused in a cluster: a node that lost its data directory needs a new one
  uint64_t election_ticks, heartbeat_ticks;
  uint64_t max_message_bytes;      // maximum size of the entries in one message; at least one entry is sent
  uint64_t max_inflight_messages;  // maximum number of unacknowledged messages with entries, for each member
  uint64_t max_uncommitted_bytes;  // maximum size of uncommitted entries; further proposals are rejected
  uint64_t seed;                   // for random election timeouts; 0: random seed
} cc_raft_options;

enum cc_entry_kind { CC_COMMAND = 0, CC_MEMBERS = 2 };

typedef struct {
  uint64_t index, term;
  uint64_t kind;
  cc_bytes data;     // empty: appended by a new leader. For a committed CC_MEMBERS: the context of the change
  cc_bytes members;  // only of a committed CC_MEMBERS: the members after this change
} cc_entry;

// The log starts with a snapshot. A follower whose next entry is already removed gets one from the leader.
typedef struct {
  uint64_t index, term;  // of the last entry in it; 0: no snapshot
  cc_bytes members;      // from cc_encode_members() or a cc_entry
  cc_bytes data;         // a short reference, chosen by the caller, who transfers the snapshot's file itself
} cc_snapshot;

enum cc_message_kind { CC_MESSAGE = 0, CC_MESSAGE_SNAPSHOT = 1 };

typedef struct {
  uint64_t to;
  uint64_t kind;
  cc_bytes bytes;
} cc_message;

typedef struct {
  uint64_t index;
  uint64_t context;
} cc_read_state;

// What the caller has to do, in this order. All of it is valid until cc_ready_free().
typedef struct {
  uint64_t number;
  bool vote_changed;  // 1. write term and vote to disk and sync, before any message is sent, also those in `messages`
  uint64_t term, vote;
  const cc_message* messages;  // 2. send these, without waiting for 3 and 4
  size_t message_count;
  cc_snapshot snapshot;     // 3. if index is not 0: replace the whole log by this snapshot
  const cc_entry* entries;  // 4. write these; first remove what the log has from the first one's index on
  size_t entry_count;
  // 5. when 1, 3 and 4 are on disk: send these, then call cc_raft_on_persisted(number), in order.
  const cc_message* persisted_messages;
  size_t persisted_message_count;
  const cc_entry* committed;  // 6. apply these; no need to wait for this node's disk
  size_t committed_count;
  const cc_read_state* reads;  // serve each read when everything up to its index is applied
  size_t read_count;
} cc_ready;

typedef struct {
  uint64_t role;  // 0 follower, 1 candidate, 2 leader, 3 pre-candidate
  uint64_t term, vote, leader;
  uint64_t first, last, written, commit, applied;  // indexes in the log
  uint64_t transferee;                             // leadership is being transferred to this member; 0: none
  uint64_t election_elapsed;                       // ticks since the election timeout last began again
  bool can_change_membership;                      // this node is the leader, and no membership change is in progress
  bool needs_snapshot;                             // a member needs a newer snapshot: take one, then cc_raft_compact()
  bool has_committed_in_term;  // this node is the leader and has committed an entry of its term: it can serve reads
} cc_status;

typedef struct {
  uint64_t match;  // last index that it is known to have on disk
  bool active;     // responded since the last quorum check
  bool snapshot;   // waits for a snapshot, and gets no entries until cc_raft_report_snapshot()
  bool voter, learner;
} cc_progress;

enum cc_conf_change_kind { CC_ADD_VOTER = 0, CC_REMOVE = 1, CC_ADD_LEARNER = 2 };
typedef struct {
  uint64_t kind;
  uint64_t id;
} cc_conf_change;

// Called with the text of each panic in Rust, on the thread that panics, instead of printing to stderr. It must not
// throw. One for the process; null: panics are silent.
void cc_raft_set_panic_hook(void (*hook)(const char* text));

// These encode a list of members, and the data of a CC_MEMBERS entry, for a log that is written without a cc_raft. Free
// them with cc_bytes_free().
cc_bytes cc_encode_members(const uint64_t* voters, size_t voter_count, const uint64_t* learners, size_t learner_count);
cc_bytes cc_encode_conf_change(const cc_conf_change* changes, size_t n, cc_bytes context);
cc_bytes cc_conf_change_context(cc_bytes data);  // the context in that data; empty: it contains none
void cc_bytes_free(cc_bytes bytes);
// Calls `visit` for each member. `outgoing` marks a voter of the configuration that a joint change is leaving; a node
// that is in both configurations is passed twice.
void cc_for_each_member(cc_bytes members, void* context,
                        void (*visit)(void* context, uint64_t id, bool voter, bool outgoing));

// Creates a member from what is on disk. The entries follow the snapshot, or start before its end. `commit`: an index
// that is known to be committed; it must cover the last CC_MEMBERS that was applied, or removed members count as voters
// again. Returns null if the snapshot's members are invalid, or entries are missing.
cc_raft* cc_raft_new(const cc_raft_options* options, uint64_t term, uint64_t vote, uint64_t commit,
                     const cc_snapshot* snapshot, const cc_entry* entries, size_t entry_count);
void cc_raft_free(cc_raft* raft);
const char* cc_raft_error(const cc_raft* raft);  // the reason why a call returned false; otherwise empty. Never null

bool cc_raft_tick(cc_raft* raft);
// Starts an election now, without waiting for the timeout: asks for pre-votes first, which voters deny while they have
// a leader. Ignored while a write is in progress, and for a member without a vote.
bool cc_raft_campaign(cc_raft* raft);
// Reports that a member has probably crashed. If it is the leader that this node follows, the node may vote for another
// one now. The leader's next message undoes that.
bool cc_raft_forget_leader(cc_raft* raft, uint64_t leader);
// Reports that a member is alive, although its messages are delayed. If it is the leader that this node follows, the
// election timeout begins again. On the leader, it counts in the next check of the quorum. This only delays an
// election, so it is safe.
bool cc_raft_report_alive(cc_raft* raft, uint64_t member);
// Asks the leader for a snapshot of everything in this follower's log, and accepts no entries until it is installed.
// For a node that has its log, but lost the state that was made by the removed beginning of the log. Returns false
// if that is impossible now, or was already requested. The leader offers the snapshot in the usual way.
bool cc_raft_request_snapshot(cc_raft* raft);
// `from`: the member at the other end of the connection. Messages from or to another id are dropped.
bool cc_raft_step(cc_raft* raft, uint64_t from, cc_bytes message);
// Whether a member without a vote has a reason to send this message now: a response in the current term about entries
// of this log, or a request to read. Such a message changes neither term, leader, log nor commit index.
bool cc_raft_allows_from_observer(const cc_raft* raft, cc_bytes message);
bool cc_raft_on_persisted(cc_raft* raft, uint64_t number);
bool cc_raft_report_unreachable(cc_raft* raft, uint64_t member);  // messages sent to this member may be lost
// Required for each CC_MESSAGE_SNAPSHOT: until then the member gets nothing else.
bool cc_raft_report_snapshot(cc_raft* raft, uint64_t member, bool arrived);
// This node has taken a snapshot: removes entries up to `until` from memory. The snapshot is offered to the members in
// its list; for other members cc_status.needs_snapshot requests a newer one.
bool cc_raft_compact(cc_raft* raft, const cc_snapshot* snapshot, uint64_t until);
// Removes the entries that are applied and on disk from memory. A member that needs them gets a newer snapshot.
bool cc_raft_evict_applied(cc_raft* raft);

// Only the leader accepts proposals. Both return the index of the first entry, or 0 if the proposal was rejected.
uint64_t cc_raft_propose(cc_raft* raft, const cc_bytes* commands, size_t n);
uint64_t cc_raft_propose_conf_change(cc_raft* raft, const cc_conf_change* changes, size_t n, cc_bytes context);
// The leader tells the members what is committed, if no message has told them yet. Proposed entries do that, too. So
// call this after proposing, each time before the thread waits.
bool cc_raft_announce_commit(cc_raft* raft);
bool cc_raft_transfer_leader(cc_raft* raft, uint64_t to);
// On any node. Asks for the index that a linearizable read has to wait for; the result is in cc_ready.reads. It may get
// lost: ask again, with another context. No node may use a context twice.
bool cc_raft_read_index(cc_raft* raft, uint64_t context);

cc_ready* cc_raft_take_ready(cc_raft* raft);  // null: nothing to do
void cc_ready_free(cc_ready* ready);

void cc_raft_status(const cc_raft* raft, cc_status* out);
// As known to the leader; false: not a member.
bool cc_raft_progress(const cc_raft* raft, uint64_t id, cc_progress* out);
// Extracts the snapshot that a CC_MESSAGE_SNAPSHOT offers, or returns false for any other message. `out` is valid until
// the next call on this thread.
bool cc_message_snapshot(cc_bytes message, cc_snapshot* out);

#ifdef __cplusplus
}
#endif
