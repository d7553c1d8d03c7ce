//! The log in memory. raft-rs reads it through the trait `Storage`.
use std::cell::Cell;
use std::collections::VecDeque;

use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::util::entry_approximate_size;
use raft::{Error, GetEntriesContext, RaftState, Storage, StorageError};

use crate::rules::{Rule, is_enforced};

/// The entries after the snapshot, and some before its end for followers that lag behind. The latest may not be on disk
/// yet.
pub struct LogStorage {
    pub hard_state: HardState,
    pub snapshot: Snapshot,
    pub first: u64,
    /// Term of the entry before the first.
    pub truncated_term: u64,
    pub entries: VecDeque<Entry>,
    /// raft-rs has requested a snapshot that this log does not have. Reset by `compact`.
    pub snapshot_needed: Cell<bool>,
}

impl LogStorage {
    pub fn last(&self) -> u64 {
        self.first + self.entries.len() as u64 - 1
    }

    /// Replaces what the log has from the index of the first new entry on.
    pub fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first() else { return };
        self.entries.truncate((first.index - self.first) as usize);
        self.entries.extend(entries.iter().cloned());
    }

    /// Replaces the whole log by a snapshot of the leader.
    pub fn apply_snapshot(&mut self, snapshot: Snapshot) {
        self.first = snapshot.get_metadata().index + 1;
        self.truncated_term = snapshot.get_metadata().term;
        self.entries.clear();
        self.snapshot = snapshot;
    }

    /// Stores a local snapshot, and removes the entries that it covers up to and including the index `until`.
    pub fn compact(&mut self, snapshot: Snapshot, until: u64) {
        self.truncate_prefix(until.min(snapshot.get_metadata().index));
        self.snapshot = snapshot;
        self.snapshot_needed.set(false);
    }

    /// Removes the entries up to and including the index `until`.
    pub fn truncate_prefix(&mut self, until: u64) {
        while self.first <= until {
            let Some(entry) = self.entries.pop_front() else { break };
            self.truncated_term = entry.term;
            self.first += 1;
        }
    }
}

fn is_member(members: &ConfState, id: u64) -> bool {
    [&members.voters, &members.learners, &members.voters_outgoing].iter().any(|ids| ids.contains(&id))
}

impl Storage for LogStorage {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.hard_state.clone(), self.snapshot.get_metadata().get_conf_state().clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_bytes: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low < self.first {
            return Err(Error::Store(StorageError::Compacted));
        }
        let (max_bytes, mut bytes) = (max_bytes.into().unwrap_or(u64::MAX), 0);
        let range = (low - self.first) as usize..(high - self.first) as usize;
        let mut out = Vec::with_capacity(range.len().min(256));
        for entry in self.entries.range(range) {
            bytes += entry_approximate_size(entry) as u64;
            if bytes > max_bytes && !out.is_empty() {
                break;
            }
            out.push(entry.clone());
        }
        Ok(out)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index + 1 == self.first {
            Ok(self.truncated_term)
        } else if index < self.first {
            Err(Error::Store(StorageError::Compacted))
        } else {
            let entry = self.entries.get((index - self.first) as usize);
            entry.map(|entry| entry.term).ok_or(Error::Store(StorageError::Unavailable))
        }
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.first)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last())
    }

    fn snapshot(&self, min_index: u64, to: u64) -> raft::Result<Snapshot> {
        // Rule: a receiver drops a snapshot that does not list it as a member, without a response, and the leader would
        // wait for it forever. So the leader needs a newer snapshot first.
        let metadata = self.snapshot.get_metadata();
        let lists_receiver = is_member(metadata.get_conf_state(), to) || !is_enforced(Rule::SnapshotListsReceiver);
        // The following entries may have been deleted. Then the receiver would immediately need another snapshot.
        let is_contiguous = metadata.index + 1 >= self.first;
        if lists_receiver && is_contiguous && metadata.index >= min_index {
            return Ok(self.snapshot.clone());
        }
        self.snapshot_needed.set(true);
        Err(Error::Store(StorageError::SnapshotTemporarilyUnavailable))
    }
}
