package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const prefix = "dev/linear/default/"

// client reads and writes random configs, each request at a random node.
type client struct {
	id         int
	random     *rand.Rand
	http       *http.Client
	cluster    *cluster
	history    *history
	addresses  []string
	pinnedNode *node // asked, once; nil: random ones
}

func parseRevision(s string) int64 {
	n, _ := strconv.ParseInt(strings.Trim(s, `"`), 10, 64)
	return n
}

func (c *client) run(stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		default:
		}
		address := c.addresses[c.random.Intn(len(c.addresses))]
		switch p := c.random.Intn(100); {
		case p < 34:
			c.runOperation("read", address)
		case p < 54:
			c.runOperation("publish", address)
		case p < 76:
			c.runOperation("replace", address)
		case p < 82:
			c.runOperation("create", address)
		case p < 85:
			c.runOperation("delete", address)
		case p < 88:
			c.runOperation("delete-if", address)
		case p < 95:
			c.readAtLeast(address)
		default:
			c.list()
		}
		time.Sleep(time.Duration(c.random.Intn(16)) * time.Millisecond)
	}
}

func (c *client) pickNode() *node {
	if c.pinnedNode != nil {
		return c.pinnedNode
	}
	nodes := c.cluster.availableNodes()
	if len(nodes) == 0 {
		time.Sleep(20 * time.Millisecond)
		return nil
	}
	return nodes[c.random.Intn(len(nodes))]
}

func (c *client) runOperation(kind, address string) {
	o := &operation{ID: int(c.history.ids.Add(1)), Client: c.id, Kind: kind, Address: address, Outcome: "unknown"}
	method, path := "PUT", "/v1/configs/"+address+fmt.Sprintf("?comment=op-%d", o.ID)
	header := []string{"Idempotency-Key", fmt.Sprintf("linear-%d-%d", c.history.startedAt.UnixNano(), o.ID)}
	var body []byte
	switch kind {
	case "read":
		method, path = "GET", "/v1/configs/"+address+"?consistency=strong"
	case "replace", "delete-if":
		o.Expect = c.history.latestRevision(address)
		if o.Expect == 0 {
			o.Expect = 1
		}
		header = append(header, "If-Match", fmt.Sprintf(`"%d"`, o.Expect))
	case "create":
		header = append(header, "If-None-Match", "*")
	}
	if o.isDelete() {
		method = "DELETE"
	} else if o.isWrite() {
		body = []byte(fmt.Sprintf("op-%d", o.ID))
	}
	attempts := 1
	if o.isWrite() && c.pinnedNode == nil && c.random.Intn(100) < 75 {
		attempts = 6 // the same request at other nodes: it must not be done twice
	}
	if attempts == 1 && c.random.Intn(2) == 0 {
		header = header[2:] // the node generates the request id
	}
	o.Start = c.history.now()
	for i := 0; i < attempts && o.Outcome == "unknown"; i++ {
		n := c.pickNode()
		if n == nil {
			continue
		}
		o.Nodes = append(o.Nodes, n.id)
		c.history.requests.Add(1)
		timeout := time.Duration(300+c.random.Intn(2200)) * time.Millisecond
		resp, err := c.cluster.request(c.http, timeout, n, method, path, body, header...)
		if err == nil {
			c.setOutcome(o, resp)
		}
		if o.Outcome == "unknown" && i+1 < attempts {
			time.Sleep(time.Duration(c.random.Intn(100)) * time.Millisecond)
		}
	}
	o.End = c.history.now()
	if o.Outcome != "unknown" && o.Revision > 0 {
		c.history.observeRevision(address, o.Revision)
	}
	if len(o.Nodes) > 0 {
		c.history.addOperation(o)
	}
}

func (c *client) setOutcome(o *operation, resp response) {
	var parsed struct {
		Revision int64
		Error    struct {
			Message string
			Details struct{ Revision *int64 }
		}
	}
	if !(o.Kind == "read" && resp.status == 200) {
		json.Unmarshal(resp.body, &parsed)
	}
	switch {
	case o.Kind == "read" && resp.status == 200:
		o.Outcome, o.Exists, o.Revision, o.Value = "ok", true, parseRevision(resp.header.Get("X-Config-Revision")), string(resp.body)
	case o.Kind == "read" && resp.status == 404:
		o.Outcome, o.Revision = "ok", parseRevision(resp.header.Get("X-Config-Revision"))
	case o.isWrite() && (resp.status == 200 || resp.status == 201):
		o.Outcome, o.Revision = "ok", parsed.Revision
	case o.isWrite() && resp.status == 412 && parsed.Error.Details.Revision != nil:
		o.Outcome, o.Revision = "refused", *parsed.Error.Details.Revision
		o.Exists = o.Revision != 0
	case o.isDelete() && resp.status == 404:
		o.Outcome = "refused"
	case resp.status == 503 || resp.status == 504: // not known whether it was done
	default:
		c.history.addUnexpected(fmt.Sprintf("%s: %d %.120s", o.Kind, resp.status, parsed.Error.Message))
	}
}

// readAtLeast reads with ?min_revision=: a client never goes back in time, whichever node it asks.
func (c *client) readAtLeast(address string) {
	n := c.pickNode()
	if n == nil {
		return
	}
	minRevision, start := c.history.maxRevision.Load(), c.history.now()
	resp, err := c.cluster.request(c.http, 3*time.Second, n, "GET", fmt.Sprintf("/v1/configs/%s?min_revision=%d", address, minRevision), nil)
	if err != nil || (resp.status != 200 && resp.status != 404) {
		return
	}
	revision := parseRevision(resp.header.Get("X-Config-Revision"))
	c.history.addClaim(claim{Source: "read with min_revision", Node: n.id, Address: address, UpTo: minRevision, Revision: revision, Start: start})
	if resp.status == 200 {
		c.history.addObservation(observation{address: address, revision: revision, value: string(resp.body), source: "read with min_revision"})
	}
}

const sourceListMissingConfig = "strong list without the config"

// list checks that a strong list is one state: no config in it is older than the latest revision that it has.
func (c *client) list() {
	n := c.pickNode()
	if n == nil {
		return
	}
	minRevision, start := c.history.maxRevision.Load(), c.history.now()
	resp, err := c.cluster.request(c.http, 2*time.Second, n, "GET", "/v1/configs?environment=dev&application=linear&consistency=strong&limit=1000", nil)
	if err != nil || resp.status != 200 {
		return
	}
	var parsed struct{ Items []change }
	json.Unmarshal(resp.body, &parsed)
	found := map[string]int64{}
	for _, item := range parsed.Items {
		found[item.Address] = item.Revision
		if item.Revision > minRevision {
			minRevision = item.Revision
		}
		c.history.addObservation(observation{address: item.Address, revision: item.Revision, value: "sha256:" + item.Sha256, source: "strong list"})
	}
	for _, address := range c.addresses {
		source := "strong list"
		if found[address] == 0 {
			source = sourceListMissingConfig
		}
		c.history.addClaim(claim{Source: source, Node: n.id, Address: address, UpTo: minRevision, Revision: found[address], Start: start})
	}
}

// change is a config in a list, a response of a watch, or an event.
type change struct {
	Address  string
	Revision int64
	Sha256   string
	Deleted  bool
}
