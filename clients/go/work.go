package configcenter

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const slowRequest = time.Second

// requestCounts are cumulative. Completed includes the failed, the declined and the slow requests.
type requestCounts struct {
	Completed  uint64 `json:"completed"`
	Failed     uint64 `json:"failed"`
	Slow       uint64 `json:"slow"`
	Declined   uint64 `json:"declined,omitempty"`
	DurationMS uint64 `json:"duration_ms,omitempty"`
}

type outcome int

const (
	requestOK outcome = iota
	requestDeclined
	requestFailed
)

// httpOutcome also takes a class of statuses, such as "4xx".
func httpOutcome(status string) outcome {
	switch {
	case status == "" || status == "304":
	case status[0] == '5':
		return requestFailed
	case status[0] == '3' || status[0] == '4':
		return requestDeclined
	}
	return requestOK
}

var probeNames = []string{
	"metrics", "prometheus", "prometheus-django-metrics", "health", "healthz", "healthcheck", "livez", "readyz",
	"liveness", "readiness",
}

// isProbe reports whether requests for this route go on when the real traffic has ceased.
func isProbe(route string, probePaths []string) bool {
	trimmed := strings.TrimPrefix(strings.TrimRight(route, "/*"), "/")
	first, _, _ := strings.Cut(trimmed, "/")
	parent, last := path.Split(trimmed)
	if last == "live" || last == "ready" || last == "started" {
		if name := path.Base(parent); name == "health" || name == "healthz" {
			return true
		}
	}
	return first == "actuator" || slices.Contains(probeNames, last) || slices.Contains(probePaths, route)
}

// work is what the program has said about its requests and its health.
type work struct {
	isCounting                        atomic.Bool
	completed, failed, declined, slow atomic.Uint64
	microseconds                      atomic.Uint64 // Nanoseconds could overflow in a busy process.
	probePaths                        []string
	healthy                           atomic.Pointer[bool]
}

// counts returns nil if the program does not count its requests.
func (w *work) counts() *requestCounts {
	// Reading completed last keeps it from being less than the others.
	counts := requestCounts{Failed: w.failed.Load(), Declined: w.declined.Load(), Slow: w.slow.Load(),
		DurationMS: w.microseconds.Load() / 1000, Completed: w.completed.Load()}
	if counts.Completed == 0 && !w.isCounting.Load() {
		return nil
	}
	return &counts
}

func (w *work) record(duration time.Duration, result outcome) {
	w.completed.Add(1)
	w.microseconds.Add(uint64(max(duration.Microseconds(), 0)))
	switch result {
	case requestFailed:
		w.failed.Add(1)
	case requestDeclined:
		w.declined.Add(1)
	}
	if duration > slowRequest {
		w.slow.Add(1)
	}
}

// RecordRequest counts a request or another unit of work, so that a rollout can stop a change that makes it fail or
// slow. It takes no lock.
func (c *Client[T]) RecordRequest(duration time.Duration, failed bool) {
	result := requestOK
	if failed {
		result = requestFailed
	}
	c.work.record(duration, result)
}

// SetHealthy sets the health that the client reports from its next request on.
func (c *Client[T]) SetHealthy(ok bool) { c.work.healthy.Store(&ok) }

// Middleware returns a handler that calls next, and counts each request except those for health checks and metrics. A
// status of 500 or more is a failure, and so is a panic, which continues. The duration is the time to the response
// header. A stream is counted when it is first flushed or hijacked.
func (c *Client[T]) Middleware(next http.Handler) http.Handler {
	c.work.isCounting.Store(true)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isProbe(r.URL.Path, c.work.probePaths) {
			next.ServeHTTP(w, r)
			return
		}
		observer := &responseObserver{ResponseWriter: w, work: &c.work, startedAt: time.Now()}
		panicked := true
		defer func() { observer.count(panicked) }()
		next.ServeHTTP(observer, r)
		panicked = false
	})
}

// A responseObserver notes the status of a response, and its time. It has the optional methods of the writers of
// net/http, because many handlers assert them instead of using a [http.ResponseController].
type responseObserver struct {
	http.ResponseWriter
	work      *work
	startedAt time.Time
	status    int // 0 until the header is written
	duration  time.Duration
	isCounted bool
}

func (o *responseObserver) noteHeader(status int) {
	if o.status == 0 {
		o.status, o.duration = status, time.Since(o.startedAt)
	}
}

func (o *responseObserver) count(panicked bool) {
	if !o.isCounted {
		o.isCounted = true
		o.noteHeader(http.StatusOK)
		result := httpOutcome(strconv.Itoa(o.status))
		if panicked || o.status >= 500 {
			result = requestFailed
		}
		o.work.record(o.duration, result)
	}
}

func (o *responseObserver) WriteHeader(status int) {
	o.ResponseWriter.WriteHeader(status)
	if status >= 200 { // An informational header is followed by the real one.
		o.noteHeader(status)
	}
}

func (o *responseObserver) Write(data []byte) (int, error) {
	o.noteHeader(http.StatusOK)
	return o.ResponseWriter.Write(data)
}

// ReadFrom keeps sendfile working.
func (o *responseObserver) ReadFrom(source io.Reader) (int64, error) {
	hadHeader := o.status != 0
	o.noteHeader(http.StatusOK)
	size, err := io.Copy(o.ResponseWriter, source)
	if size == 0 && !hadHeader { // Nothing was written, so the handler can still send an error.
		o.status = 0
	}
	return size, err
}

func (o *responseObserver) Flush() { o.FlushError() }

func (o *responseObserver) FlushError() error {
	o.count(false)
	return http.NewResponseController(o.ResponseWriter).Flush()
}

func (o *responseObserver) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffer, err := http.NewResponseController(o.ResponseWriter).Hijack()
	if err == nil {
		o.count(false)
	}
	return conn, buffer, err
}

// CloseNotify is deprecated, but the streams of Gin panic without it.
func (o *responseObserver) CloseNotify() <-chan bool {
	if notifier, ok := o.ResponseWriter.(http.CloseNotifier); ok {
		return notifier.CloseNotify()
	}
	return nil
}

func (o *responseObserver) Unwrap() http.ResponseWriter { return o.ResponseWriter }
