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

// recoveryLimit ends a round that hangs. A slow machine needs less.
const recoveryLimit = 2 * time.Minute

// leastPerSecond is the number of operations that a round needs for each of its seconds: with few, nearly every history is
// linearizable. On a busy machine a round lasts longer, until it has them.
const leastPerSecond = 50

type options struct {
	binary, preload, only string
	seed                  int64
	length                time.Duration
	keep                  bool
}

// round is one group of nodes, with its clients, and what happens to them.
type round struct {
	options  options
	folder   string
	group    *group
	faults   *faults
	history  *history
	keys     []string
	watchers []*watcher
	events   eventLog
}

func runRound(options options) (done result) {
	folder, err := os.MkdirTemp("", "linearizability-")
	if err != nil {
		panic(err)
	}
	random := rand.New(rand.NewSource(options.seed))
	r := &round{options: options, folder: folder, history: newHistory()}
	r.events.open(filepath.Join(folder, "faults.log"), r.history.began)
	defer r.events.close()
	// A third of the groups begins with one node and a log that is not compacted: a node that gets the log from its beginning
	// reads for some time that the first node is the whole group.
	startsAlone := options.seed%3 == 1
	r.group = &group{options: options, folder: folder, network: newNetwork(), ports: newPorts(), log: r.events.add}
	if !startsAlone {
		r.group.compact = 200
	}
	// Half of the groups take their states for large ones, and rely on state.db.
	if options.seed%2 == 0 {
		r.group.copied = 1 << 30
	}
	r.faults = &faults{group: r.group, random: random, http: newHTTP(), counts: map[string]int{}, atOnce: 1 + int(options.seed%3),
		abandon: make(chan struct{})}
	defer func() {
		r.group.close()
		if len(done.violations) == 0 && !options.keep {
			os.RemoveAll(folder)
		}
	}()
	if err := r.form(startsAlone); err != nil {
		r.history.violated("%v", err)
		return r.result(verdict{}, nil)
	}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		r.keys = append(r.keys, prefix+name+".txt")
	}
	stopClients := r.startClients(8)
	stopWatchers := r.startWatchers()
	r.faults.burst = r.burst
	recovery := r.injectFaults()
	time.Sleep(time.Second) // the recovered group under load
	stopClients()
	if recovery != nil {
		r.history.violated("%v", recovery)
	}

	releases := r.readAll(recovery == nil)
	if recovery == nil {
		r.awaitWatchers(releases)
		r.compareNodes()
	}
	stopWatchers()
	return r.check(releases)
}

func (r *round) form(startsAlone bool) error {
	g := r.group
	if startsAlone {
		g.start(g.add(startAlone))
	} else {
		g.startThree()
	}
	if !waitFor(recoveryLimit, func() bool { return g.login(r.faults.http) }) {
		return fmt.Errorf("the group does not form: no node accepts a login")
	}
	r.faults.fillLog(40) // a node that gets the log needs some time for it, or a snapshot
	for startsAlone && len(g.nodes) < 3 {
		r.faults.addMember()
	}
	r.events.add("the group of 3 is complete")
	return r.faults.awaitHealthy(recoveryLimit)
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

func (r *round) client(number int) *client {
	return &client{number: number, random: rand.New(rand.NewSource(r.options.seed*100 + int64(number))), http: newHTTP(), group: r.group,
		history: r.history, keys: r.keys}
}

// burst publishes something on each config at one node.
func (r *round) burst(n *node) {
	var running sync.WaitGroup
	for i := 0; i < 2*len(r.keys); i++ {
		c := r.client(200 + i)
		c.only = n
		running.Add(1)
		go func(key string) { defer running.Done(); c.operate("publish", key) }(r.keys[i%len(r.keys)])
	}
	running.Wait()
}

func (r *round) startWatchers() (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	start := func(name string, watch func(*watcher, *node) bool, keys ...string) {
		w := &watcher{name: name, keys: keys, random: rand.New(rand.NewSource(r.options.seed*100 + 50 + int64(len(r.watchers)))), http: newHTTP(),
			group: r.group, history: r.history, last: map[string]int64{}}
		r.watchers = append(r.watchers, w)
		running.Add(1)
		go func() { defer running.Done(); w.run(stopped, watch) }()
	}
	start("long poll of a", (*watcher).pollOne, r.keys[0])
	start("long poll of b", (*watcher).pollOne, r.keys[1])
	start("long poll of all", (*watcher).pollAll, r.keys...)
	start("stream of c", (*watcher).stream, r.keys[2])
	start("stream of all", (*watcher).stream, r.keys...)
	start("second stream of all", (*watcher).stream, r.keys...)
	return func() { close(stopped); running.Wait() }
}

// injectFaults returns when the group has recovered from the last fault, or why it did not.
func (r *round) injectFaults() error {
	end, done := make(chan struct{}), make(chan struct{})
	r.faults.end = end
	go func() { r.faults.run(); close(done) }()
	time.Sleep(r.options.length)
	least := int(leastPerSecond * r.options.length.Seconds())
	if !waitFor(5*time.Minute, func() bool { return r.history.count() >= least }) {
		r.history.violated("only %d operations, too few to check", r.history.count())
	}
	close(end)
	r.group.network.clear()
	r.events.add("no more faults")
	select {
	case <-done:
	case <-time.After(recoveryLimit):
		err := fmt.Errorf("a change of members, or a node with a lost folder, was not complete %v after the last fault: %s", recoveryLimit, r.faults.unhealthy())
		close(r.faults.abandon)
		<-done
		return err
	}
	return r.faults.awaitHealthy(recoveryLimit)
}

// readAll reads each config once more at each node, and returns the releases that the group has. When nodes differ, or do
// not answer, they are those of the node that has most of what was acknowledged: what is missing there is lost for certain.
func (r *round) readAll(recovered bool) map[string][]release {
	nodes := r.group.available()
	if recovered {
		last := r.client(100)
		for range nodes {
			for _, key := range r.keys {
				last.operate("read", key)
			}
		}
	}
	best, all := -1, map[string][]release{}
	texts, from := map[string]string{}, map[string]int{}
	for _, n := range nodes {
		found := map[string][]release{}
		for _, key := range r.keys {
			timeout, least := time.Minute, r.history.highest.Load()
			if !recovered {
				timeout, least = 5*time.Second, 0
			}
			releases, err := r.group.releases(r.faults.http, timeout, n, key, least)
			if err != nil {
				r.history.violated("%s: node %d does not return the releases: %v", key, n.id, err)
				break
			}
			found[key] = releases
			text := fmt.Sprint(releases)
			if before, exists := texts[key]; exists && before != text {
				r.history.violated("%s: nodes %d and %d have different releases", key, from[key], n.id)
			}
			texts[key], from[key] = text, n.id
		}
		if has := r.history.acknowledgedIn(found); len(found) == len(r.keys) && has > best {
			best, all = has, found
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
			for _, key := range w.keys {
				newest := int64(0)
				for _, one := range releases[key] {
					if one.Revision > newest {
						newest = one.Revision
					}
				}
				if w.newest(key) < newest {
					missing = fmt.Sprintf("%s: %s did not receive revision %d, the newest, within a minute; it has revision %d", key, w.name, newest, w.newest(key))
				}
			}
		}
		return missing == ""
	}) {
		r.history.violated("%s", missing)
	}
}

// compareNodes: nodes that have applied the same entries have the same state.
func (r *round) compareNodes() {
	text := ""
	if !waitFor(time.Minute, func() bool {
		sums, applied := map[string]bool{}, map[int64]bool{}
		text = ""
		for _, n := range r.group.available() {
			if s, ok := r.group.status(r.faults.http, n, true); ok {
				sums[s.Checksum.Sha256], applied[s.Checksum.Applied] = true, true
				text += fmt.Sprintf("; node %d: applied %d, checksum %.16s", n.id, s.Checksum.Applied, s.Checksum.Sha256)
			}
		}
		return len(applied) == 1 && len(sums) == 1
	}) {
		r.history.violated("the nodes do not have the same state a minute after the last write%s", text)
	}
}

func (r *round) check(releases map[string][]release) result {
	h := r.history
	h.mutex.Lock()
	defer h.mutex.Unlock()
	data, _ := json.Marshal(map[string]any{"operations": h.operations, "claims": h.claims, "releases": releases})
	os.WriteFile(filepath.Join(r.folder, "history.json"), data, 0o600)
	if len(releases) == 0 {
		return r.result(verdict{}, nil) // why is among the violations
	}
	v := h.check(releases)
	var first []*operation
	for _, o := range h.operations {
		if o.Key == r.keys[0] && o.Outcome != "unknown" {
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
