package configcenter

import (
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestRequestsAreReportedOnlyOnceTheProgramCountsThem(t *testing.T) {
	fake := newPool()
	if got := fake.work.counts(); got != nil {
		t.Error(got)
	}
	fake.RecordRequest(time.Second, false)
	fake.RecordRequest(time.Second+1, true)
	fake.RecordRequest(0, true)
	if got := *fake.work.counts(); got != (requestCounts{Completed: 3, Failed: 2, Slow: 1, DurationMS: 2000}) {
		t.Error(got)
	}
}

// observe serves one request, and returns its counts after the middleware has returned.
func observe(handle func(*Fake[pool], http.ResponseWriter)) (counts requestCounts, body string) {
	fake, done := newPool(), make(chan bool)
	handler := fake.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { handle(fake, w) }))
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(done)
		handler.ServeHTTP(w, r)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Start()
	defer server.Close()
	body = "no response"
	if resp, err := server.Client().Get(server.URL); err == nil {
		body = string(must(io.ReadAll(resp.Body)))
	}
	<-done
	return *fake.work.counts(), body
}

func TestMiddlewareCountsServerErrorsAndPanicsAsFailures(t *testing.T) {
	type writer = http.ResponseWriter
	copyText := func(w writer, text string) { w.(io.ReaderFrom).ReadFrom(strings.NewReader(text)) }
	for name, c := range map[string]struct {
		handle func(writer)
		failed uint64
		body   string
	}{
		"nothing":           {func(writer) {}, 0, ""},
		"404":               {func(w writer) { w.WriteHeader(404) }, 0, ""},
		"500 after a hint":  {func(w writer) { w.WriteHeader(103); w.WriteHeader(500) }, 1, ""},
		"500 after a body":  {func(w writer) { copyText(w, "a"); w.WriteHeader(500) }, 0, "a"},
		"500 after no body": {func(w writer) { copyText(w, ""); w.WriteHeader(500) }, 1, ""},
		"panic":             {func(w writer) { w.Write([]byte("a")); panic("bug") }, 1, "no response"},
	} {
		counts, body := observe(func(_ *Fake[pool], w writer) { c.handle(w) })
		if counts.Completed != 1 || counts.Failed != c.failed || body != c.body {
			t.Errorf("%s: %+v, %q", name, counts, body)
		}
	}
}

func TestMiddlewareCountsAStreamOnceWhenItBegins(t *testing.T) {
	for name, stream := range map[string]func(http.ResponseWriter){
		"flushed": func(w http.ResponseWriter) {
			if err := http.NewResponseController(w).SetWriteDeadline(time.Time{}); err != nil {
				t.Error(err)
			}
			io.WriteString(w, "event")
			w.(http.Flusher).Flush()
		},
		"hijacked": func(w http.ResponseWriter) {
			conn, _, _ := w.(http.Hijacker).Hijack()
			io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\nevent")
			conn.Close()
		},
	} {
		var during requestCounts
		after, body := observe(func(fake *Fake[pool], w http.ResponseWriter) {
			stream(w)
			during = *fake.work.counts()
		})
		if during.Completed != 1 || after != during || body != "event" {
			t.Errorf("%s: %+v, then %+v, %q", name, during, after, body)
		}
	}
}

func TestMiddlewareCountsDeclinedRequestsAndServesProbesWithoutCountingThem(t *testing.T) {
	fake := newPool()
	fake.work.probePaths = []string{"/ping"}
	for target, status := range map[string]int{
		"/a": 200, "/b": 302, "/c": 304, "/streams/live": 404, "/ping?deep": 500, "/q/health/live": 503, "/actuator": 404,
	} {
		response := httptest.NewRecorder()
		handler := fake.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		if handler.ServeHTTP(response, httptest.NewRequest("GET", target, nil)); response.Code != status {
			t.Error(target, response.Code)
		}
	}
	if got := *fake.work.counts(); got.Completed != 4 || got.Declined != 2 || got.Failed != 0 {
		t.Errorf("%+v", got)
	}
}

func TestErrorsAreReportedOnlyOnceTheProgramCountsThem(t *testing.T) {
	defer loggedErrors.Store(nil)
	if got := countLoggedErrors(); got != nil {
		t.Error(*got)
	}
	logger := slog.New(CountErrors(discardLogger.Handler())).With("job", 1).WithGroup("queue")
	logger.Warn("retrying")
	logger.Error("failed")
	if got := *countLoggedErrors(); got != 1 {
		t.Error(got)
	}
}
