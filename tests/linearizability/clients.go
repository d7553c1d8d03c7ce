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
	number  int
	random  *rand.Rand
	http    *http.Client
	group   *group
	history *history
	keys    []string
	only    *node // asked, once; nil: random ones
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
		key := c.keys[c.random.Intn(len(c.keys))]
		switch p := c.random.Intn(100); {
		case p < 34:
			c.operate("read", key)
		case p < 54:
			c.operate("publish", key)
		case p < 76:
			c.operate("replace", key)
		case p < 82:
			c.operate("create", key)
		case p < 85:
			c.operate("delete", key)
		case p < 88:
			c.operate("delete-if", key)
		case p < 95:
			c.readAtLeast(key)
		default:
			c.list()
		}
		time.Sleep(time.Duration(c.random.Intn(16)) * time.Millisecond)
	}
}

func (c *client) node() *node {
	if c.only != nil {
		return c.only
	}
	all := c.group.available()
	if len(all) == 0 {
		time.Sleep(20 * time.Millisecond)
		return nil
	}
	return all[c.random.Intn(len(all))]
}

func (c *client) operate(kind, key string) {
	o := &operation{ID: int(c.history.ids.Add(1)), Client: c.number, Kind: kind, Key: key, Outcome: "unknown"}
	method, path := "PUT", "/v1/configs/"+key+fmt.Sprintf("?comment=op-%d", o.ID)
	header := []string{"Idempotency-Key", fmt.Sprintf("linear-%d-%d", c.history.began.UnixNano(), o.ID)}
	var body []byte
	switch kind {
	case "read":
		method, path = "GET", "/v1/configs/"+key+"?consistency=strong"
	case "replace", "delete-if":
		o.Expect = c.history.known(key)
		if o.Expect == 0 {
			o.Expect = 1
		}
		header = append(header, "If-Match", fmt.Sprintf(`"%d"`, o.Expect))
	case "create":
		header = append(header, "If-None-Match", "*")
	}
	if o.deletes() {
		method = "DELETE"
	} else if o.writes() {
		body = []byte(fmt.Sprintf("op-%d", o.ID))
	}
	attempts := 1
	if o.writes() && c.only == nil && c.random.Intn(100) < 75 {
		attempts = 6 // the same request at other nodes: it must not be done twice
	}
	if attempts == 1 && c.random.Intn(2) == 0 {
		header = header[2:] // the node generates the request id
	}
	o.Start = c.history.now()
	for i := 0; i < attempts && o.Outcome == "unknown"; i++ {
		n := c.node()
		if n == nil {
			continue
		}
		o.Nodes = append(o.Nodes, n.id)
		c.history.requests.Add(1)
		timeout := time.Duration(300+c.random.Intn(2200)) * time.Millisecond
		a, err := c.group.request(c.http, timeout, n, method, path, body, header...)
		if err == nil {
			c.setOutcome(o, a)
		}
		if o.Outcome == "unknown" && i+1 < attempts {
			time.Sleep(time.Duration(c.random.Intn(100)) * time.Millisecond)
		}
	}
	o.End = c.history.now()
	if o.Outcome != "unknown" && o.Revision > 0 {
		c.history.setKnown(key, o.Revision)
	}
	if len(o.Nodes) > 0 {
		c.history.addOperation(o)
	}
}

func (c *client) setOutcome(o *operation, a response) {
	var with struct {
		Revision int64
		Error    struct {
			Message string
			Details struct{ Revision *int64 }
		}
	}
	if !(o.Kind == "read" && a.status == 200) {
		json.Unmarshal(a.body, &with)
	}
	switch {
	case o.Kind == "read" && a.status == 200:
		o.Outcome, o.Exists, o.Revision, o.Value = "ok", true, parseRevision(a.header.Get("X-Config-Revision")), string(a.body)
	case o.Kind == "read" && a.status == 404:
		o.Outcome, o.Revision = "ok", parseRevision(a.header.Get("X-Config-Revision"))
	case o.writes() && (a.status == 200 || a.status == 201):
		o.Outcome, o.Revision = "ok", with.Revision
	case o.writes() && a.status == 412 && with.Error.Details.Revision != nil:
		o.Outcome, o.Revision = "refused", *with.Error.Details.Revision
		o.Exists = o.Revision != 0
	case o.deletes() && a.status == 404:
		o.Outcome = "refused"
	case a.status == 503 || a.status == 504: // not known whether it was done
	default:
		c.history.addUnexpected(fmt.Sprintf("%s: %d %.120s", o.Kind, a.status, with.Error.Message))
	}
}

// readAtLeast reads with ?min_revision=: a client never goes back in time, whichever node it asks.
func (c *client) readAtLeast(key string) {
	n := c.node()
	if n == nil {
		return
	}
	least, start := c.history.highest.Load(), c.history.now()
	a, err := c.group.request(c.http, 3*time.Second, n, "GET", fmt.Sprintf("/v1/configs/%s?min_revision=%d", key, least), nil)
	if err != nil || (a.status != 200 && a.status != 404) {
		return
	}
	revision := parseRevision(a.header.Get("X-Config-Revision"))
	c.history.addClaim(claim{What: "read with min_revision", Node: n.id, Key: key, UpTo: least, Revision: revision, Start: start})
	if a.status == 200 {
		c.history.addObservation(observation{key: key, revision: revision, value: string(a.body), by: "read with min_revision"})
	}
}

const listWithout = "strong list without the config"

// list checks that a strong list is one state: no config in it is older than the newest revision that it has.
func (c *client) list() {
	n := c.node()
	if n == nil {
		return
	}
	least, start := c.history.highest.Load(), c.history.now()
	a, err := c.group.request(c.http, 2*time.Second, n, "GET", "/v1/configs?environment=dev&application=linear&consistency=strong&limit=1000", nil)
	if err != nil || a.status != 200 {
		return
	}
	var with struct{ Items []change }
	json.Unmarshal(a.body, &with)
	found := map[string]int64{}
	for _, item := range with.Items {
		found[item.Address] = item.Revision
		if item.Revision > least {
			least = item.Revision
		}
		c.history.addObservation(observation{key: item.Address, revision: item.Revision, value: "sha256:" + item.Sha256, by: "strong list"})
	}
	for _, key := range c.keys {
		what := "strong list"
		if found[key] == 0 {
			what = listWithout
		}
		c.history.addClaim(claim{What: what, Node: n.id, Key: key, UpTo: least, Revision: found[key], Start: start})
	}
}

// change is a config in a list, a response of a watch, or an event.
type change struct {
	Address  string
	Revision int64
	Sha256   string
	Deleted  bool
}
