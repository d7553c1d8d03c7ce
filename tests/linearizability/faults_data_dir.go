package main

import (
	"math"
	"os"
	"time"
)

// loseDataDir deletes the data directory of a node and starts it again with its old number and address, as
// docs/operators/cluster.md tells operators to. While it receives the log it is killed at random points: it must not vote, or even
// lead, by what it knows then.
func (f *faultInjector) loseDataDir() {
	if !f.tryBeginMemberChange() {
		return
	}
	defer f.endMemberChange()
	first := 0
	if f.randomInt(3) > 0 {
		first = 1 // the node that once was the whole cluster, if it began with one
	}
	for _, n := range f.reservePreferring(first, 1) {
		f.count("directory lost, node starts again under its old number")
		if n.mode == startAlone || f.randomInt(2) == 0 {
			n.mode = startJoining // else raft.peers, as before
		}
		f.cluster.log("node %d loses its directory", n.id)
		n.kill()
		if err := os.RemoveAll(n.dir); err != nil {
			panic(err)
		}
		os.MkdirAll(n.dir, 0o700)
		f.wait(f.randomDuration(0, 1000))
		f.cluster.start(n)
		for kills := f.randomInt(4); kills > 0; kills-- {
			limit := f.randomByteCount()
			before := f.cluster.network.bytesReceived(n.id)
			waitFor(3*time.Second, func() bool { return f.cluster.network.bytesReceived(n.id)-before >= limit })
			f.cluster.log("kill and start node %d after %d bytes from other nodes", n.id, f.cluster.network.bytesReceived(n.id)-before)
			f.count("kill -9 while a lost directory is filled again")
			n.kill()
			f.cluster.start(n)
			f.wait(f.randomDuration(0, 2000))
		}
		f.release(n)
		if f.waitUntil(func() bool { return f.hasCaughtUp(n) }) {
			f.cluster.log("node %d has caught up and votes", n.id)
		}
	}
}

// randomByteCount is between 300 bytes and 30 MB, each order of magnitude as likely as the others.
func (f *faultInjector) randomByteCount() int64 {
	return int64(300 * math.Pow(10, 5*float64(f.randomInt(1000))/1000))
}

// hasCaughtUp tells whether a node that lost its directory is a full member again. An old list of members, in which it
// votes, is among the first that it receives: what counts is the list after everything the leader has applied by now.
func (f *faultInjector) hasCaughtUp(n *node) bool {
	s, ok := f.cluster.status(f.http, n, false)
	if !ok || s.Applied == 0 || s.Leader == 0 {
		return false
	}
	for _, other := range f.cluster.availableNodes() {
		if other.id != s.Leader {
			continue
		}
		leader, ok := f.cluster.status(f.http, other, false)
		if !ok || leader.Role != "leader" || !leader.isVoter(n.id) {
			return false
		}
		return f.waitUntil(func() bool {
			s, ok = f.cluster.status(f.http, n, false)
			return !ok || s.Applied >= leader.Applied
		}) && ok && s.isVoter(n.id)
	}
	return false
}
