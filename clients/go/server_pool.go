package configcenter

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"
)

const (
	connectTimeout = 2 * time.Second
	requestTimeout = 5 * time.Second // in addition to the wait
	maxBodyBytes   = 256 << 20

	// A proxy that answers each wait at once must not cause a busy loop.
	minPollInterval = 100 * time.Millisecond
)

// selection and report are the members of a request.
type selection struct {
	Configs  []string `json:"configs,omitempty"`
	Profiles []string `json:"profiles,omitempty"`
	Resolve  bool     `json:"resolve,omitempty"`
}

type report struct {
	After       string        `json:"after,omitempty"`
	Applied     string        `json:"applied,omitempty"`
	Refusal     string        `json:"refusal,omitempty"`
	Redacted    bool          `json:"redacted,omitempty"`
	Applying    bool          `json:"applying,omitempty"`
	RestartKeys []string      `json:"restart_keys,omitempty"`
	UnusedKeys  *[]string     `json:"unused_keys,omitempty"`
	Process     processReport `json:"process"`
}

// A rawSnapshot is a snapshot as a server sends it.
type rawSnapshot struct {
	Cursor     string          `json:"cursor"`
	Revision   int64           `json:"revision"`
	InProgress bool            `json:"in_progress"`
	Rollback   bool            `json:"rollback"`
	Sources    []string        `json:"sources"`
	Values     json.RawMessage `json:"values"`
	Secret     bool            `json:"secret"`
	// Secrets has JSON Pointers into Values. It is nil if the server has not sent it.
	Secrets []string `json:"secrets"`
	// Literals and Formats are keyed by JSON Pointers into Values.
	Literals map[string]string `json:"literals"`
	Formats  map[string]string `json:"formats"`

	body    []byte
	omitted []string // the JSON Pointers of the secrets that a copy on disk lacks
	keys    keyUsage // set when the program decodes the snapshot
}

// parseSnapshot returns nil if body is not a snapshot.
func parseSnapshot(body []byte) *rawSnapshot {
	snapshot := &rawSnapshot{body: body}
	if json.Unmarshal(body, snapshot) != nil || snapshot.Cursor == "" || !bytes.HasPrefix(snapshot.Values, []byte("{")) {
		return nil
	}
	return snapshot
}

// health is what a response says about its server.
type health int

const (
	healthy health = iota
	stale
	failed
	rejected
)

// A pollResult is the outcome of one request.
type pollResult struct {
	server     *server
	health     health
	snapshot   *rawSnapshot // nil if there is no change, or an error
	err        error        // set unless healthy
	retryAfter time.Duration
}

type server struct {
	url       string
	notBefore time.Time
	backoff   time.Duration // of the last failure in a row, or 0
	hasFailed bool          // The last request has failed, or was rejected.
}

// A serverPool sends requests, and chooses the server for each. Only one goroutine at a time may use it.
type serverPool struct {
	settings  *settings
	transport *http.Transport
	servers   []*server
	current   *server
}

func newServerPool(s *settings) *serverPool {
	var servers []*server
	for _, i := range rand.Perm(len(s.servers)) {
		servers = append(servers, &server{url: s.servers[i]})
	}
	// The client has its own transport, and only HTTP/1.1. A request that times out then closes its connection, and
	// disconnect closes the only other one. With HTTP/2 or a shared pool, the next request could use the same
	// connection, and a load balancer could not give it to another node.
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSClientConfig:     s.tls,
		TLSHandshakeTimeout: connectTimeout,
		TLSNextProto:        map[string]func(string, *tls.Conn) http.RoundTripper{},
	}
	return &serverPool{settings: s, transport: transport, servers: servers, current: servers[0]}
}

func (p *serverPool) disconnect() { p.transport.CloseIdleConnections() }

// isBackingOff reports whether the next request has to wait because of an error.
func (p *serverPool) isBackingOff() bool {
	return p.current.hasFailed && time.Now().Before(p.current.notBefore)
}

// pause waits out the current server's backoff. It returns an error only if ctx is done.
func (p *serverPool) pause(ctx context.Context) error {
	timer := time.NewTimer(time.Until(p.current.notBefore))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// poll sends one request to the current server, and selects the server for the next one. It returns an error only if
// ctx is done; other failures are part of the result.
func (p *serverPool) poll(ctx context.Context, r report, wait time.Duration) (pollResult, error) {
	server := p.current
	startedAt := time.Now()
	res := p.post(ctx, server, r, wait)
	if res.health == failed && ctx.Err() != nil {
		return res, ctx.Err()
	}

	var delay time.Duration
	switch {
	case res.health == failed:
		server.backoff = min(max(2*server.backoff, 100*time.Millisecond), time.Second)
		delay = jitter(server.backoff, 0.5, 1)
	case res.health == rejected:
		delay = jitter(5*time.Second, 0.5, 1)
	case res.snapshot == nil:
		delay = minPollInterval - time.Since(startedAt)
	}
	if res.health != failed {
		server.backoff = 0
	}
	server.hasFailed = res.health == failed || res.health == rejected
	server.notBefore = time.Now().Add(max(delay, jitter(res.retryAfter, 1, 1.2)))

	if res.health != healthy {
		p.disconnect()
		p.current = slices.MinFunc(p.servers, compareNotBefore)
	}
	return res, nil
}

func compareNotBefore(a, b *server) int { return a.notBefore.Compare(b.notBefore) }

func jitter(d time.Duration, low, high float64) time.Duration {
	return time.Duration(float64(d) * (low + rand.Float64()*(high-low)))
}

// post sends one request, and classifies the response.
func (p *serverPool) post(ctx context.Context, server *server, r report, wait time.Duration) pollResult {
	res := pollResult{server: server, health: failed}
	ctx, cancel := context.WithTimeout(ctx, wait+requestTimeout)
	defer cancel()
	resp, body, err := p.roundTrip(ctx, server, r, wait)
	if resp != nil {
		// For too many digits, ParseUint returns the greatest number. For a date, it returns 0.
		seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 64)
		res.retryAfter = time.Duration(min(seconds, 60)) * time.Second
	}
	if err != nil {
		if res.err = err; ctx.Err() != nil {
			res.err = errors.New("no response in time")
		}
		return res
	}

	status, isStale := resp.StatusCode, resp.Header.Get("X-Config-Stale") == "true"
	if status == http.StatusOK {
		res.snapshot = parseSnapshot(body)
	}
	if res.snapshot != nil || (status == http.StatusNoContent && wait > 0) {
		if res.snapshot != nil && wait > 0 && res.snapshot.Cursor == r.After {
			res.snapshot = nil
		}
		if res.health = healthy; isStale {
			res.health, res.err = stale, errors.New("the node has lost contact with the others, and may lack changes")
		}
		return res
	}

	var errorBody struct{ Error struct{ Message string } }
	if json.Unmarshal(body, &errorBody) != nil || errorBody.Error.Message == "" {
		res.err = fmt.Errorf("status %d without a snapshot or an error of config-center", status)
		return res
	}
	res.err = fmt.Errorf("status %d: %s", status, errorBody.Error.Message)
	if slices.Contains([]int{400, 401, 403, 404}, status) && !isStale {
		res.health = rejected
	}
	return res
}

// roundTrip returns the head of a response also if it cannot read the body. It follows no redirect.
func (p *serverPool) roundTrip(
	ctx context.Context, server *server, r report, wait time.Duration,
) (resp *http.Response, body []byte, err error) {
	payload := struct {
		selection
		report
		Wait string `json:"wait,omitempty"`
	}{selection: p.settings.selection, report: r}
	if wait > 0 {
		payload.Wait = wait.String()
	}
	encoded, _ := json.Marshal(payload) // cannot fail
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, server.url+p.settings.path, bytes.NewReader(encoded))
	if err != nil {
		return nil, nil, err
	}
	token, err := p.settings.readToken()
	if err != nil {
		return nil, nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "config-center-go/"+Version)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if p.settings.instance != "" {
		req.Header.Set("X-Config-Instance", p.settings.instance)
	}
	if p.settings.labels != "" {
		req.Header.Set("X-Config-Labels", p.settings.labels)
	}

	if resp, err = p.transport.RoundTrip(req); err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(io.LimitReader(resp.Body, maxBodyBytes+1))
	if len(body) > maxBodyBytes {
		err = fmt.Errorf("the response is larger than %d MiB", maxBodyBytes>>20)
	}
	return resp, body, err
}
