//! The functions of cc_raft.h, which says what each one promises. The header is written by hand: change both.
mod c_types;
mod engine;
mod log_storage;
mod rules;

use std::cell::RefCell;
use std::ffi::{c_char, c_void};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{null_mut, slice_from_raw_parts_mut};

use bytes::Bytes;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeV2, ConfState, Entry, HardState, Message, MessageType, Snapshot};
use raft::{Config, ProgressState, SnapshotStatus, StateRole};

use c_types::*;
use engine::{Engine, encode, panic_message, to_c_string};

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_set_panic_hook(hook: Option<extern "C" fn(*const c_char)>) {
    std::panic::set_hook(Box::new(move |panic| {
        let Some(hook) = hook else { return };
        let location = panic.location().map(|at| format!(" ({}:{})", at.file(), at.line())).unwrap_or_default();
        hook(to_c_string(&format!("{}{location}", panic_message(panic.payload()))).as_ptr());
    }));
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_encode_members(voters: *const u64, n: usize, learners: *const u64, m: usize) -> CBytes {
    unsafe { CBytes::leak(encode(&ConfState::from((slice(voters, n).to_vec(), slice(learners, m).to_vec())))) }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_encode_conf_change(changes: *const CChange, n: usize, context: CBytes) -> CBytes {
    unsafe { CBytes::leak(encode(&to_conf_change(changes, n, context))) }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_conf_change_context(data: CBytes) -> CBytes {
    unsafe {
        CBytes::leak(
            ConfChangeV2::parse_from_bytes(data.as_slice()).map(|change| change.context.to_vec()).unwrap_or_default(),
        )
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_bytes_free(bytes: CBytes) {
    unsafe {
        if !bytes.data.is_null() {
            drop(Box::from_raw(slice_from_raw_parts_mut(bytes.data as *mut u8, bytes.size)));
        }
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_for_each_member(
    members: CBytes,
    context: *mut c_void,
    visit: extern "C" fn(*mut c_void, u64, bool, bool),
) {
    unsafe {
        let Ok(members) = ConfState::parse_from_bytes(members.as_slice()) else { return };
        members.voters.iter().for_each(|id| visit(context, *id, true, false));
        members.learners.iter().for_each(|id| visit(context, *id, false, false));
        members.voters_outgoing.iter().for_each(|id| visit(context, *id, false, true));
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_new(
    options: &COptions,
    term: u64,
    vote: u64,
    commit: u64,
    snapshot: &CSnapshot,
    entries: *const CEntry,
    n: usize,
) -> *mut Engine {
    unsafe {
        let config = Config {
            id: options.id,
            election_tick: options.election_ticks as usize,
            heartbeat_tick: options.heartbeat_ticks as usize,
            max_size_per_msg: options.max_message_bytes,
            max_inflight_msgs: options.max_inflight_messages as usize,
            max_uncommitted_size: options.max_uncommitted_bytes,
            ..Default::default()
        };
        let hard_state = HardState { term, vote, commit, ..Default::default() };
        let restart = || {
            let entries = slice(entries, n).iter().map(|entry| entry.to_entry()).collect();
            Engine::restart(config, options.seed, hard_state, snapshot.to_snapshot()?, entries)
        };
        match catch_unwind(AssertUnwindSafe(restart)) {
            Ok(Some(engine)) => Box::into_raw(Box::new(engine)),
            _ => null_mut(),
        }
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_free(engine: *mut Engine) {
    unsafe {
        if !engine.is_null() {
            drop(Box::from_raw(engine));
        }
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_error(engine: &Engine) -> *const c_char {
    engine.error.as_ptr()
}

/// Calls `operation`. False: the engine has failed, now or before.
fn run(engine: &mut Engine, operation: impl FnOnce(&mut Engine)) -> bool {
    engine.catch_panic(false, |engine| {
        operation(engine);
        true
    })
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_tick(engine: &mut Engine) -> bool {
    run(engine, Engine::tick)
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_campaign(engine: &mut Engine) -> bool {
    run(engine, Engine::campaign)
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_forget_leader(engine: &mut Engine, leader: u64) -> bool {
    run(engine, |engine| engine.forget_leader(leader))
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_report_alive(engine: &mut Engine, member: u64) -> bool {
    run(engine, |engine| engine.record_contact(member))
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_request_snapshot(engine: &mut Engine) -> bool {
    engine.catch_panic(false, Engine::request_snapshot)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_step(engine: &mut Engine, from: u64, message: CBytes) -> bool {
    unsafe {
        let bytes = Bytes::copy_from_slice(message.as_slice());
        run(engine, |engine| engine.step(from, &bytes))
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_allows_from_observer(engine: &Engine, message: CBytes) -> bool {
    unsafe {
        Message::parse_from_bytes(message.as_slice()).is_ok_and(|message| engine.is_allowed_from_observer(&message))
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_on_persisted(engine: &mut Engine, number: u64) -> bool {
    run(engine, |engine| engine.on_persisted(number))
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_report_unreachable(engine: &mut Engine, member: u64) -> bool {
    run(engine, |engine| engine.node.report_unreachable(member))
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_report_snapshot(engine: &mut Engine, member: u64, arrived: bool) -> bool {
    let status = if arrived { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
    run(engine, |engine| engine.node.report_snapshot(member, status))
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_compact(engine: &mut Engine, snapshot: &CSnapshot, until: u64) -> bool {
    unsafe {
        let snapshot = snapshot.to_snapshot();
        run(engine, |engine| {
            if let Some(snapshot) = snapshot {
                engine.node.mut_store().compact(snapshot, until);
            }
        })
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_evict_applied(engine: &mut Engine) -> bool {
    run(engine, |engine| {
        let log = &engine.node.raft.raft_log;
        let until = log.applied.min(log.persisted);
        engine.node.mut_store().truncate_prefix(until);
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_propose(engine: &mut Engine, commands: *const CBytes, n: usize) -> u64 {
    unsafe {
        let to_entry = |data: &CBytes| Entry { data: Bytes::copy_from_slice(data.as_slice()), ..Default::default() };
        let entries = slice(commands, n).iter().map(to_entry).collect();
        engine.catch_panic(0, |engine| engine.propose(entries))
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_raft_propose_conf_change(
    engine: &mut Engine,
    changes: *const CChange,
    n: usize,
    context: CBytes,
) -> u64 {
    unsafe {
        let change = to_conf_change(changes, n, context);
        engine.catch_panic(0, |engine| engine.propose_conf_change(&change))
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_announce_commit(engine: &mut Engine) -> bool {
    run(engine, Engine::broadcast_commit)
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_transfer_leader(engine: &mut Engine, to: u64) -> bool {
    run(engine, |engine| engine.node.transfer_leader(to))
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_read_index(engine: &mut Engine, context: u64) -> bool {
    run(engine, |engine| engine.node.read_index(context.to_be_bytes().to_vec()))
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_take_ready(engine: &mut Engine) -> *mut CReady {
    engine.catch_panic(null_mut(), |engine| {
        engine.take_ready().map_or(null_mut(), |batch| Box::into_raw(CReady::new(batch)))
    })
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_ready_free(ready: *mut CReady) {
    unsafe {
        if !ready.is_null() {
            drop(Box::from_raw(ready));
        }
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_status(engine: &Engine, out: &mut CStatus) {
    let raft = &engine.node.raft;
    let is_leader = raft.state == StateRole::Leader && !engine.failed;
    *out = CStatus {
        role: if engine.failed { 0 } else { raft.state as u64 },
        term: raft.term,
        vote: raft.vote,
        leader: raft.leader_id,
        first: engine.node.store().first,
        last: raft.raft_log.last_index(),
        written: raft.raft_log.persisted,
        commit: raft.raft_log.committed,
        applied: raft.raft_log.applied,
        transferee: raft.lead_transferee.unwrap_or(0),
        election_elapsed: raft.election_elapsed as u64,
        can_change_membership: is_leader && !engine.has_pending_conf_change() && raft.lead_transferee.is_none(),
        needs_snapshot: engine.node.store().snapshot_needed.get(),
        has_committed_in_term: is_leader && raft.commit_to_current_term(),
    };
}

#[unsafe(no_mangle)]
pub extern "C" fn cc_raft_progress(engine: &Engine, id: u64, out: &mut CMember) -> bool {
    let members = engine.node.raft.prs();
    let Some(progress) = members.get(id) else { return false };
    *out = CMember {
        matched: progress.matched,
        active: progress.recent_active,
        snapshot: progress.state == ProgressState::Snapshot,
        voter: members.conf().voters().contains(id),
        learner: members.conf().learners().contains(&id),
    };
    true
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn cc_message_snapshot(message: CBytes, out: &mut CSnapshot) -> bool {
    unsafe {
        thread_local!(static BUFFERS: RefCell<(Snapshot, Vec<u8>)> = RefCell::default());
        let Ok(mut message) = Message::parse_from_bytes(message.as_slice()) else { return false };
        if message.msg_type != MessageType::MsgSnapshot {
            return false;
        }
        let snapshot = message.take_snapshot();
        let members = encode(snapshot.get_metadata().get_conf_state());
        BUFFERS.with_borrow_mut(|buffers| {
            *buffers = (snapshot, members);
            *out = CSnapshot::borrow_from(&buffers.0, &buffers.1);
        });
        true
    }
}
