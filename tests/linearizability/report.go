package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"
)

// eventLog has what was done to the cluster, and when.
type eventLog struct {
	mutex     sync.Mutex
	startedAt time.Time
	file      *os.File
	events    []event
}

type event struct {
	at   int64
	text string
}

func (l *eventLog) open(path string, startedAt time.Time) {
	l.file, _ = os.Create(path)
	l.startedAt = startedAt
}

func (l *eventLog) close() { l.file.Close() }

func (l *eventLog) add(format string, args ...any) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	e := event{int64(time.Since(l.startedAt)), fmt.Sprintf(format, args...)}
	l.events = append(l.events, e)
	fmt.Fprintf(l.file, "%8.3f s  %s\n", seconds(e.at), e.text)
}

// around returns the events from shortly before the earliest violation until some time after it.
func (l *eventLog) around(violations []violation) (lines []string) {
	first := violation{from: math.MaxInt64}
	for _, v := range violations {
		if v.from > 0 && v.from < first.from {
			first = v
		}
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for i, e := range l.events {
		isNear := e.at >= first.from-int64(5*time.Second) && e.at <= first.from+int64(10*time.Second)
		if isNear || i >= len(l.events)-10 {
			lines = append(lines, fmt.Sprintf("%8.3f s  %s", seconds(e.at), e.text))
		}
	}
	return lines
}

// result is what is known of one round, or of several.
type result struct {
	violations                               []violation
	counts                                   map[string]int
	operations, requests, unknown, committed int
	events, claims, undecided                int
	starts, nodes, snapshots, blockedSyncs   int
	term                                     int64
	mutations                                int
	unexpected                               map[string]int
	errors, timeline                         []string
	dir                                      string
}

func (r *round) result(v verdict, mutations []string) result {
	res := result{violations: append(r.history.violations, v.violations...), counts: r.faults.counts, operations: v.checked,
		requests: int(r.history.requests.Load()), unknown: v.unknown, committed: v.committed, claims: len(r.history.claims), undecided: v.undecided,
		nodes: len(r.cluster.nodes), mutations: len(mutations), unexpected: r.history.unexpected, dir: r.dir}
	for _, w := range r.watchers {
		res.events += int(w.events.Load())
	}
	for _, n := range r.cluster.nodes {
		res.starts += n.starts
		res.blockedSyncs += n.blockedSyncs
		log, _ := os.ReadFile(n.dir + ".log")
		res.snapshots += strings.Count(string(log), "fetching a snapshot from the leader")
		if s, ok := r.cluster.status(r.faults.http, n, false); ok && s.Term > res.term {
			res.term = s.Term
		}
	}
	if len(res.violations) > 0 {
		res.errors = r.cluster.lastErrors()
		res.timeline = r.events.around(res.violations)
	}
	return res
}

// lastErrors returns the last error that each node logged.
func (c *cluster) lastErrors() (lines []string) {
	for _, n := range c.nodes {
		log, _ := os.ReadFile(n.dir + ".log")
		last := ""
		for _, line := range strings.Split(string(log), "\n") {
			if strings.Contains(line, `"level":"error"`) || strings.Contains(line, `"level":"critical"`) {
				last = line
			}
		}
		if last != "" {
			lines = append(lines, fmt.Sprintf("node %d: %.600s", n.id, last))
		}
	}
	return lines
}

func (r *result) faultCount() (sum int) {
	for _, count := range r.counts {
		sum += count
	}
	return sum
}

func (r *result) add(other result) {
	if r.counts == nil {
		r.counts = map[string]int{}
	}
	for name, count := range other.counts {
		r.counts[name] += count
	}
	r.operations += other.operations
	r.violations = append(r.violations, other.violations...)
}

func (r *result) print(options options) {
	fmt.Printf("seed %d: %d faults, %d operations, %d violations; %d requests, %d writes without a response (%d of them done), %d events, %d other "+
		"responses, %d configs undecided; %d starts of %d nodes, %d snapshots sent, %d syncs blocked, term %d, %d errors put into the history and found\n",
		options.seed, r.faultCount(), r.operations, len(r.violations), r.requests, r.unknown, r.committed, r.events, r.claims, r.undecided, r.starts, r.nodes,
		r.snapshots, r.blockedSyncs, r.term, r.mutations)
	for _, name := range sortedKeys(r.counts) {
		fmt.Printf("  %4d  %s\n", r.counts[name], name)
	}
	for _, text := range sortedKeys(r.unexpected) {
		fmt.Printf("  unexpected response, %d times: %s\n", r.unexpected[text], text)
	}
	if len(r.violations) == 0 {
		return
	}
	similar := map[string]int{}
	for _, v := range r.violations {
		kind := violationKind(v.text)
		if similar[kind]++; similar[kind] <= 3 {
			fmt.Println("  VIOLATION: " + v.text)
		}
	}
	for _, kind := range sortedKeys(similar) {
		if similar[kind] > 3 {
			fmt.Printf("  … and %d more like \"%s…\"\n", similar[kind]-3, kind)
		}
	}
	fmt.Println("  Faults from 5 s before the first violation to 10 s after it, and the last ones (all: faults.log):")
	for _, line := range r.timeline {
		fmt.Println("    " + line)
	}
	if len(r.errors) > 0 {
		fmt.Println("  Last error in the log of each node:")
		for _, line := range r.errors {
			fmt.Println("    " + line)
		}
	}
	fmt.Printf("  Data directories and logs of the nodes, faults.log and history.json: %s\n", r.dir)
	binary, _ := filepath.Abs(options.binary)
	fmt.Printf("  Repeat: tests/linearizability/run -seed %d -seconds %.0f (tested: %s)\n", options.seed, options.duration.Seconds(), binary)
}

var variableParts = regexp.MustCompile(`^dev/\S+ |[0-9]+`)

// violationKind returns what violations of one kind have in common.
func violationKind(text string) string {
	return fmt.Sprintf("%.40s", variableParts.ReplaceAllString(text, ""))
}
