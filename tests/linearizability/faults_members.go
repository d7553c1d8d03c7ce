package main

import (
	"fmt"
	"os"
)

// tryBeginMemberChange is false while another fault changes the members: the cluster must recover from one before the next.
func (f *faultInjector) tryBeginMemberChange() bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.changingMembers {
		return false
	}
	f.changingMembers = true
	return true
}

func (f *faultInjector) endMemberChange() {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.changingMembers = false
}

func (f *faultInjector) transferLeadership() {
	target, others := f.pickTarget()
	if others == nil {
		return
	}
	f.cluster.log("transfer leadership to node %d", target)
	if f.requestAnyNode("POST", "/v1/cluster/transfer", fmt.Sprintf(`{"to":%d}`, target), 1, 200) {
		f.count("leadership transfer")
	} else {
		f.count("leadership transfer, not confirmed")
	}
}

func (f *faultInjector) removeMember(n *node) {
	f.waitUntil(func() bool { return f.requestAnyNode("DELETE", memberPath(n.id), "", 1, 200, 404) })
	f.cluster.log("node %d is removed from the group", n.id)
}

// addMember starts a node with a new number and waits until it votes.
func (f *faultInjector) addMember() {
	n := f.cluster.add(startJoining)
	f.cluster.mutex.Lock()
	n.reserved = true
	f.cluster.mutex.Unlock()
	f.cluster.log("add node %d", n.id)
	if !f.waitUntil(func() bool {
		return f.requestAnyNode("POST", "/v1/cluster/members", fmt.Sprintf(`{"node":%d,"address":"%s"}`, n.id, n.address), 1, 200, 409)
	}) {
		return
	}
	f.cluster.start(n)
	f.release(n)
	if f.waitUntil(func() bool { return f.isVoter(n.id) }) {
		f.cluster.log("node %d votes", n.id)
	}
}

func (f *faultInjector) isVoter(id int) bool {
	for _, n := range f.cluster.availableNodes() {
		if s, ok := f.cluster.status(f.http, n, false); ok && s.Leader != 0 && s.isVoter(id) {
			return true
		}
	}
	return false
}

// replaceMember exchanges a node for a new one with another number.
func (f *faultInjector) replaceMember() {
	if !f.tryBeginMemberChange() {
		return
	}
	defer f.endMemberChange()
	if f.randomInt(2) == 0 {
		f.count("node added, another removed")
		f.addMember()
		for _, n := range f.reserve(1) {
			f.removeMember(n)
			f.wait(f.randomDuration(0, 4000)) // it does not know, and continues to serve
			f.cluster.setUnavailable(n)
			n.kill()
			n.proxy.Close()
		}
		return
	}
	for _, n := range f.reserve(1) {
		f.count("directory lost, node replaced under a new number")
		f.cluster.log("node %d loses its directory and does not come back", n.id)
		f.cluster.setUnavailable(n)
		n.kill()
		os.RemoveAll(n.dir)
		f.removeMember(n)
		n.proxy.Close()
		f.addMember()
	}
}

func (f *faultInjector) demote() {
	if !f.tryBeginMemberChange() {
		return
	}
	defer f.endMemberChange()
	target, others := f.pickTarget()
	if len(others) < 2 {
		return
	}
	f.count("vote removed and given back")
	f.cluster.log("node %d becomes an observer", target)
	f.demoted.Store(target, true)
	f.requestAnyNode("PUT", memberPath(target), `{"membership":"observer"}`, 5, 200, 404)
	f.wait(f.randomDuration(0, 2000))
	f.waitUntil(func() bool { return f.promote(target) })
	f.waitUntil(func() bool { return f.isVoter(target) })
	f.cluster.log("node %d votes again", target)
}

func (f *faultInjector) promote(id int) bool {
	return f.requestAnyNode("PUT", memberPath(id), `{"membership":"voter"}`, 1, 200, 404, 409)
}

func memberPath(id int) string { return fmt.Sprintf("/v1/cluster/members/%d", id) }
