package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// watcher receives changes from one node after another, and continues where it was.
type watcher struct {
	name      string
	addresses []string // one: that config alone
	random    *rand.Rand
	http      *http.Client
	cluster   *cluster
	history   *history
	cursor    int64 // revision to continue after
	mutex     sync.Mutex
	last      map[string]int64 // latest revision that it received, by config
	events    atomic.Int64
}

func (w *watcher) recordChange(n *node, c change) {
	w.events.Add(1)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if c.Revision <= w.last[c.Address] {
		w.history.addViolation("%s: node %d sends revision %d of %s after revision %d", w.name, n.id, c.Revision, c.Address, w.last[c.Address])
	}
	w.last[c.Address] = c.Revision
	seen := observation{address: c.Address, revision: c.Revision, deleted: c.Deleted, source: w.name}
	if !c.Deleted {
		seen.value = c.Sha256
		if len(seen.value) == 64 {
			seen.value = "sha256:" + seen.value
		}
	}
	w.history.addObservation(seen)
}

func (w *watcher) latest(address string) int64 {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.last[address]
}

func (w *watcher) run(stop <-chan struct{}, watch func(*watcher, *node) bool) {
	for {
		select {
		case <-stop:
			return
		default:
		}
		all := w.cluster.availableNodes()
		if len(all) == 0 || !watch(w, all[w.random.Intn(len(all))]) {
			time.Sleep(50 * time.Millisecond)
		}
	}
}

// pollOne waits for a change of one config: GET ?after=R&wait=
func (w *watcher) pollOne(n *node) bool {
	address, start := w.addresses[0], w.history.now()
	path := fmt.Sprintf("/v1/configs/%s?after=%d&wait=%dms", address, w.cursor, 200+w.random.Intn(2500))
	resp, err := w.cluster.request(w.http, 4*time.Second, n, "GET", path, nil)
	if err != nil {
		return false
	}
	revision := parseRevision(resp.header.Get("X-Config-Revision"))
	switch {
	case resp.status == 304: // the config has no change up to the revision in the response
		w.history.addClaim(claim{Source: w.name + ", 304", Node: n.id, Address: address, After: w.cursor, UpTo: revision, Start: start})
		if revision < w.cursor {
			w.history.addViolation("%s: node %d goes back from revision %d to %d", w.name, n.id, w.cursor, revision)
		} else if w.random.Intn(2) == 0 {
			w.cursor = revision
		}
	case resp.status == 200:
		w.recordChange(n, change{Address: address, Revision: revision, Sha256: string(resp.body)})
		w.cursor = revision
	case resp.status == 404 && revision > 0:
		w.recordChange(n, change{Address: address, Revision: revision, Deleted: true})
		w.cursor = revision
	default:
		return false
	}
	return true
}

// pollAll waits for changes of all configs: POST /v1/watch
func (w *watcher) pollAll(n *node) bool {
	start := w.history.now()
	body := fmt.Sprintf(`{"wait":"%dms","items":[{"prefix":"%s","revision":%d}]}`, 200+w.random.Intn(2500), prefix, w.cursor)
	resp, err := w.cluster.request(w.http, 4*time.Second, n, "POST", "/v1/watch", []byte(body), "Content-Type", "application/json")
	if err != nil || resp.status != 200 {
		return false
	}
	var parsed struct {
		Revision int64
		Changes  []change
	}
	json.Unmarshal(resp.body, &parsed)
	if parsed.Revision < w.cursor {
		w.history.addViolation("%s: node %d goes back from revision %d to %d", w.name, n.id, w.cursor, parsed.Revision)
	}
	found, before := map[string]int64{}, int64(0)
	for _, c := range parsed.Changes {
		if c.Revision <= before {
			w.history.addViolation("%s: node %d sends revision %d after %d in one response", w.name, n.id, c.Revision, before)
		}
		before, found[c.Address] = c.Revision, c.Revision
		w.recordChange(n, c)
	}
	for _, address := range w.addresses {
		w.history.addClaim(claim{Source: w.name, Node: n.id, Address: address, After: w.cursor, UpTo: parsed.Revision, Revision: found[address], Start: start})
	}
	w.cursor = parsed.Revision
	return true
}

// stream reads an event stream, of one config or of all, for a random time or until it breaks.
func (w *watcher) stream(n *node) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(500+w.random.Intn(7000))*time.Millisecond)
	defer cancel()
	var r *http.Request
	if len(w.addresses) == 1 {
		r, _ = http.NewRequestWithContext(ctx, "GET", n.url("/v1/configs/"+w.addresses[0]), nil)
		r.Header.Set("Last-Event-ID", fmt.Sprint(w.cursor))
	} else {
		body := fmt.Sprintf(`{"items":[{"prefix":"%s","revision":%d}]}`, prefix, w.cursor)
		r, _ = http.NewRequestWithContext(ctx, "POST", n.url("/v1/watch"), bytes.NewReader([]byte(body)))
		r.Header.Set("Content-Type", "application/json")
	}
	r.Header.Set("Accept", "text/event-stream")
	r.Header.Set("Authorization", "Bearer "+w.cluster.token)
	resp, err := w.http.Do(r)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	if resp.StatusCode != 200 {
		return false
	}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		if !strings.HasPrefix(lines.Text(), "data: ") {
			continue
		}
		var c change
		if json.Unmarshal([]byte(lines.Text()[len("data: "):]), &c) != nil {
			continue
		}
		if c.Revision <= w.cursor {
			w.history.addViolation("%s: node %d sends revision %d after %d", w.name, n.id, c.Revision, w.cursor)
		}
		w.recordChange(n, c)
		w.cursor = c.Revision
	}
	return true
}
