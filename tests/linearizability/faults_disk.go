package main

import (
	"sync"
	"syscall"
	"time"
)

// powerFailure takes from nodes what their disk had not confirmed. Their disks stop persisting first, while the network
// still works: what they acknowledge from then on must not depend on these disks.
//
// With one node this is a disk that hangs before its computer fails. Without the disks of a majority nothing may be
// acknowledged at all. Then all nodes are killed, and that majority elects a leader before the others are back: a write
// that was acknowledged all the same is lost for certain.
func (f *faultInjector) powerFailure() {
	var failing, others []*node
	name := "power failure of one node"
	switch f.randomInt(4) {
	case 0:
		failing = f.reserve(1)
	case 1:
		failing, name = f.reserveAll(), "power failure of all nodes"
	default:
		// The leader's own disk works: only the followers can delay, or wrongly allow, an acknowledgement.
		name = "power failure of all followers"
		for _, n := range f.reserveAll() {
			if s, ok := f.cluster.status(f.http, n, false); ok && s.Role == "leader" && len(others) == 0 {
				others = append(others, n)
			} else {
				failing = append(failing, n)
			}
		}
	}
	if len(failing) == 0 {
		return
	}
	f.count(name)
	var stopping sync.WaitGroup
	failures := make([]error, len(failing))
	for i, n := range failing {
		f.cluster.log("the disk of node %d stops persisting", n.id)
		stopping.Add(1)
		go func(i int, n *node) {
			defer stopping.Done()
			failures[i] = n.disk.stopPersisting(n.process.Process.Pid)
		}(i, n)
	}
	// What the leader sends from now on is on no disk of theirs.
	for _, leader := range others {
		for _, n := range failing {
			f.cluster.network.set(leader.id, n.id, rule{hold: true})
		}
	}
	stopping.Wait()
	for _, leader := range others {
		f.running.Add(1)
		go func(leader *node) { defer f.running.Done(); f.burst(leader) }(leader)
		time.Sleep(50 * time.Millisecond) // they become one or two messages to each follower
		for _, n := range failing {
			f.cluster.network.set(leader.id, n.id, rule{})
		}
	}
	time.Sleep(f.randomDuration(50, 2500))
	for _, n := range append(failing, others...) {
		n.signal(syscall.SIGKILL)
	}
	for i, n := range failing {
		<-n.exited
		blocked := int(n.disk.get(syncsBlocked))
		n.blockedSyncs += blocked
		if failures[i] != nil {
			f.cluster.log("node %d is only killed: %v", n.id, failures[i])
		} else if err := n.disk.restore(); err != nil {
			panic(err)
		} else {
			f.cluster.log("power failure of node %d: it loses everything since its disk stopped (%d syncs blocked)", n.id, blocked)
		}
		f.cluster.start(n)
	}
	f.release(failing...)
	if len(others) > 0 {
		f.wait(f.randomDuration(1000, 6000))
	}
	for _, n := range others {
		<-n.exited
		f.cluster.log("start node %d, killed at the same time", n.id)
		f.cluster.start(n)
	}
	f.release(others...)
}

// fillDisk lets nodes run out of space: either they are told so in time (server.min_free_disk), or writes fail.
func (f *faultInjector) fillDisk() {
	maxCount, state, name := 1, int32(noFreeSpaceReported), "disk nearly full"
	if f.randomInt(3) == 0 {
		maxCount = len(f.cluster.availableNodes())
	}
	if f.randomInt(3) > 0 {
		state, name = writesFail, "disk full (ENOSPC)"
	}
	nodes := f.reserve(maxCount)
	for _, n := range nodes {
		f.count(name)
		f.cluster.log("%s: node %d", name, n.id)
		n.disk.set(fullDisk, state)
	}
	f.wait(f.randomDuration(500, 5000))
	for _, n := range nodes {
		n.disk.set(fullDisk, 0)
		f.cluster.log("disk of node %d has space again", n.id)
	}
	for _, n := range nodes {
		f.restartIfExited(n)
	}
	f.release(nodes...)
}

// restartIfExited does what a service manager does for a node that has ended by itself: one that was starting while its disk
// was full says so and ends.
func (f *faultInjector) restartIfExited(n *node) {
	waitFor(30*time.Second, func() bool {
		_, err := f.cluster.request(f.http, time.Second, n, "GET", "/healthz", nil)
		return err == nil || !n.isRunning()
	})
	if !n.isRunning() {
		f.cluster.log("start node %d, which had no space to start", n.id)
		f.cluster.start(n)
	}
}
