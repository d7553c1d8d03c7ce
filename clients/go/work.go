package configcenter

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

const slowRequest = time.Second

// requestCounts are cumulative. Completed includes the failed and the slow requests.
type requestCounts struct {
	Completed uint64 `json:"completed"`
	Failed    uint64 `json:"failed"`
	Slow      uint64 `json:"slow"`
}

// work is what the program has said about its requests and its health.
type work struct {
	isCounting              atomic.Bool
	completed, failed, slow atomic.Uint64
	healthy                 atomic.Pointer[bool]
}

// counts returns nil if the program does not count its requests.
func (w *work) counts() *requestCounts {
	// Reading completed last keeps it from being less than the others.
	counts := requestCounts{Failed: w.failed.Load(), Slow: w.slow.Load(), Completed: w.completed.Load()}
	if counts.Completed == 0 && !w.isCounting.Load() {
		return nil
	}
	return &counts
}

// RecordRequest counts a request or another unit of work, so that a rollout can stop a change that makes it fail or
// take more than a second. It takes no lock.
func (c *Client[T]) RecordRequest(duration time.Duration, failed bool) {
	c.work.completed.Add(1)
	if failed {
		c.work.failed.Add(1)
	}
	if duration > slowRequest {
		c.work.slow.Add(1)
	}
}

// SetHealthy sets the health that the client reports from its next request on.
func (c *Client[T]) SetHealthy(ok bool) { c.work.healthy.Store(&ok) }

// Middleware returns a handler that calls next, and counts each request with [Client.RecordRequest]. A status of 500 or
// more is a failure, and so is a panic, which continues. The duration is the time to the response header. A stream is
// counted when it is first flushed or hijacked.
func (c *Client[T]) Middleware(next http.Handler) http.Handler {
	c.work.isCounting.Store(true)
	record := c.RecordRequest
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		observer := &responseObserver{ResponseWriter: w, record: record, startedAt: time.Now()}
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
	record    func(time.Duration, bool)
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
		o.record(o.duration, panicked || o.status >= 500)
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
