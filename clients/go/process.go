package configcenter

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"log/slog"
	"math/bits"
	"net/http"
	"time"
)

const (
	probeTimeout = time.Second
	// One fall can be the restart of a worker. Two within this many reads mean that each read shows another worker.
	jumpWindow = 20
)

// A metricsProblem says why a metrics page gives no counts.
type metricsProblem string

const (
	noMetric     metricsProblem = "no_metric" // It is not reported, because many pages are empty until the first request.
	noStatus     metricsProblem = "no_status"
	countersJump metricsProblem = "counters_jump"
)

var metricsWarnings = map[metricsProblem]string{
	noMetric: "the metrics page has no known HTTP or gRPC metric yet; check CONFIG_CENTER_METRICS_URL",
	noStatus: "the requests on the metrics page have no status label, so rollouts cannot see failures; " +
		"add the label code, or use the middleware",
	countersJump: "the counters on the metrics page keep falling, so they are no longer reported; " +
		"with several workers, turn on the exporter's multiprocess mode, or use the middleware",
}

// processReport is the member "process" of a request.
type processReport struct {
	ID             string         `json:"id"`
	SaysGoodbye    bool           `json:"says_goodbye,omitempty"`
	Goodbye        bool           `json:"goodbye,omitempty"`
	Healthy        *bool          `json:"healthy,omitempty"`
	Requests       *requestCounts `json:"requests,omitempty"`
	LoggedErrors   *uint64        `json:"logged_errors,omitempty"`
	MetricsProblem metricsProblem `json:"metrics_problem,omitempty"`
}

// A process gathers what a client says about its process. Only one goroutine at a time may use it.
type process struct {
	id       string
	settings *settings
	work     *work
	log      *slog.Logger

	// These hold the last results of the two URLs, or nil.
	probedHealth *bool
	probedCounts *requestCounts

	problem        metricsProblem
	loggedProblems map[metricsProblem]bool
	lastCompleted  uint64
	falls          uint32 // has a bit for each of the last reads, which is set if completed fell
}

// probeClient has no proxy, and follows no redirect. It keeps no connection, which could occupy a program's only worker.
var probeClient = &http.Client{
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func newProcess(s *settings, work *work, log *slog.Logger) *process {
	var id [8]byte
	rand.Read(id[:])
	return &process{id: hex.EncodeToString(id[:]), settings: s, work: work, log: log, loggedProblems: map[metricsProblem]bool{}}
}

func (p *process) report() processReport {
	r := processReport{ID: p.id, SaysGoodbye: p.settings.closesOnSIGTERM, LoggedErrors: countLoggedErrors()}
	if r.Healthy = p.work.healthy.Load(); r.Healthy == nil || (*r.Healthy && p.probedHealth != nil) {
		r.Healthy = p.probedHealth
	}
	if r.Requests = p.work.counts(); r.Requests == nil {
		r.Requests = p.probedCounts
		if p.problem != noMetric {
			r.MetricsProblem = p.problem
		}
	}
	return r
}

// probe reads both URLs at the same time, within probeTimeout.
func (p *process) probe(ctx context.Context) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.probeHealth(ctx)
	}()
	p.probeMetrics(ctx, probeTimeout)
	<-done
}

func (p *process) probeHealth(ctx context.Context) {
	status, _ := get(ctx, p.settings.healthURL, probeTimeout, 0)
	// A program that has never been healthy is still starting, and a probe that Close has ended says nothing.
	if ok := status >= 200 && status < 400; ok || (p.probedHealth != nil && ctx.Err() == nil) {
		p.probedHealth = &ok
	}
}

func (p *process) probeMetrics(ctx context.Context, timeout time.Duration) {
	if p.problem == countersJump {
		return
	}
	p.probedCounts, p.problem = nil, ""
	status, page := get(ctx, p.settings.metricsURL, timeout, maxBodyBytes)
	if status != http.StatusOK {
		return
	}
	if p.probedCounts, p.problem = parseMetrics(string(page), p.settings.probePaths); p.probedCounts != nil {
		p.falls = p.falls << 1 & (1<<jumpWindow - 1)
		if p.probedCounts.Completed < p.lastCompleted {
			p.falls |= 1
		}
		p.lastCompleted = p.probedCounts.Completed
		if bits.OnesCount32(p.falls) >= 2 {
			p.probedCounts, p.problem = nil, countersJump
		}
	}
	if p.problem != "" && !p.loggedProblems[p.problem] {
		p.loggedProblems[p.problem] = true
		p.log.Warn("config-center: " + metricsWarnings[p.problem])
	}
}

// get returns the status and the start of the body. The status is 0 if url is empty or cannot be read.
func get(ctx context.Context, url string, timeout time.Duration, maxBytes int64) (status int, body []byte) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil || url == "" {
		return 0, nil
	}
	resp, err := probeClient.Do(req)
	if err != nil {
		return 0, nil
	}
	defer resp.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, maxBytes)); err != nil {
		return 0, nil
	}
	return resp.StatusCode, body
}
