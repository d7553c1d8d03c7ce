package main

import (
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// operation is one read or write as a client saw it. Times are nanoseconds since the round began.
type operation struct {
	ID       int    `json:"id"`
	Client   int    `json:"client"`
	Kind     string `json:"kind"` // publish, replace (If-Match), create (If-None-Match), delete, delete-if, read
	Address  string `json:"key"`
	Expect   int64  `json:"expect,omitempty"` // revision in If-Match
	Start    int64  `json:"start"`
	End      int64  `json:"end"`
	Outcome  string `json:"outcome"`            // ok, refused, unknown
	Exists   bool   `json:"exists,omitempty"`   // whether there was a config: read, or the reason for the refusal
	Revision int64  `json:"revision,omitempty"` // written, read, or the reason for the refusal
	Value    string `json:"value,omitempty"`    // read
	Nodes    []int  `json:"nodes"`              // asked, one after the other

	previous      int64 // revision of the write before this one, of the same config
	unconditional bool  // its condition is ignored, to find a smaller contradiction
}

func (o *operation) isWrite() bool { return o.Kind != "read" }

func (o *operation) isDelete() bool { return strings.HasPrefix(o.Kind, "delete") }

func (o *operation) String() string {
	description := o.Kind
	if o.Kind == "replace" || o.Kind == "delete-if" {
		description += fmt.Sprintf(" (If-Match: %d)", o.Expect)
	}
	result := fmt.Sprintf("%s, revision %d", o.Outcome, o.Revision)
	if o.Kind == "read" {
		result = fmt.Sprintf("%q, revision %d", o.Value, o.Revision)
	}
	end := "no response"
	if o.End != math.MaxInt64 {
		end = fmt.Sprintf("%.3f s", seconds(o.End))
	}
	return fmt.Sprintf("op-%d %s -> %s [%.3f s to %s, client %d, nodes %v]", o.ID, description, result, seconds(o.Start), end, o.Client, o.Nodes)
}

func seconds(nanoseconds int64) float64 { return float64(nanoseconds) / 1e9 }

// claim is what a response says about one config without being an operation of the model: that it is complete.
type claim struct {
	Source   string `json:"what"` // kind of request
	Node     int    `json:"node"`
	Address  string `json:"key"`
	After    int64  `json:"after"`    // the client had everything up to here,
	UpTo     int64  `json:"up_to"`    // the response has everything up to here,
	Revision int64  `json:"revision"` // and this is the latest of the config, or 0: nothing after `After`
	Start    int64  `json:"start"`
	End      int64  `json:"end"`
}

// observation is that a config had this content at this revision.
type observation struct {
	address  string
	revision int64
	value    string // or "sha256:…"
	deleted  bool
	source   string
	at       int64
}

type violation struct {
	text     string
	from, to int64 // when it happened
}

// history is what all clients of a round recorded.
type history struct {
	mutex        sync.Mutex
	startedAt    time.Time
	operations   []*operation
	claims       []claim
	observations []observation
	violations   []violation
	unexpected   map[string]int   // responses that no client should get
	latest       map[string]int64 // revision by config, as far as clients know
	maxRevision  atomic.Int64     // revision that any client was told
	ids          atomic.Int64
	requests     atomic.Int64
}

func newHistory() *history {
	return &history{startedAt: time.Now(), unexpected: map[string]int{}, latest: map[string]int64{}}
}

func (h *history) now() int64 { return int64(time.Since(h.startedAt)) }

// addViolation is for what is wrong at once, without the rest of the history.
func (h *history) addViolation(format string, args ...any) {
	now := h.now()
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.violations = append(h.violations, violation{fmt.Sprintf(format, args...), now, now})
}

func (h *history) addUnexpected(description string) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.unexpected[description]++
}

func (h *history) addOperation(o *operation) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.operations = append(h.operations, o)
}

func (h *history) count() int {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return len(h.operations)
}

func (h *history) addClaim(c claim) {
	c.End = h.now()
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.claims = append(h.claims, c)
}

func (h *history) addObservation(o observation) {
	o.at = h.now()
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.observations = append(h.observations, o)
}

// observeRevision remembers a revision that a client was told.
func (h *history) observeRevision(address string, revision int64) {
	h.mutex.Lock()
	if revision > h.latest[address] {
		h.latest[address] = revision
	}
	h.mutex.Unlock()
	for {
		old := h.maxRevision.Load()
		if revision <= old || h.maxRevision.CompareAndSwap(old, revision) {
			return
		}
	}
}

func (h *history) latestRevision(address string) int64 {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.latest[address]
}
