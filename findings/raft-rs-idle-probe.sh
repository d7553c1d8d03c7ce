#!/usr/bin/env bash
# After report_unreachable() a Raft leader probes a follower: one message at a time, until one is acknowledged. One expects that a
# follower which has the whole log, and answers each heartbeat, is out of that state at once. In etcd's Go library 3.6.0 it is. In the
# crate raft 0.7.0, its port, it stays there for as long as the group is idle. The next entry is then sent again at each answer to a
# heartbeat, until the first copy is acknowledged.
# For a configuration center, which is idle most of the time: after any reconnect, a large import crosses a thin link several times.
# Seen:
#   raft v0.7.0
#   after 5 answered heartbeats: Probe
#   copies of the next entry after 5 more: 6
#   go.etcd.io/raft/v3 v3.6.0
#   after 5 answered heartbeats: StateReplicate
#   copies of the next entry after 5 more: 1
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

mkdir src
cat > Cargo.toml <<'TOML'
[package]
name = "surprise"
version = "0.1.0"
edition = "2021"

[dependencies]
raft = { version = "=0.7.0", default-features = false, features = ["protobuf-codec"] }
slog = "=2.7.0"
TOML
cat > src/main.rs <<'RUST'
use raft::{eraftpb::*, storage::MemStorage, Config, RawNode};

// Returns how many messages carry the entry "import".
fn work(node: &mut RawNode<MemStorage>) -> raft::Result<usize> {
    let mut sent = vec![];
    while node.has_ready() {
        let mut ready = node.ready();
        node.mut_store().wl().append(ready.entries())?;
        sent.extend(ready.take_messages());
        sent.extend(node.advance(ready).take_messages());
    }
    Ok(sent.iter().filter(|message| message.entries.iter().any(|entry| entry.data == "import")).count())
}

fn node_2_says(node: &mut RawNode<MemStorage>, what: MessageType, index: u64) -> raft::Result<usize> {
    let mut message = Message { from: 2, to: 1, term: 1, index, ..Default::default() };
    message.set_msg_type(what);
    node.step(message)?;
    work(node)
}

fn main() -> raft::Result<()> {
    let log = slog::Logger::root(slog::Discard, slog::o!());
    let mut node = RawNode::new(&Config::new(1), MemStorage::new_with_conf_state((vec![1, 2], vec![])), &log)?;
    node.campaign()?;
    work(&mut node)?;
    node_2_says(&mut node, MessageType::MsgRequestVoteResponse, 0)?;
    node_2_says(&mut node, MessageType::MsgAppendResponse, 1)?; // it has the whole log
    node.report_unreachable(2);
    for _ in 0..5 {
        node_2_says(&mut node, MessageType::MsgHeartbeatResponse, 0)?;
    }
    println!("after 5 answered heartbeats: {:?}", node.raft.prs().get(2).unwrap().state);
    node.propose(vec![], "import".into())?;
    let mut copies = work(&mut node)?;
    for _ in 0..5 {
        copies += node_2_says(&mut node, MessageType::MsgHeartbeatResponse, 0)?;
    }
    println!("copies of the next entry after 5 more: {copies}");
    Ok(())
}
RUST
cat > main.go <<'GO'
package main

import (
	"fmt"
	"io"
	"log"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

func main() {
	raft.SetLogger(&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)})
	group := raft.NewMemoryStorage()
	group.ApplySnapshot(raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{
		Index: 1, Term: 1, ConfState: raftpb.ConfState{Voters: []uint64{1, 2}}}})
	node, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: group, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256})
	if err != nil {
		log.Fatal(err)
	}
	copies := 0
	node2Says := func(what raftpb.MessageType, index uint64) {
		node.Step(raftpb.Message{Type: what, From: 2, To: 1, Term: node.BasicStatus().Term, Index: index})
	}
	work := func() {
		for node.HasReady() {
			ready := node.Ready()
			group.Append(ready.Entries)
			node.Advance(ready)
			for _, message := range ready.Messages {
				if message.Type == raftpb.MsgApp && len(message.Entries) == 0 && copies == 0 {
					node2Says(raftpb.MsgAppResp, message.Index) // the crate sends no such probe
				}
				if len(message.Entries) > 0 && string(message.Entries[0].Data) == "import" {
					copies++
				}
			}
		}
	}
	answerHeartbeats := func() {
		for i := 0; i < 5; i++ {
			node2Says(raftpb.MsgHeartbeatResp, 0)
			work()
		}
	}
	node.Campaign()
	work()
	node2Says(raftpb.MsgVoteResp, 0)
	work()
	node2Says(raftpb.MsgAppResp, 2) // it has the whole log
	work()
	node.ReportUnreachable(2)
	answerHeartbeats()
	fmt.Println("after 5 answered heartbeats:", node.Status().Progress[2].State)
	node.Propose([]byte("import"))
	work()
	answerHeartbeats()
	fmt.Println("copies of the next entry after 5 more:", copies)
}
GO
go mod init surprise
go get go.etcd.io/raft/v3@v3.6.0

{
    cargo tree --depth 0 -p raft
    cargo run
    go list -m go.etcd.io/raft/v3
    go run .
} | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
