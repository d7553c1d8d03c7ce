//! Rules that raft-rs needs from its caller and does not check. Without one of them clusters lose data or stop.
//!
//! With the feature `breakable-rules` a test can break them, one at a time, to show that the simulation notices.
//! Without that feature `is_enforced` is always true, and the compiler removes the checks.

#[derive(Clone, Copy)]
#[repr(u32)]
pub enum Rule {
    /// After a restart, membership changes in the log are known to be committed, except the last one.
    CommittedMembers = 0,
    /// A snapshot is sent only to a member that it lists.
    SnapshotListsReceiver = 1,
    /// A leader that is no longer a voter steps down.
    StepDown = 2,
    /// No messages are processed while a received snapshot is being written.
    NoMessagesDuringSnapshot = 3,
    /// No ticks for a follower while entries are being written.
    NoTicksBeforePersisted = 4,
    /// Messages for another node are dropped.
    OwnMessagesOnly = 5,
}

#[cfg(not(feature = "breakable-rules"))]
#[inline(always)]
pub fn is_enforced(_: Rule) -> bool {
    true
}

#[cfg(feature = "breakable-rules")]
pub use breakable::is_enforced;

#[cfg(feature = "breakable-rules")]
mod breakable {
    use super::Rule;
    use std::sync::atomic::{AtomicU32, Ordering};

    static BROKEN: AtomicU32 = AtomicU32::new(u32::MAX);

    pub fn is_enforced(rule: Rule) -> bool {
        BROKEN.load(Ordering::Relaxed) != rule as u32
    }

    /// Breaks the rule with this number, in all engines of the process. See simulation.h.
    #[unsafe(no_mangle)]
    pub extern "C" fn cc_raft_break_rule(rule: u32) {
        BROKEN.store(rule, Ordering::Relaxed);
    }
}
