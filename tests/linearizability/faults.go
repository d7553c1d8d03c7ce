package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"net/http"
	"strings"
	"sync"
	"time"
)

// faultInjector injects up to `concurrency` faults at the same time. What it does follows from the seed, as far as timing allows.
type faultInjector struct {
	cluster         *cluster
	random          *rand.Rand
	http            *http.Client
	mutex           sync.Mutex
	counts          map[string]int
	changingMembers bool // the members, or the only copy of what one has, are being changed: one at a time
	reservingAll    bool // a fault waits for all nodes: other faults get none; guarded by cluster.mutex
	concurrency     int
	running         sync.WaitGroup
	demoted         sync.Map        // ids of nodes whose vote was to be removed: a request that got no answer may do it later
	burst           func(*node)     // sends several writes to one node at the same time
	end             <-chan struct{} // no new faults, and running ones end early
	abort           chan struct{}   // nothing is waited for any more
}

type fault struct {
	name   string
	weight int
	inject func()
}

func (f *faultInjector) enabledFaults() []fault {
	kinds := []fault{
		{"directory lost", 9, f.loseDataDir},
		{"kill", 18, f.kill}, {"kill all", 8, f.killAll}, {"restart", 6, f.restart}, {"pause", 14, f.pause},
		{"cut", 28, f.partition}, {"delay", 9, f.delay}, {"transfer", 9, f.transferLeadership},
		{"replace", 9, f.replaceMember}, {"lag", 8, f.lag}, {"demote", 3, f.demote},
	}
	if f.cluster.options.preload != "" {
		kinds = append(kinds, fault{"power failure", 18, f.powerFailure}, fault{"full disk", 8, f.fillDisk})
	}
	var chosen []fault
	for _, k := range kinds {
		if strings.Contains(k.name, f.cluster.options.only) {
			chosen = append(chosen, k)
		}
	}
	return chosen
}

// schedule returns the order of faults: first the ones that need a whole round's time, then all of them by weight.
func (f *faultInjector) schedule() []fault {
	var first, rest []fault
	for _, k := range f.enabledFaults() {
		if k.name == "directory lost" || k.name == "power failure" || k.name == "full disk" {
			first = append(first, k)
		}
		for i := 0; i < k.weight; i++ {
			rest = append(rest, k)
		}
	}
	f.random.Shuffle(len(first), func(i, j int) { first[i], first[j] = first[j], first[i] })
	f.random.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	return append(first, rest...)
}

func (f *faultInjector) run() {
	slots := make(chan struct{}, f.concurrency)
	order := f.schedule()
	for i := 0; len(order) > 0; i++ {
		select {
		case <-f.end:
			f.running.Wait()
			return
		case <-time.After(f.randomDuration(100, 1000)):
		}
		select {
		case <-f.end:
			continue
		case slots <- struct{}{}:
		}
		inject := order[i%len(order)].inject
		f.running.Add(1)
		go func() {
			defer f.running.Done()
			defer func() { <-slots }()
			inject()
		}()
	}
}

func (f *faultInjector) randomDuration(minMs, maxMs int) time.Duration {
	return time.Duration(minMs+f.randomInt(maxMs-minMs)) * time.Millisecond
}

func (f *faultInjector) randomInt(n int) int {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.random.Intn(n)
}

func (f *faultInjector) count(name string) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.counts[name]++
}

// wait returns after a fault's duration, or when the round ends.
func (f *faultInjector) wait(d time.Duration) {
	select {
	case <-f.end:
	case <-time.After(d):
	}
}

// waitUntil waits for a condition that holds sooner or later, however slow the machine is. It returns false when the round
// is given up.
func (f *faultInjector) waitUntil(condition func() bool) bool {
	for !condition() {
		select {
		case <-f.abort:
			return false
		case <-time.After(100 * time.Millisecond):
		}
	}
	return true
}

// reserve returns up to `maxCount` nodes that no other fault works on; if one of them leads it comes first every other time.
// The caller releases them.
func (f *faultInjector) reserve(maxCount int) []*node {
	return f.reservePreferring(f.maybeLeaderID(), maxCount)
}

// reservePreferring does the same, and prefers the node with the number `first`.
func (f *faultInjector) reservePreferring(first, maxCount int) []*node {
	c := f.cluster
	c.mutex.Lock()
	defer c.mutex.Unlock()
	var free []*node
	for _, n := range c.nodes {
		if n.available && !n.reserved && !f.reservingAll {
			free = append(free, n)
		}
	}
	f.mutex.Lock()
	f.random.Shuffle(len(free), func(i, j int) { free[i], free[j] = free[j], free[i] })
	f.mutex.Unlock()
	for i, n := range free {
		if n.id == first {
			free[0], free[i] = free[i], free[0]
		}
	}
	if len(free) > maxCount {
		free = free[:maxCount]
	}
	for _, n := range free {
		n.reserved = true
	}
	return free
}

// reserveAll waits until no other fault works on any node, and returns all of them in random order; none when the round
// ends, or when another fault waits already.
func (f *faultInjector) reserveAll() (nodes []*node) {
	c := f.cluster
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if f.reservingAll {
		return nil
	}
	f.reservingAll = true
	defer func() { f.reservingAll = false }()
	for {
		nodes = nil
		free := true
		for _, n := range c.nodes {
			free = free && !n.reserved
			if n.available {
				nodes = append(nodes, n)
			}
		}
		if free {
			break
		}
		c.mutex.Unlock()
		f.wait(20 * time.Millisecond)
		c.mutex.Lock()
		select {
		case <-f.end:
			return nil
		default:
		}
	}
	for _, n := range nodes {
		n.reserved = true
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

func (f *faultInjector) release(nodes ...*node) {
	f.cluster.mutex.Lock()
	defer f.cluster.mutex.Unlock()
	for _, n := range nodes {
		n.reserved = false
	}
}

// maybeLeaderID returns the number of the node that leads, or 0.
func (f *faultInjector) maybeLeaderID() int {
	nodes := f.cluster.availableNodes()
	if f.randomInt(2) == 0 || len(nodes) == 0 {
		return 0
	}
	s, _ := f.cluster.status(f.http, nodes[f.randomInt(len(nodes))], false)
	return s.Leader
}

// pickTarget returns a node and all others, for faults of the network.
func (f *faultInjector) pickTarget() (int, []int) {
	nodes := f.cluster.availableNodes()
	if len(nodes) < 2 {
		return 0, nil
	}
	target, leader := nodes[f.randomInt(len(nodes))], f.maybeLeaderID()
	for _, n := range nodes {
		if n.id == leader {
			target = n
		}
	}
	var others []int
	for _, n := range nodes {
		if n != target {
			others = append(others, n.id)
		}
	}
	return target.id, others
}

// requestAnyNode sends a request to random nodes until one answers with one of the expected codes.
func (f *faultInjector) requestAnyNode(method, path, body string, attempts int, expected ...int) bool {
	for i := 0; i < attempts; i++ {
		if nodes := f.cluster.availableNodes(); len(nodes) > 0 {
			n := nodes[f.randomInt(len(nodes))]
			resp, err := f.cluster.request(f.http, 4*time.Second, n, method, path, []byte(body), "Content-Type", "application/json")
			if err == nil {
				for _, code := range expected {
					if resp.status == code {
						return true
					}
				}
				if resp.status < 500 {
					f.cluster.log("  %s %s %s at node %d: %d %s", method, path, body, n.id, resp.status, resp.body)
				}
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
	return false
}

// awaitHealthy ends all faults of the network and disks, and waits until all nodes run, vote and accept writes.
func (f *faultInjector) awaitHealthy(timeout time.Duration) error {
	f.cluster.network.clear()
	reason := ""
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if reason = f.unhealthyReason(); reason == "" {
			return nil
		}
		if strings.Contains(reason, "has ended") {
			break
		}
	}
	return fmt.Errorf("the group did not recover within %v after the last fault: %s", timeout, reason)
}

func (f *faultInjector) unhealthyReason() string {
	nodes := f.cluster.availableNodes()
	for _, n := range nodes {
		if !n.isRunning() {
			return fmt.Sprintf("the process of node %d has ended (%v)", n.id, n.process.ProcessState)
		}
		resp, err := f.cluster.request(f.http, 5*time.Second, n, "GET", "/readyz?for=writes", nil)
		if err != nil || resp.status != 200 {
			return fmt.Sprintf("node %d is not ready for writes: %v %s", n.id, err, resp.body)
		}
		s, ok := f.cluster.status(f.http, n, false)
		if !ok || s.Leader == 0 || len(s.Members) != len(nodes) {
			text, _ := json.Marshal(s)
			return fmt.Sprintf("node %d should see a leader and %d members; its status is %s", n.id, len(nodes), text)
		}
		for _, m := range s.Members {
			if _, demoted := f.demoted.Load(m.Node); demoted && m.Membership == "observer" {
				f.cluster.log("node %d is an observer by a request that was done late, and gets its vote back", m.Node)
				f.promote(m.Node)
			}
			if m.Membership != "voter" {
				return fmt.Sprintf("node %d is %s, not voter", m.Node, m.Membership)
			}
		}
	}
	return ""
}
