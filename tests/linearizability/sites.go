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
	siteKey      = "dev/shop/default/application.properties"
	siteDistance = 30 * time.Millisecond // between the voters and the observers
	siteLag      = 50 * time.Millisecond // further delay of all that is sent to the slow node
	sitePatience = time.Minute
)

// A published content. Its number only increases.
type siteValue struct{ number, revision int64 }

func (v siteValue) text() string { return fmt.Sprintf("n=v%d\n", v.number) }

type siteProtocol struct {
	name, read string
	// wait returns the request that is answered when the config is newer than `known`.
	wait func(known siteValue) (method, path, body string)
	// Its clients cannot ask for a minimum revision, so a read also counts as being told.
	keepsOrder bool
}

func waitNatively(known siteValue) (string, string, string) {
	return "GET", fmt.Sprintf("/v1/configs/%s?after=%d&wait=50s", siteKey, known.revision), ""
}

var siteProtocols = []siteProtocol{
	{"native", "/v1/configs/" + siteKey, waitNatively, false},
	{"Spring", "/spring/dev/shop/default", waitNatively, true},
	{"Apollo", "/apollo/dev/configs/shop/default/application", func(known siteValue) (string, string, string) {
		followed := fmt.Sprintf(`[{"namespaceName":"application","notificationId":%d}]`, known.revision)
		return "GET", "/apollo/dev/notifications/v2?appId=shop&cluster=default&notifications=" + url.QueryEscape(followed), ""
	}, true},
	{"Nacos", "/nacos/v1/cs/configs?dataId=application.properties&group=shop", func(known siteValue) (string, string, string) {
		listened := fmt.Sprintf("application.properties\x02shop\x02%x\x01", md5.Sum([]byte(known.text())))
		return "POST", "/nacos/v1/cs/configs/listener", "Listening-Configs=" + url.QueryEscape(listened)
	}, true},
	{"Consul", "/v1/kv/" + siteKey + "?raw", func(known siteValue) (string, string, string) {
		return "GET", fmt.Sprintf("/v1/kv/%s?raw&index=%d&wait=50s", siteKey, known.revision), ""
	}, true},
}

// siteTest stops with a panic of this type when the cluster does not work at all.
type siteFailure string

type siteTest struct {
	group      *group
	http       *http.Client
	newest     siteValue
	checked    int
	violations []string
}

func (t *siteTest) require(ok bool, format string, a ...any) {
	if !ok {
		panic(siteFailure(fmt.Sprintf(format, a...)))
	}
}

func (t *siteTest) anonymous(n *node, method, path, body string) response {
	a, err := t.group.request(t.http, sitePatience, n, method, path, []byte(body), "Authorization", "",
		"Content-Type", "application/x-www-form-urlencoded", "Long-Pulling-Timeout", "50000")
	t.require(err == nil, "%s at node %d: %v", path, n.id, err)
	return a
}

var siteNumber = regexp.MustCompile(`n(?:=|":")v(\d+)`)

func (t *siteTest) read(p siteProtocol, n *node) (number int64, marked bool) {
	a := t.anonymous(n, "GET", p.read, "")
	found := siteNumber.FindSubmatch(a.body)
	t.require(found != nil, "%s at node %d: %d %s", p.read, n.id, a.status, a.body)
	number, _ = strconv.ParseInt(string(found[1]), 10, 64)
	return number, a.header.Get("X-Config-Stale") != "" || a.header.Get("X-Consul-KnownLeader") == "false"
}

// publish begins to publish the next value. `done` waits for the response.
func (t *siteTest) publish(n *node) (next int64, done func()) {
	value := siteValue{number: t.newest.number + 1}
	answered := make(chan bool, 1)
	go func() {
		answered <- waitFor(sitePatience, func() bool {
			a, err := t.group.request(t.http, sitePatience, n, "PUT", "/v1/configs/"+siteKey, []byte(value.text()),
				"Idempotency-Key", fmt.Sprint("site-", value.number))
			value.revision = revisionIn(a)
			return err == nil && value.revision != 0
		})
	}()
	return t.newest.number + 1, func() {
		t.require(<-answered, "node %d accepts no change", n.id)
		t.newest = value
	}
}

var siteRevision = regexp.MustCompile(`"revision":(\d+)`)

func revisionIn(a response) (revision int64) {
	if found := siteRevision.FindSubmatch(a.body); found != nil && a.status/100 == 2 {
		revision, _ = strconv.ParseInt(string(found[1]), 10, 64)
	}
	return revision
}

// learn makes a client learn of a new value at `first`, and returns what it then reads at `second`. `how` is "made",
// "told" or "read"; in the last two cases the change is made at `writer`.
func (t *siteTest) learn(p siteProtocol, how string, writer, first, second *node) (isOld, marked bool) {
	if how == "made" {
		writer = first
	}
	known := t.newest
	t.require(waitFor(sitePatience, func() bool { number, _ := t.read(p, first); return number == known.number }),
		"node %d does not get a change", first.id)
	next, done := t.publish(writer)
	if how == "made" {
		done()
	} else {
		defer done()
		t.require(waitFor(sitePatience, func() bool {
			if how == "read" {
				number, _ := t.read(p, first)
				return number == next
			}
			method, path, body := p.wait(known)
			a := t.anonymous(first, method, path, body)
			return a.status == 200 && len(a.body) > 0 && string(a.body) != known.text()
		}), "%s: node %d does not tell of a change", p.name, first.id)
	}
	number, marked := t.read(p, second)
	return number < next, marked
}

// checkSite repeats a case whose read was marked as stale, which happens on a busy machine.
func (t *siteTest) checkSite(name string, writer, first, slow *node) {
	for _, p := range siteProtocols {
		for _, how := range []string{"made", "told", "read"} {
			if how == "read" && !p.keepsOrder {
				continue
			}
			t.require(waitFor(sitePatience, func() bool {
				isOld, marked := t.learn(p, how, writer, first, slow)
				if isOld && !marked {
					t.violations = append(t.violations, fmt.Sprintf("%s, %s: a change that was %s at node %d is missing at node %d",
						name, p.name, how, first.id, slow.id))
				}
				return !marked
			}), "node %d stays stale", slow.id)
			t.checked++
		}
	}
}

// form starts three voters, the leader first in the result, and two observers in another site.
func (t *siteTest) form() (voters, observers []*node) {
	g := t.group
	g.startThree()
	t.require(waitFor(recoveryLimit, func() bool { return g.login(t.http) }), "the group does not form")
	voters = append(voters, g.nodes...)
	g.settings = append(g.settings, "CONFIG_CENTER_RAFT_SITE=far")
	for len(observers) < 2 {
		n := g.add(startJoining)
		g.start(n)
		member := fmt.Sprintf(`{"node":%d,"address":"%s","observer":true}`, n.id, n.address)
		t.require(waitFor(recoveryLimit, func() bool {
			a, err := g.request(t.http, sitePatience, voters[0], "POST", "/v1/cluster/members", []byte(member), "Content-Type", "application/json")
			return err == nil && a.status == 200
		}), "node %d cannot be added", n.id)
		observers = append(observers, n)
	}
	_, done := t.publish(voters[0])
	done()
	for _, n := range g.nodes {
		t.require(waitFor(recoveryLimit, func() bool {
			a, err := g.request(t.http, sitePatience, n, "GET", "/v1/configs/"+siteKey, nil)
			return err == nil && a.status == 200
		}), "node %d does not get the first change", n.id)
	}
	for i, n := range voters {
		if s, _ := g.status(t.http, n, false); s.Role == "leader" {
			voters[0], voters[i] = voters[i], voters[0]
		}
	}
	return voters, observers
}

// setLinks puts the sites apart, and adds `toSlow` to all that is sent to `slow`.
func (t *siteTest) setLinks(slow *node, toSlow rule) {
	for _, from := range t.group.nodes {
		for _, to := range t.group.nodes {
			link := rule{}
			if to == slow {
				link = toSlow
			}
			if from.mode != to.mode {
				link.delay += siteDistance
			}
			t.group.network.set(from.id, to.id, link)
		}
	}
}

func (t *siteTest) run() {
	voters, observers := t.form()
	leader, native := voters[0], siteProtocols[0]
	t.setLinks(voters[2], rule{delay: siteLag})
	t.checkSite("voters", leader, voters[1], voters[2])
	t.setLinks(observers[1], rule{delay: siteLag})
	t.checkSite("observers", leader, observers[0], observers[1])

	// No site waits for another one. That also shows that the checks above can fail.
	t.require(waitFor(sitePatience, func() bool {
		isOld, marked := t.learn(native, "made", nil, leader, observers[1])
		return isOld && !marked
	}), "a slow node of another site always has the changes")

	t.setLinks(voters[2], rule{hold: true})
	if isOld, marked := t.learn(native, "made", nil, leader, voters[2]); isOld && !marked {
		t.violations = append(t.violations, "a node that is cut off lacks an acknowledged change, and does not say so")
	}
	t.checked++
}

// checkSites returns whether all is well.
func checkSites(options options) (ok bool) {
	folder, err := os.MkdirTemp("", "linearizability-sites-")
	if err != nil {
		panic(err)
	}
	t := &siteTest{http: newHTTP(), group: &group{options: options, folder: folder, network: newNetwork(), ports: newPorts(),
		settings: []string{"CONFIG_CENTER_SECURITY_ANONYMOUS_READ=true", "CONFIG_CENTER_PROTOCOLS_NACOS=true", "CONFIG_CENTER_RAFT_ELECTION_TIMEOUT=2s"}}}
	t.group.options.preload = ""
	defer func() {
		t.group.close()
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
			os.RemoveAll(folder)
		} else {
			fmt.Println("  the logs are in", folder)
		}
	}()
	t.run()
	return
}
