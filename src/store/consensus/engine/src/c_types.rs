//! The structures of cc_raft.h, field by field in the same order, and conversions from and to those of raft-rs.
use std::ffi::c_void;
use std::ptr::null;
use std::slice::from_raw_parts;

use bytes::Bytes;
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType, Message, MessageType, Snapshot,
};

use crate::engine::{ReadyBatch, encode};

#[repr(C)]
#[derive(Clone, Copy)]
pub struct CBytes {
    pub data: *const c_void,
    pub size: usize,
}
const NO_BYTES: CBytes = CBytes { data: null(), size: 0 };

#[repr(C)]
pub struct COptions {
    pub id: u64,
    pub election_ticks: u64,
    pub heartbeat_ticks: u64,
    pub max_message_bytes: u64,
    pub max_inflight_messages: u64,
    pub max_uncommitted_bytes: u64,
    pub seed: u64,
}

#[repr(C)]
pub struct CEntry {
    pub index: u64,
    pub term: u64,
    pub kind: u64,
    pub data: CBytes,
    pub members: CBytes,
}

#[repr(C)]
pub struct CSnapshot {
    pub index: u64,
    pub term: u64,
    pub members: CBytes,
    pub data: CBytes,
}

#[repr(C)]
pub struct CMessage {
    pub to: u64,
    pub kind: u64,
    pub bytes: CBytes,
}

#[repr(C)]
pub struct CRead {
    pub index: u64,
    pub context: u64,
}

#[repr(C)]
pub struct CChange {
    pub kind: u64,
    pub id: u64,
}

#[repr(C)]
pub struct CStatus {
    pub role: u64,
    pub term: u64,
    pub vote: u64,
    pub leader: u64,
    pub first: u64,
    pub last: u64,
    pub written: u64,
    pub commit: u64,
    pub applied: u64,
    pub transferee: u64,
    pub election_elapsed: u64,
    pub can_change_membership: bool,
    pub needs_snapshot: bool,
    pub has_committed_in_term: bool,
}

#[repr(C)]
pub struct CMember {
    pub matched: u64,
    pub active: bool,
    pub snapshot: bool,
    pub voter: bool,
    pub learner: bool,
}

/// The pointers refer to `buffers`, which C does not see.
#[repr(C)]
pub struct CReady {
    pub number: u64,
    vote_changed: bool,
    term: u64,
    vote: u64,
    messages: *const CMessage,
    message_count: usize,
    snapshot: CSnapshot,
    entries: *const CEntry,
    entry_count: usize,
    persisted_messages: *const CMessage,
    persisted_message_count: usize,
    committed: *const CEntry,
    committed_count: usize,
    reads: *const CRead,
    read_count: usize,
    buffers: ReadyBuffers,
}

struct ReadyBuffers {
    _batch: ReadyBatch,
    _encoded: Vec<Vec<u8>>,
    _messages: Vec<CMessage>,
    _persisted_messages: Vec<CMessage>,
    _entries: Vec<CEntry>,
    _committed: Vec<CEntry>,
    _reads: Vec<CRead>,
}

/// cc_raft.h allows another thread to read and free a cc_ready.
const _: fn() = || {
    fn is_send<T: Send>() {}
    is_send::<ReadyBatch>();
};

/// A view. It is valid as long as `bytes` is neither changed nor dropped; moving the owner of the heap memory is fine.
pub fn borrow_bytes(bytes: &[u8]) -> CBytes {
    CBytes { data: bytes.as_ptr().cast(), size: bytes.len() }
}

/// # Safety
/// `data` points to `n` values, or `n` is 0.
pub unsafe fn slice<'a, T>(data: *const T, n: usize) -> &'a [T] {
    unsafe { if n == 0 { &[] } else { from_raw_parts(data, n) } }
}

impl CBytes {
    /// # Safety
    /// As of `slice`.
    pub unsafe fn as_slice<'a>(self) -> &'a [u8] {
        unsafe { slice(self.data.cast(), self.size) }
    }

    unsafe fn copy(self) -> Bytes {
        unsafe { Bytes::copy_from_slice(self.as_slice()) }
    }

    /// C has to give them back with cc_bytes_free().
    pub fn leak(bytes: Vec<u8>) -> CBytes {
        borrow_bytes(Box::leak(bytes.into_boxed_slice()))
    }
}

impl CSnapshot {
    /// None: `members` is not a list of members.
    pub unsafe fn to_snapshot(&self) -> Option<Snapshot> {
        unsafe {
            let mut out = Snapshot { data: self.data.copy(), ..Default::default() };
            let metadata = out.mut_metadata();
            metadata.set_conf_state(ConfState::parse_from_bytes(self.members.as_slice()).ok()?);
            metadata.index = self.index;
            metadata.term = self.term;
            Some(out)
        }
    }

    /// `members`: those of the snapshot, encoded. Both have to outlive the view.
    pub fn borrow_from(snapshot: &Snapshot, members: &[u8]) -> CSnapshot {
        let metadata = snapshot.get_metadata();
        CSnapshot {
            index: metadata.index,
            term: metadata.term,
            members: borrow_bytes(members),
            data: borrow_bytes(&snapshot.data),
        }
    }
}

impl CEntry {
    pub unsafe fn to_entry(&self) -> Entry {
        unsafe {
            let is_change = self.kind == EntryType::EntryConfChangeV2 as u64;
            Entry {
                index: self.index,
                term: self.term,
                entry_type: if is_change { EntryType::EntryConfChangeV2 } else { EntryType::EntryNormal },
                data: self.data.copy(),
                ..Default::default()
            }
        }
    }

    fn borrow_from(entry: &Entry) -> CEntry {
        let data = borrow_bytes(&entry.data);
        CEntry { index: entry.index, term: entry.term, kind: entry.entry_type as u64, data, members: NO_BYTES }
    }
}

/// # Safety
/// As of `slice`.
pub unsafe fn to_conf_change(changes: *const CChange, n: usize, context: CBytes) -> ConfChangeV2 {
    unsafe {
        let mut out = ConfChangeV2 { context: context.copy(), ..Default::default() };
        for change in slice(changes, n) {
            let change_type = match change.kind {
                0 => ConfChangeType::AddNode,
                1 => ConfChangeType::RemoveNode,
                _ => ConfChangeType::AddLearnerNode,
            };
            out.changes.push(ConfChangeSingle { change_type, node_id: change.id, ..Default::default() });
        }
        out
    }
}

fn encode_messages(messages: &[Message], encoded: &mut Vec<Vec<u8>>) -> Vec<CMessage> {
    let encode_one = |message: &Message| {
        let bytes = encode(message);
        let kind = (message.msg_type == MessageType::MsgSnapshot) as u64;
        let out = CMessage { to: message.to, kind, bytes: borrow_bytes(&bytes) };
        encoded.push(bytes);
        out
    };
    messages.iter().map(encode_one).collect()
}

fn to_c_read(read: &raft::ReadState) -> Option<CRead> {
    let context = u64::from_be_bytes(read.request_ctx[..].try_into().ok()?);
    Some(CRead { index: read.index, context })
}

impl CReady {
    pub fn new(mut batch: ReadyBatch) -> Box<CReady> {
        let mut encoded = vec![];
        let messages = encode_messages(&batch.messages, &mut encoded);
        let persisted_messages = encode_messages(&batch.persisted_messages, &mut encoded);
        batch.messages.clear(); // their entries are in `encoded` now
        batch.persisted_messages.clear();

        let entries: Vec<CEntry> = batch.entries.iter().map(CEntry::borrow_from).collect();
        let mut committed: Vec<CEntry> = batch.committed.iter().map(CEntry::borrow_from).collect();
        let is_change = |entry: &&mut CEntry| entry.kind == EntryType::EntryConfChangeV2 as u64;
        for (entry, change) in committed.iter_mut().filter(is_change).zip(&batch.changes) {
            entry.members = borrow_bytes(&change.members);
            entry.data = borrow_bytes(&change.context);
        }
        let reads: Vec<CRead> = batch.reads.iter().filter_map(to_c_read).collect();

        let mut snapshot = CSnapshot { index: 0, term: 0, members: NO_BYTES, data: NO_BYTES };
        if !batch.snapshot.is_empty() {
            let members = encode(batch.snapshot.get_metadata().get_conf_state());
            snapshot = CSnapshot::borrow_from(&batch.snapshot, &members);
            encoded.push(members);
        }
        Box::new(CReady {
            number: batch.number,
            vote_changed: batch.vote_changed,
            term: batch.hard_state.term,
            vote: batch.hard_state.vote,
            messages: messages.as_ptr(),
            message_count: messages.len(),
            snapshot,
            entries: entries.as_ptr(),
            entry_count: entries.len(),
            persisted_messages: persisted_messages.as_ptr(),
            persisted_message_count: persisted_messages.len(),
            committed: committed.as_ptr(),
            committed_count: committed.len(),
            reads: reads.as_ptr(),
            read_count: reads.len(),
            buffers: ReadyBuffers {
                _batch: batch,
                _encoded: encoded,
                _messages: messages,
                _persisted_messages: persisted_messages,
                _entries: entries,
                _committed: committed,
                _reads: reads,
            },
        })
    }
}
