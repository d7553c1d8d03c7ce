package main

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"time"
)

// A client that made a change, or was told of it, reads it at each node of its site that does not mark its response as
// stale (docs/decisions/0046-reads-without-the-leader.md). Each check reads at a node that gets all changes late.

const (
	siteAddress    = "dev/shop/default/application.properties"
	interSiteDelay = 30 * time.Millisecond // between the voters and the observers
	slowNodeDelay  = 50 * time.Millisecond // further delay of all that is sent to the slow node
	siteTimeout    = time.Minute
)

// A published content. Its number only increases.
type siteValue struct{ number, revision int64 }

func (v siteValue) text() string { return fmt.Sprintf("n=v%d\n", v.number) }

type siteProtocol struct {
	name, read string
	// wait returns the request that is answered when the config is newer than `known`.
	wait func(known siteValue) (method, path, body string)
	// Its clients cannot ask for a minimum revision, so a read also counts as being told.
	monotonicReads bool
}

func nativeWatchRequest(known siteValue) (string, string, string) {
	return "GET", fmt.Sprintf("/v1/configs/%s?after=%d&wait=50s", siteAddress, known.revision), ""
}

var siteProtocols = []siteProtocol{
	{"native", "/v1/configs/" + siteAddress, nativeWatchRequest, false},
	{"Spring", "/spring/dev/shop/default", nativeWatchRequest, true},
	{"Apollo", "/apollo/dev/configs/shop/default/application", func(known siteValue) (string, string, string) {
		notifications := fmt.Sprintf(`[{"namespaceName":"application","notificationId":%d}]`, known.revision)
		return "GET", "/apollo/dev/notifications/v2?appId=shop&cluster=default&notifications=" + url.QueryEscape(notifications), ""
	}, true},
	{"Nacos", "/nacos/v1/cs/configs?dataId=application.properties&group=shop", func(known siteValue) (string, string, string) {
		listeningConfigs := fmt.Sprintf("application.properties\x02shop\x02%x\x01", md5.Sum([]byte(known.text())))
		return "POST", "/nacos/v1/cs/configs/listener", "Listening-Configs=" + url.QueryEscape(listeningConfigs)
	}, true},
	{"Consul", "/v1/kv/" + siteAddress + "?raw", func(known siteValue) (string, string, string) {
		return "GET", fmt.Sprintf("/v1/kv/%s?raw&index=%d&wait=50s", siteAddress, known.revision), ""
	}, true},
}

// siteTest stops with a panic of this type when the cluster does not work at all.
type siteFailure string

type siteTest struct {
	cluster    *cluster
	http       *http.Client
	latest     siteValue
	checked    int
	violations []string
}

func (t *siteTest) require(ok bool, format string, args ...any) {
	if !ok {
		panic(siteFailure(fmt.Sprintf(format, args...)))
	}
}

func (t *siteTest) requestAnonymously(n *node, method, path, body string) response {
	resp, err := t.cluster.request(t.http, siteTimeout, n, method, path, []byte(body), "Authorization", "",
		"Content-Type", "application/x-www-form-urlencoded", "Long-Pulling-Timeout", "50000")
	t.require(err == nil, "%s at node %d: %v", path, n.id, err)
	return resp
}

var siteNumber = regexp.MustCompile(`n(?:=|":")v(\d+)`)

func (t *siteTest) read(p siteProtocol, n *node) (number int64, markedStale bool) {
	resp := t.requestAnonymously(n, "GET", p.read, "")
	found := siteNumber.FindSubmatch(resp.body)
	t.require(found != nil, "%s at node %d: %d %s", p.read, n.id, resp.status, resp.body)
	number, _ = strconv.ParseInt(string(found[1]), 10, 64)
	return number, resp.header.Get("X-Config-Stale") != "" || resp.header.Get("X-Consul-KnownLeader") == "false"
}

// publish begins to publish the next value. `done` waits for the response.
func (t *siteTest) publish(n *node) (next int64, done func()) {
	value := siteValue{number: t.latest.number + 1}
	published := make(chan bool, 1)
	go func() {
		published <- waitFor(siteTimeout, func() bool {
			resp, err := t.cluster.request(t.http, siteTimeout, n, "PUT", "/v1/configs/"+siteAddress, []byte(value.text()),
				"Idempotency-Key", fmt.Sprint("site-", value.number))
			value.revision = responseRevision(resp)
			return err == nil && value.revision != 0
		})
	}()
	return t.latest.number + 1, func() {
		t.require(<-published, "node %d accepts no change", n.id)
		t.latest = value
	}
}

var siteRevision = regexp.MustCompile(`"revision":(\d+)`)

func responseRevision(resp response) (revision int64) {
	if found := siteRevision.FindSubmatch(resp.body); found != nil && resp.status/100 == 2 {
		revision, _ = strconv.ParseInt(string(found[1]), 10, 64)
	}
	return revision
}

// observeThenRead makes a client learn of a new value at `first`, and returns what it then reads at `second`. `mode` is "made",
// "told" or "read"; in the last two cases the change is made at `writer`.
func (t *siteTest) observeThenRead(p siteProtocol, mode string, writer, first, second *node) (isOld, markedStale bool) {
	if mode == "made" {
		writer = first
	}
	known := t.latest
	t.require(waitFor(siteTimeout, func() bool { number, _ := t.read(p, first); return number == known.number }),
		"node %d does not get a change", first.id)
	next, done := t.publish(writer)
	if mode == "made" {
		done()
	} else {
		defer done()
		t.require(waitFor(siteTimeout, func() bool {
			if mode == "read" {
				number, _ := t.read(p, first)
				return number == next
			}
			method, path, body := p.wait(known)
			resp := t.requestAnonymously(first, method, path, body)
			return resp.status == 200 && len(resp.body) > 0 && string(resp.body) != known.text()
		}), "%s: node %d does not tell of a change", p.name, first.id)
	}
	number, markedStale := t.read(p, second)
	return number < next, markedStale
}

// checkSite repeats a case whose read was marked as stale, which happens on a busy machine.
func (t *siteTest) checkSite(name string, writer, first, slow *node) {
	for _, p := range siteProtocols {
		for _, mode := range []string{"made", "told", "read"} {
			if mode == "read" && !p.monotonicReads {
				continue
			}
			t.require(waitFor(siteTimeout, func() bool {
				isOld, markedStale := t.observeThenRead(p, mode, writer, first, slow)
				if isOld && !markedStale {
					t.violations = append(t.violations, fmt.Sprintf("%s, %s: a change that was %s at node %d is missing at node %d",
						name, p.name, mode, first.id, slow.id))
				}
				return !markedStale
			}), "node %d stays stale", slow.id)
			t.checked++
		}
	}
}

// formCluster starts three voters, the leader first in the result, and two observers in another site.
func (t *siteTest) formCluster() (voters, observers []*node) {
	c := t.cluster
	c.bootstrap()
	t.require(waitFor(recoveryTimeout, func() bool { return c.login(t.http) }), "the group does not form")
	voters = append(voters, c.nodes...)
	c.extraEnv = append(c.extraEnv, "CONFIG_CENTER_RAFT_SITE=far")
	for len(observers) < 2 {
		n := c.add(startJoining)
		c.start(n)
		member := fmt.Sprintf(`{"node":%d,"address":"%s","observer":true}`, n.id, n.address)
		t.require(waitFor(recoveryTimeout, func() bool {
			resp, err := c.request(t.http, siteTimeout, voters[0], "POST", "/v1/cluster/members", []byte(member), "Content-Type", "application/json")
			return err == nil && resp.status == 200
		}), "node %d cannot be added", n.id)
		observers = append(observers, n)
	}
	_, done := t.publish(voters[0])
	done()
	for _, n := range c.nodes {
		t.require(waitFor(recoveryTimeout, func() bool {
			resp, err := c.request(t.http, siteTimeout, n, "GET", "/v1/configs/"+siteAddress, nil)
			return err == nil && resp.status == 200
		}), "node %d does not get the first change", n.id)
	}
	for i, n := range voters {
		if s, _ := c.status(t.http, n, false); s.Role == "leader" {
			voters[0], voters[i] = voters[i], voters[0]
		}
	}
	return voters, observers
}

// setLinks puts the sites apart, and adds `toSlow` to all that is sent to `slow`.
func (t *siteTest) setLinks(slow *node, toSlow rule) {
	for _, from := range t.cluster.nodes {
		for _, to := range t.cluster.nodes {
			link := rule{}
			if to == slow {
				link = toSlow
			}
			if from.mode != to.mode {
				link.delay += interSiteDelay
			}
			t.cluster.network.set(from.id, to.id, link)
		}
	}
}

func (t *siteTest) run() {
	voters, observers := t.formCluster()
	leader, native := voters[0], siteProtocols[0]
	t.setLinks(voters[2], rule{delay: slowNodeDelay})
	t.checkSite("voters", leader, voters[1], voters[2])
	t.setLinks(observers[1], rule{delay: slowNodeDelay})
	t.checkSite("observers", leader, observers[0], observers[1])

	// No site waits for another one. That also shows that the checks above can fail.
	t.require(waitFor(siteTimeout, func() bool {
		isOld, markedStale := t.observeThenRead(native, "made", nil, leader, observers[1])
		return isOld && !markedStale
	}), "a slow node of another site always has the changes")

	t.setLinks(voters[2], rule{hold: true})
	if isOld, markedStale := t.observeThenRead(native, "made", nil, leader, voters[2]); isOld && !markedStale {
		t.violations = append(t.violations, "a node that is cut off lacks an acknowledged change, and does not say so")
	}
	t.checked++
}

// checkSites returns whether all is well.
func checkSites(options options) (ok bool) {
	dir, err := os.MkdirTemp("", "linearizability-sites-")
	if err != nil {
		panic(err)
	}
	t := &siteTest{http: newHTTPClient(), cluster: &cluster{options: options, dir: dir, network: newNetwork(), ports: newPortAllocator(),
		extraEnv: []string{"CONFIG_CENTER_SECURITY_ANONYMOUS_READ=true", "CONFIG_CENTER_PROTOCOLS_NACOS=true", "CONFIG_CENTER_RAFT_ELECTION_TIMEOUT=2s"}}}
	t.cluster.options.preload = ""
	defer func() {
		t.cluster.close()
		switch failure := recover().(type) {
		case nil:
		case siteFailure:
			t.violations = append(t.violations, string(failure))
		default:
			panic(failure)
		}
		fmt.Printf("sites: %d cases checked, %d violations\n", t.checked, len(t.violations))
		for _, violation := range t.violations {
			fmt.Println("  " + violation)
		}
		if ok = len(t.violations) == 0; ok && !options.keep {
			os.RemoveAll(dir)
		} else {
			fmt.Println("  the logs are in", dir)
		}
	}()
	t.run()
	return
}
