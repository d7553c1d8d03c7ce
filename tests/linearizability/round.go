package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// recoveryTimeout ends a round that hangs. A slow machine needs less.
const recoveryTimeout = 2 * time.Minute

// minOpsPerSecond is the number of operations that a round needs for each of its seconds: with few, nearly every history is
// linearizable. On a busy machine a round lasts longer, until it has them.
const minOpsPerSecond = 50

type options struct {
	binary, preload, only string
	seed                  int64
	duration              time.Duration
	keep                  bool
}

// round is one cluster of nodes, with its clients, and what happens to them.
type round struct {
	options   options
	dir       string
	cluster   *cluster
	faults    *faultInjector
	history   *history
	addresses []string
	watchers  []*watcher
	events    eventLog
}

func runRound(options options) (res result) {
	dir, err := os.MkdirTemp("", "linearizability-")
	if err != nil {
		panic(err)
	}
	random := rand.New(rand.NewSource(options.seed))
	r := &round{options: options, dir: dir, history: newHistory()}
	r.events.open(filepath.Join(dir, "faults.log"), r.history.startedAt)
	defer r.events.close()
	// A third of the clusters begins with one node and a log that is not compacted: a node that gets the log from its beginning
	// reads for some time that the first node is the whole cluster.
	startsAlone := options.seed%3 == 1
	r.cluster = &cluster{options: options, dir: dir, network: newNetwork(), ports: newPortAllocator(), log: r.events.add}
	if !startsAlone {
		r.cluster.snapshotEntries = 200
	}
	// Half of the clusters take their states for large ones, and rely on state.db.
	if options.seed%2 == 0 {
		r.cluster.copiedState = 1 << 30
	}
	r.faults = &faultInjector{cluster: r.cluster, random: random, http: newHTTPClient(), counts: map[string]int{}, concurrency: 1 + int(options.seed%3),
		abort: make(chan struct{})}
	defer func() {
		r.cluster.close()
		if len(res.violations) == 0 && !options.keep {
			os.RemoveAll(dir)
		}
	}()
	if err := r.formCluster(startsAlone); err != nil {
		r.history.addViolation("%v", err)
		return r.result(verdict{}, nil)
	}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		r.addresses = append(r.addresses, prefix+name+".txt")
	}
	stopClients := r.startClients(8)
	stopWatchers := r.startWatchers()
	r.faults.burst = r.burst
	recoveryErr := r.injectFaults()
	time.Sleep(time.Second) // the recovered cluster under load
	stopClients()
	if recoveryErr != nil {
		r.history.addViolation("%v", recoveryErr)
	}

	releases := r.readAll(recoveryErr == nil)
	if recoveryErr == nil {
		r.awaitWatchers(releases)
		r.compareNodes()
	}
	stopWatchers()
	return r.check(releases)
}

func (r *round) formCluster(startsAlone bool) error {
	c := r.cluster
	if startsAlone {
		c.start(c.add(startAlone))
	} else {
		c.bootstrap()
	}
	if !waitFor(recoveryTimeout, func() bool { return c.login(r.faults.http) }) {
		return fmt.Errorf("the group does not form: no node accepts a login")
	}
	r.faults.fillLog(40) // a node that gets the log needs some time for it, or a snapshot
	for startsAlone && len(c.nodes) < 3 {
		r.faults.addMember()
	}
	r.events.add("the group of 3 is complete")
	return r.faults.awaitHealthy(recoveryTimeout)
}

func (r *round) startClients(count int) (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	for i := 0; i < count; i++ {
		c := r.client(i)
		running.Add(1)
		go func() { defer running.Done(); c.run(stopped) }()
	}
	return func() { close(stopped); running.Wait() }
}

func (r *round) client(id int) *client {
	return &client{id: id, random: rand.New(rand.NewSource(r.options.seed*100 + int64(id))), http: newHTTPClient(), cluster: r.cluster,
		history: r.history, addresses: r.addresses}
}

// burst publishes something on each config at one node.
func (r *round) burst(n *node) {
	var running sync.WaitGroup
	for i := 0; i < 2*len(r.addresses); i++ {
		c := r.client(200 + i)
		c.pinnedNode = n
		running.Add(1)
		go func(address string) { defer running.Done(); c.runOperation("publish", address) }(r.addresses[i%len(r.addresses)])
	}
	running.Wait()
}

func (r *round) startWatchers() (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	start := func(name string, watch func(*watcher, *node) bool, addresses ...string) {
		w := &watcher{name: name, addresses: addresses, random: rand.New(rand.NewSource(r.options.seed*100 + 50 + int64(len(r.watchers)))), http: newHTTPClient(),
			cluster: r.cluster, history: r.history, last: map[string]int64{}}
		r.watchers = append(r.watchers, w)
		running.Add(1)
		go func() { defer running.Done(); w.run(stopped, watch) }()
	}
	start("long poll of a", (*watcher).pollOne, r.addresses[0])
	start("long poll of b", (*watcher).pollOne, r.addresses[1])
	start("long poll of all", (*watcher).pollAll, r.addresses...)
	start("stream of c", (*watcher).stream, r.addresses[2])
	start("stream of all", (*watcher).stream, r.addresses...)
	start("second stream of all", (*watcher).stream, r.addresses...)
	return func() { close(stopped); running.Wait() }
}

// injectFaults returns when the cluster has recovered from the last fault, or why it did not.
func (r *round) injectFaults() error {
	end, done := make(chan struct{}), make(chan struct{})
	r.faults.end = end
	go func() { r.faults.run(); close(done) }()
	time.Sleep(r.options.duration)
	minOps := int(minOpsPerSecond * r.options.duration.Seconds())
	if !waitFor(5*time.Minute, func() bool { return r.history.count() >= minOps }) {
		r.history.addViolation("only %d operations, too few to check", r.history.count())
	}
	close(end)
	r.cluster.network.clear()
	r.events.add("no more faults")
	select {
	case <-done:
	case <-time.After(recoveryTimeout):
		err := fmt.Errorf("a change of members, or a node with a lost directory, was not complete %v after the last fault: %s", recoveryTimeout, r.faults.unhealthyReason())
		close(r.faults.abort)
		<-done
		return err
	}
	return r.faults.awaitHealthy(recoveryTimeout)
}

// readAll reads each config once more at each node, and returns the releases that the cluster has. When nodes differ, or do
// not answer, they are those of the node that has most of what was acknowledged: what is missing there is lost for certain.
func (r *round) readAll(recovered bool) map[string][]release {
	nodes := r.cluster.availableNodes()
	if recovered {
		last := r.client(100)
		for range nodes {
			for _, address := range r.addresses {
				last.runOperation("read", address)
			}
		}
	}
	best, all := -1, map[string][]release{}
	texts, from := map[string]string{}, map[string]int{}
	for _, n := range nodes {
		found := map[string][]release{}
		for _, address := range r.addresses {
			timeout, minRevision := time.Minute, r.history.maxRevision.Load()
			if !recovered {
				timeout, minRevision = 5*time.Second, 0
			}
			releases, err := r.cluster.listReleases(r.faults.http, timeout, n, address, minRevision)
			if err != nil {
				r.history.addViolation("%s: node %d does not return the releases: %v", address, n.id, err)
				break
			}
			found[address] = releases
			text := fmt.Sprint(releases)
			if before, exists := texts[address]; exists && before != text {
				r.history.addViolation("%s: nodes %d and %d have different releases", address, from[address], n.id)
			}
			texts[address], from[address] = text, n.id
		}
		if acked := r.history.countAcknowledged(found); len(found) == len(r.addresses) && acked > best {
			best, all = acked, found
		}
	}
	return all
}

// awaitWatchers: each watcher eventually gets the latest revision of each config.
func (r *round) awaitWatchers(releases map[string][]release) {
	missing := ""
	if !waitFor(time.Minute, func() bool {
		missing = ""
		for _, w := range r.watchers {
			for _, address := range w.addresses {
				latest := int64(0)
				for _, rel := range releases[address] {
					if rel.Revision > latest {
						latest = rel.Revision
					}
				}
				if w.latest(address) < latest {
					missing = fmt.Sprintf("%s: %s did not receive revision %d, the latest, within a minute; it has revision %d", address, w.name, latest, w.latest(address))
				}
			}
		}
		return missing == ""
	}) {
		r.history.addViolation("%s", missing)
	}
}

// compareNodes: nodes that have applied the same entries have the same state.
func (r *round) compareNodes() {
	text := ""
	if !waitFor(time.Minute, func() bool {
		checksums, applied := map[string]bool{}, map[int64]bool{}
		text = ""
		for _, n := range r.cluster.availableNodes() {
			if s, ok := r.cluster.status(r.faults.http, n, true); ok {
				checksums[s.Checksum.Sha256], applied[s.Checksum.Applied] = true, true
				text += fmt.Sprintf("; node %d: applied %d, checksum %.16s", n.id, s.Checksum.Applied, s.Checksum.Sha256)
			}
		}
		return len(applied) == 1 && len(checksums) == 1
	}) {
		r.history.addViolation("the nodes do not have the same state a minute after the last write%s", text)
	}
}

func (r *round) check(releases map[string][]release) result {
	h := r.history
	h.mutex.Lock()
	defer h.mutex.Unlock()
	data, _ := json.Marshal(map[string]any{"operations": h.operations, "claims": h.claims, "releases": releases})
	os.WriteFile(filepath.Join(r.dir, "history.json"), data, 0o600)
	if len(releases) == 0 {
		return r.result(verdict{}, nil) // why is among the violations
	}
	v := h.check(releases)
	var first []*operation
	for _, o := range h.operations {
		if o.Address == r.addresses[0] && o.Outcome != "unknown" {
			first = append(first, o)
		}
	}
	found, missed := mutateOperations(first)
	more, moreMissed := h.mutateReleases(releases)
	for _, name := range append(missed, moreMissed...) {
		v.add(0, 0, "the checker does not find %s that was put into a copy of the history", name)
	}
	return r.result(v, append(found, more...))
}
