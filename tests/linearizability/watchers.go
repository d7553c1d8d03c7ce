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
	name    string
	keys    []string // one: that config alone
	random  *rand.Rand
	http    *http.Client
	group   *group
	history *history
	at      int64 // revision to continue after
	mutex   sync.Mutex
	last    map[string]int64 // newest revision that it received, by config
	events  atomic.Int64
}

func (w *watcher) received(n *node, c change) {
	w.events.Add(1)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if c.Revision <= w.last[c.Address] {
		w.history.violated("%s: node %d sends revision %d of %s after revision %d", w.name, n.id, c.Revision, c.Address, w.last[c.Address])
	}
	w.last[c.Address] = c.Revision
	seen := observation{key: c.Address, revision: c.Revision, deleted: c.Deleted, by: w.name}
	if !c.Deleted {
		seen.value = c.Sha256
		if len(seen.value) == 64 {
			seen.value = "sha256:" + seen.value
		}
	}
	w.history.addObservation(seen)
}

func (w *watcher) newest(key string) int64 {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.last[key]
}

func (w *watcher) run(stop <-chan struct{}, watch func(*watcher, *node) bool) {
	for {
		select {
		case <-stop:
			return
		default:
		}
		all := w.group.available()
		if len(all) == 0 || !watch(w, all[w.random.Intn(len(all))]) {
			time.Sleep(50 * time.Millisecond)
		}
	}
}

// pollOne waits for a change of one config: GET ?after=R&wait=
func (w *watcher) pollOne(n *node) bool {
	key, start := w.keys[0], w.history.now()
	path := fmt.Sprintf("/v1/configs/%s?after=%d&wait=%dms", key, w.at, 200+w.random.Intn(2500))
	a, err := w.group.request(w.http, 4*time.Second, n, "GET", path, nil)
	if err != nil {
		return false
	}
	revision := parseRevision(a.header.Get("X-Config-Revision"))
	switch {
	case a.status == 304: // the config has no change up to the revision in the response
		w.history.addClaim(claim{What: w.name + ", 304", Node: n.id, Key: key, After: w.at, UpTo: revision, Start: start})
		if revision < w.at {
			w.history.violated("%s: node %d goes back from revision %d to %d", w.name, n.id, w.at, revision)
		} else if w.random.Intn(2) == 0 {
			w.at = revision
		}
	case a.status == 200:
		w.received(n, change{Address: key, Revision: revision, Sha256: string(a.body)})
		w.at = revision
	case a.status == 404 && revision > 0:
		w.received(n, change{Address: key, Revision: revision, Deleted: true})
		w.at = revision
	default:
		return false
	}
	return true
}

// pollAll waits for changes of all configs: POST /v1/watch
func (w *watcher) pollAll(n *node) bool {
	start := w.history.now()
	body := fmt.Sprintf(`{"wait":"%dms","items":[{"prefix":"%s","revision":%d}]}`, 200+w.random.Intn(2500), prefix, w.at)
	a, err := w.group.request(w.http, 4*time.Second, n, "POST", "/v1/watch", []byte(body), "Content-Type", "application/json")
	if err != nil || a.status != 200 {
		return false
	}
	var with struct {
		Revision int64
		Changes  []change
	}
	json.Unmarshal(a.body, &with)
	if with.Revision < w.at {
		w.history.violated("%s: node %d goes back from revision %d to %d", w.name, n.id, w.at, with.Revision)
	}
	found, before := map[string]int64{}, int64(0)
	for _, one := range with.Changes {
		if one.Revision <= before {
			w.history.violated("%s: node %d sends revision %d after %d in one response", w.name, n.id, one.Revision, before)
		}
		before, found[one.Address] = one.Revision, one.Revision
		w.received(n, one)
	}
	for _, key := range w.keys {
		w.history.addClaim(claim{What: w.name, Node: n.id, Key: key, After: w.at, UpTo: with.Revision, Revision: found[key], Start: start})
	}
	w.at = with.Revision
	return true
}

// stream reads an event stream, of one config or of all, for a random time or until it breaks.
func (w *watcher) stream(n *node) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(500+w.random.Intn(7000))*time.Millisecond)
	defer cancel()
	var r *http.Request
	if len(w.keys) == 1 {
		r, _ = http.NewRequestWithContext(ctx, "GET", n.url("/v1/configs/"+w.keys[0]), nil)
		r.Header.Set("Last-Event-ID", fmt.Sprint(w.at))
	} else {
		body := fmt.Sprintf(`{"items":[{"prefix":"%s","revision":%d}]}`, prefix, w.at)
		r, _ = http.NewRequestWithContext(ctx, "POST", n.url("/v1/watch"), bytes.NewReader([]byte(body)))
		r.Header.Set("Content-Type", "application/json")
	}
	r.Header.Set("Accept", "text/event-stream")
	r.Header.Set("Authorization", "Bearer "+w.group.token)
	a, err := w.http.Do(r)
	if err != nil {
		return false
	}
	defer a.Body.Close()
	if a.StatusCode != 200 {
		return false
	}
	lines := bufio.NewScanner(a.Body)
	for lines.Scan() {
		if !strings.HasPrefix(lines.Text(), "data: ") {
			continue
		}
		var one change
		if json.Unmarshal([]byte(lines.Text()[len("data: "):]), &one) != nil {
			continue
		}
		if one.Revision <= w.at {
			w.history.violated("%s: node %d sends revision %d after %d", w.name, n.id, one.Revision, w.at)
		}
		w.received(n, one)
		w.at = one.Revision
	}
	return true
}
