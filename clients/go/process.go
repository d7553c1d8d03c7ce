package configcenter

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"
)

const probeTimeout = time.Second

// processReport is the member "process" of a request.
type processReport struct {
	ID          string         `json:"id"`
	SaysGoodbye bool           `json:"says_goodbye,omitempty"`
	Goodbye     bool           `json:"goodbye,omitempty"`
	Healthy     *bool          `json:"healthy,omitempty"`
	Requests    *requestCounts `json:"requests,omitempty"`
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

	logUnknownMetrics sync.Once
}

// probeClient has no proxy, and follows no redirect. It keeps no connection, which could occupy a program's only worker.
var probeClient = &http.Client{
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func newProcess(s *settings, work *work, log *slog.Logger) *process {
	var id [8]byte
	rand.Read(id[:])
	return &process{id: hex.EncodeToString(id[:]), settings: s, work: work, log: log}
}

func (p *process) report() processReport {
	r := processReport{ID: p.id, SaysGoodbye: p.settings.closesOnSIGTERM}
	if r.Healthy = p.work.healthy.Load(); r.Healthy == nil || (*r.Healthy && p.probedHealth != nil) {
		r.Healthy = p.probedHealth
	}
	if r.Requests = p.work.counts(); r.Requests == nil {
		r.Requests = p.probedCounts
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
	p.probedCounts = nil
	status, page := get(ctx, p.settings.metricsURL, timeout, maxBodyBytes)
	if status != http.StatusOK {
		return
	}
	if p.probedCounts = parseMetrics(string(page)); p.probedCounts == nil {
		p.logUnknownMetrics.Do(func() {
			p.log.Warn("config-center: the metrics page has no known HTTP metric yet; check CONFIG_CENTER_METRICS_URL")
		})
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
