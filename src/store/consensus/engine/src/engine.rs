//! One member of a Raft cluster: a `RawNode` of raft-rs, driven by the rules that it needs.
use std::any::Any;
use std::cell::Cell;
use std::collections::VecDeque;
use std::ffi::CString;
use std::panic::{AssertUnwindSafe, catch_unwind};

use bytes::Bytes;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeV2, Entry, EntryType, HardState, Message, MessageType, Snapshot};
use raft::{Config, INVALID_ID, INVALID_INDEX, ProgressState, RawNode, ReadOnlyOption, Ready, StateRole};

use crate::log_storage::LogStorage;
use crate::rules::{Rule, is_enforced};

/// Drives the Raft state machine of one node. It does no I/O: the caller feeds it ticks and messages, and executes the
/// batches that `take_ready` returns.
pub struct Engine {
    pub node: RawNode<LogStorage>,
    /// State of the random number generator for election timeouts. 0: use that of raft-rs.
    rng_state: u64,
    /// Number of the `Ready` whose snapshot is being written. 0: none.
    pending_snapshot_ready: u64,
    /// The commit index that this leader sent last.
    last_broadcast_commit: u64,
    /// Why the engine failed. Empty: it works.
    pub error: CString,
    pub failed: bool,
}

/// A membership change that was applied, as the application needs it.
pub struct AppliedConfChange {
    /// The encoded `ConfState` after the change.
    pub members: Vec<u8>,
    pub context: Vec<u8>,
}

/// Lists what the caller must persist, send and apply. Once it is on disk, the caller passes `number` to
/// `Engine::on_persisted`.
pub struct ReadyBatch {
    pub number: u64,
    pub vote_changed: bool,
    pub hard_state: HardState,
    pub messages: Vec<Message>,
    /// To be sent when everything here is on disk.
    pub persisted_messages: Vec<Message>,
    pub snapshot: Snapshot,
    pub entries: Vec<Entry>,
    pub committed: Vec<Entry>,
    /// For each membership change in `committed`, in that order.
    pub changes: Vec<AppliedConfChange>,
    pub reads: Vec<raft::ReadState>,
}

impl Engine {
    /// Restores a node from its persisted state. Returns `None` if entries are missing after the snapshot, or if
    /// raft-rs rejects the configuration. A nonzero `seed` makes election timeouts reproducible.
    pub fn restart(
        mut config: Config,
        seed: u64,
        mut hard_state: HardState,
        snapshot: Snapshot,
        mut entries: VecDeque<Entry>,
    ) -> Option<Engine> {
        let index = snapshot.get_metadata().index;
        // Rule: a restarted node has to know that a membership change was committed. In raft-rs members change when the
        // change is applied, so with an older commit index the node would count votes by an old list: two leaders in
        // one term, lost data. The commit index need not be on disk for this: a leader proposes a change only after it
        // applied the one before, so all changes in a log except the last are committed. The caller knows about the
        // last one.
        let changes = entries.iter().rev().filter(|entry| entry.entry_type == EntryType::EntryConfChangeV2);
        let second_to_last = changes.map(|entry| entry.index).nth(1).unwrap_or(0);
        hard_state.commit = hard_state.commit.max(index);
        if is_enforced(Rule::CommittedMembers) {
            hard_state.commit = hard_state.commit.max(second_to_last);
        }

        let mut first = entries.front().map_or(index + 1, |entry| entry.index);
        let mut truncated_term = snapshot.get_metadata().term;
        if first <= index {
            // raft-rs requests the term of the entry before the first, which was deleted. So the first one only
            // provides it.
            truncated_term = entries.pop_front()?.term;
            first += 1;
        }
        if first > index + 1 {
            return None; // entries are missing
        }
        let log =
            LogStorage { hard_state, snapshot, first, truncated_term, entries, snapshot_needed: Cell::new(false) };

        config.applied = index;
        config.max_committed_size_per_ready = 16 << 20;
        config.check_quorum = true;
        config.pre_vote = true;
        config.read_only_option = ReadOnlyOption::Safe;
        config.skip_bcast_commit = true; // see broadcast_commit
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = RawNode::new(&config, log, &logger).ok()?;
        let rng_state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let mut engine = Engine {
            node,
            rng_state,
            pending_snapshot_ready: 0,
            last_broadcast_commit: 0,
            error: CString::default(),
            failed: false,
        };
        engine.randomize_election_timeout();
        Some(engine)
    }

    /// raft-rs draws election timeouts from the thread's random numbers. With a seed a run can be repeated.
    fn randomize_election_timeout(&mut self) {
        let raft = &mut self.node.raft;
        if self.rng_state != 0 && raft.election_elapsed == 0 {
            self.rng_state ^= self.rng_state << 13;
            self.rng_state ^= self.rng_state >> 7;
            self.rng_state ^= self.rng_state << 17;
            let min = raft.election_timeout();
            raft.set_randomized_election_timeout(min + (self.rng_state >> 11) as usize % min);
        }
    }

    /// A panic in raft-rs means that an invariant is broken. It ends this engine, not the process.
    pub fn catch_panic<T>(&mut self, fallback: T, call: impl FnOnce(&mut Self) -> T) -> T {
        if self.failed {
            return fallback;
        }
        let result = catch_unwind(AssertUnwindSafe(|| {
            let value = call(self);
            self.randomize_election_timeout();
            value
        }));
        result.unwrap_or_else(|payload| {
            self.failed = true;
            self.error = to_c_string(panic_message(&*payload));
            fallback
        })
    }

    /// Rule: raft-rs panics when a single voter is elected before its whole log is on disk, or any voter starts an
    /// election while it installs a snapshot. So no election starts here before that.
    fn can_campaign(&self) -> bool {
        let log = &self.node.raft.raft_log;
        // A requested snapshot can end where the log on disk does.
        (log.last_index() == log.persisted && self.pending_snapshot_ready == 0)
            || !is_enforced(Rule::NoTicksBeforePersisted)
    }

    /// Advances the election and heartbeat timers by one tick.
    pub fn tick(&mut self) {
        // A member that has requested a snapshot accepts no entries. In another term the leader may need it to accept
        // some.
        let raft = &mut self.node.raft;
        if raft.pending_request_snapshot != INVALID_INDEX && raft.raft_log.last_term() != raft.term {
            raft.pending_request_snapshot = INVALID_INDEX;
        }
        if self.node.raft.state == StateRole::Leader || self.can_campaign() {
            self.node.tick();
        }
    }

    /// A learner never campaigns: raft-rs checks that only for elections after a timeout.
    pub fn campaign(&mut self) {
        if self.can_campaign() && self.node.raft.promotable() {
            let _ = self.node.campaign(); // an error says only that the node is the leader already
        }
    }

    /// Voters refuse other candidates while they have heard from a leader within the election timeout. This
    /// changes neither term nor vote: a node that was restarted knows no leader either.
    pub fn forget_leader(&mut self, leader: u64) {
        let raft = &mut self.node.raft;
        if raft.state == StateRole::Follower && raft.leader_id == leader {
            raft.leader_id = INVALID_ID;
        }
    }

    /// Has the effect of a heartbeat, or of its response, on the timers. A real response would also make raft-rs send
    /// entries again that are still on their way.
    pub fn record_contact(&mut self, member: u64) {
        let raft = &mut self.node.raft;
        if raft.state == StateRole::Follower && raft.leader_id == member {
            raft.election_elapsed = 0;
        } else if let (StateRole::Leader, Some(progress)) = (raft.state, raft.mut_prs().get_mut(member)) {
            progress.recent_active = true;
        }
    }

    /// Asks the leader for a snapshot, on a follower that still has its log but has lost its state. Returns false if
    /// the caller must try again later.
    pub fn request_snapshot(&mut self) -> bool {
        self.pending_snapshot_ready == 0 && self.node.request_snapshot().is_ok()
    }

    /// Processes an encoded message from the node `from`. Malformed and misaddressed messages are dropped.
    pub fn step(&mut self, from: u64, bytes: &Bytes) {
        // Rule: raft-rs panics when an election is started before a received snapshot is on disk. Messages may be
        // lost at any time, so all are dropped until then.
        if self.pending_snapshot_ready != 0 && is_enforced(Rule::NoMessagesDuringSnapshot) {
            return;
        }
        // The entries of the message share its bytes.
        let Ok(mut message) = Message::parse_from_carllerche_bytes(bytes) else { return };
        if message.request_snapshot != INVALID_INDEX && message.from == from {
            self.handle_snapshot_request(&mut message);
        }
        // A member that has requested a snapshot replaces its whole log, also with an older snapshot that arrives late:
        // it would lose acknowledged entries. Without the request, raft-rs compares the two.
        let raft = &mut self.node.raft;
        let index = message.get_snapshot().get_metadata().index;
        if message.msg_type == MessageType::MsgSnapshot && index < raft.pending_request_snapshot {
            raft.pending_request_snapshot = INVALID_INDEX;
        }
        // Rule: raft-rs does not check the receiver of a message, and may panic. An address may now belong to another
        // node.
        let addressed = message.from == from && message.to == self.node.raft.id;
        if addressed || !is_enforced(Rule::OwnMessagesOnly) {
            let _ = self.node.step(message); // an error says only that the message was ignored
        }
    }

    /// raft-rs takes a higher term, a leader and proposals from any sender, and panics on some malformed messages.
    pub fn is_allowed_from_observer(&self, message: &Message) -> bool {
        let raft = &self.node.raft;
        let max_index = message.index.max(message.reject_hint).max(message.request_snapshot);
        match message.msg_type {
            MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse => {
                message.term == raft.term && max_index <= raft.raft_log.last_index()
            }
            MessageType::MsgReadIndex => {
                let has_context = message.entries.len() == 1 && message.entries[0].data.len() == 8;
                message.term == 0 && has_context && max_index == 0
            }
            _ => false,
        }
    }

    /// Records that all batches up to and including `number` are on disk.
    pub fn on_persisted(&mut self, number: u64) {
        self.node.on_persist_ready(number);
        if self.pending_snapshot_ready != 0 && self.pending_snapshot_ready <= number {
            self.pending_snapshot_ready = 0;
            self.node.advance_apply();
        }
    }

    /// Appends entries to the leader's log. Returns the index of the first one, or 0 if the proposal was dropped.
    pub fn propose(&mut self, entries: Vec<Entry>) -> u64 {
        if self.node.raft.state != StateRole::Leader || entries.is_empty() {
            return 0;
        }
        // After a new connection raft-rs probes a member, and sends its next entries again at each response to a
        // heartbeat, however large they are. A member that has the whole log needs no probe.
        let last = self.node.raft.raft_log.last_index();
        for (_, progress) in self.node.raft.mut_prs().iter_mut() {
            if progress.state == ProgressState::Probe && progress.matched == last {
                progress.become_replicate();
            }
        }
        let count = entries.len() as u64;
        let mut message = Message { msg_type: MessageType::MsgPropose, from: self.node.raft.id, ..Default::default() };
        message.set_entries(entries.into());
        match self.node.step(message) {
            Ok(()) => {
                self.last_broadcast_commit = self.node.raft.raft_log.committed;
                self.node.raft.raft_log.last_index() + 1 - count
            }
            Err(_) => 0,
        }
    }

    /// raft-rs can send a new commit index at once. Here the next entries carry it, if they follow soon enough.
    pub fn broadcast_commit(&mut self) {
        let raft = &mut self.node.raft;
        if raft.state == StateRole::Leader && self.last_broadcast_commit < raft.raft_log.committed {
            self.last_broadcast_commit = raft.raft_log.committed;
            raft.bcast_append();
        }
    }

    /// In a joint configuration (two lists of voters). The leader leaves it by itself.
    fn is_joint(&self) -> bool {
        !self.node.raft.prs().conf().to_conf_state().voters_outgoing.is_empty()
    }

    /// A membership change is in the log and not applied yet, or the cluster is in a joint configuration.
    pub fn has_pending_conf_change(&self) -> bool {
        self.node.raft.has_pending_conf() || self.is_joint()
    }

    /// Proposes a membership change. Returns its log index, or 0 if the proposal was dropped.
    pub fn propose_conf_change(&mut self, change: &ConfChangeV2) -> u64 {
        // During another change raft-rs answers Ok, and appends an empty entry instead.
        if self.has_pending_conf_change() || change.changes.is_empty() {
            return 0;
        }
        let entry_type = EntryType::EntryConfChangeV2;
        self.propose(vec![Entry { entry_type, data: encode(change).into(), ..Default::default() }])
    }

    /// Returns the next batch, or `None` if there is nothing to do. Its committed membership changes are already
    /// applied.
    pub fn take_ready(&mut self) -> Option<ReadyBatch> {
        if !self.node.has_ready() {
            return None;
        }
        let mut ready = self.node.ready();
        let vote_changed = self.store_hard_state(&ready);
        let snapshot = ready.snapshot().clone();
        if !snapshot.is_empty() {
            self.node.mut_store().apply_snapshot(snapshot.clone());
            self.pending_snapshot_ready = ready.number();
        }
        let entries = ready.take_entries();
        self.node.mut_store().append(&entries);
        let mut batch = ReadyBatch {
            number: ready.number(),
            vote_changed,
            hard_state: HardState::default(),
            messages: ready.take_messages(),
            persisted_messages: ready.take_persisted_messages(),
            snapshot,
            entries,
            committed: ready.take_committed_entries(),
            changes: vec![],
            reads: ready.take_read_states(),
        };
        self.node.advance_append_async(ready);
        for message in batch.messages.iter().filter(|message| message.msg_type == MessageType::MsgSnapshot) {
            self.on_snapshot_sent(message.to, message.get_snapshot().get_metadata().index);
        }

        let is_change = |entry: &&Entry| entry.entry_type == EntryType::EntryConfChangeV2;
        for entry in batch.committed.iter().filter(is_change) {
            batch.changes.push(self.apply_conf_change(entry));
        }
        if !batch.committed.is_empty() {
            self.node.advance_apply();
        }
        batch.hard_state = self.node.store().hard_state.clone();
        Some(batch)
    }

    /// A member that needs a snapshot repeats its request until it has installed one, and accepts no entries until
    /// then.
    fn handle_snapshot_request(&mut self, request: &mut Message) {
        let raft = &self.node.raft;
        let Some(progress) = raft.prs().get(request.from) else { return };
        if progress.state == ProgressState::Snapshot {
            request.request_snapshot = INVALID_INDEX; // it was offered one
            return;
        }
        // The member requests everything in its log, and its acknowledgement may be needed to commit that. The
        // acknowledgement can be lost. The request implies it, because it is sent when the log is on disk.
        let same_log = raft.raft_log.term(request.reject_hint).is_ok_and(|term| term == request.log_term);
        if raft.state == StateRole::Leader && request.term == raft.term && same_log {
            let mut acknowledgement = Message { index: request.reject_hint, term: request.term, ..Default::default() };
            acknowledgement.set_msg_type(MessageType::MsgAppendResponse);
            (acknowledgement.from, acknowledgement.to) = (request.from, request.to);
            let _ = self.node.step(acknowledgement);
        }
    }

    /// After a snapshot, raft-rs continues with a member only if its response has a higher index. A member that has
    /// requested the snapshot may already have the log up to there, so it would never continue.
    fn on_snapshot_sent(&mut self, to: u64, index: u64) {
        if let Some(progress) = self.node.raft.mut_prs().get_mut(to) {
            progress.pending_request_snapshot = INVALID_INDEX;
            progress.matched = progress.matched.min(index - 1);
        }
    }

    /// True if term or vote changed. They have to be on disk before any message is sent.
    fn store_hard_state(&mut self, ready: &Ready) -> bool {
        let Some(new) = ready.hs() else { return false };
        let stored = &mut self.node.mut_store().hard_state;
        let vote_changed = (new.term, new.vote) != (stored.term, stored.vote);
        *stored = new.clone();
        vote_changed
    }

    fn apply_conf_change(&mut self, entry: &Entry) -> AppliedConfChange {
        let change = ConfChangeV2::parse_from_bytes(&entry.data).expect("a committed membership change is valid");
        let members = self.node.apply_conf_change(&change).expect("a committed membership change can be applied");
        // Rule: a leader that is no longer a voter steps down. In raft-rs it remains leader, refuses every proposal,
        // and panics when its next entry is on disk.
        let raft = &mut self.node.raft;
        if raft.state != StateRole::Follower && !raft.promotable() && is_enforced(Rule::StepDown) {
            let term = raft.term;
            raft.become_follower(term, 0);
        }
        AppliedConfChange { members: encode(&members), context: change.context.to_vec() }
    }
}

pub fn encode(message: &impl protobuf::Message) -> Vec<u8> {
    message.write_to_bytes().expect("encoding needs only memory")
}

pub fn panic_message(payload: &(dyn Any + Send)) -> &str {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| payload.downcast_ref::<&str>().copied()).unwrap_or("panic without a text")
}

pub fn to_c_string(text: &str) -> CString {
    CString::new(text.replace('\0', " ")).expect("NUL bytes were replaced")
}
