package configcenter

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

type pool struct {
	Size   int
	Limits map[string]int
}

var errSize = errors.New("size must not be negative")

func (p pool) Validate() error {
	if p.Size < 0 {
		return errSize
	}
	return nil
}

var discardLogger = slog.New(slog.NewTextHandler(io.Discard, nil))

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func size(n int) map[string]any { return map[string]any{"size": n} }

func newPool() *Fake[pool] { return must(NewFake(size(1), &Options[pool]{Logger: discardLogger})) }

func TestValidateAndCheckRefuse(t *testing.T) {
	fake := must(NewFake(size(1), &Options[pool]{Logger: discardLogger, Check: func(p *pool) error {
		if 10/p.Size == 0 { // panics for 0
			return errors.New("size must be at most 10")
		}
		return nil
	}}))
	for _, n := range []int{-1, 0, 11} {
		err := fake.Set(size(n))
		if !errors.Is(err, ErrRefused) || errors.Is(err, errSize) != (n < 0) {
			t.Errorf("size %d: got %v", n, err)
		}
		if s := fake.Snapshot(); s.Value.Size != 1 || s.Revision != 1 {
			t.Errorf("size %d: the snapshot changed to %+v", n, s)
		}
	}
}

func TestEachSnapshotIsFresh(t *testing.T) {
	opts := &Options[pool]{Defaults: func() pool { return pool{Size: 4, Limits: map[string]int{"a": 1}} }}
	fake := must(NewFake(map[string]any{"size": 8, "limits": map[string]int{"b": 2}}, opts))
	old := fake.Get()
	if err := fake.Set(nil); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(*old, *fake.Get()); got != "{8 map[a:1 b:2]} {4 map[a:1]}" {
		t.Error(got)
	}
}

func TestListenerGetsEachValueUntilItIsRemoved(t *testing.T) {
	fake := newPool()
	var got []int
	remove := fake.OnChange(func(p *pool) { got = append(got, p.Size) })
	fake.Set(size(2))
	fake.Set(size(-1))
	remove()
	fake.Set(size(3))
	if !slices.Equal(got, []int{1, 2}) {
		t.Error(got)
	}
}

func TestPanicInAListenerRestoresThePreviousValueForThoseThatSawTheNewOne(t *testing.T) {
	fake := newPool()
	var got []string
	for _, name := range []string{"before", "failing", "after"} {
		name := name
		fake.OnChange(func(p *pool) {
			if got = append(got, fmt.Sprint(name, p.Size)); name == "failing" && p.Size == 2 {
				fake.OnChange(func(p *pool) { got = append(got, fmt.Sprint("added", p.Size)) })
				panic(errors.New("secret"))
			}
		})
	}
	got = nil
	err := fake.Set(size(2))
	if text := fmt.Sprint(err); !errors.Is(err, ErrRefused) || strings.Contains(text, "secret") ||
		!strings.Contains(text, t.Name()) || !strings.Contains(text, "*errors.errorString") {
		t.Error(err)
	}
	if fmt.Sprint(got) != "[before2 failing2 added2 before1 failing1 added1]" || fake.Snapshot().Revision != 1 {
		t.Error(got, fake.Snapshot())
	}
}

func TestRefusalReasonIsTruncatedAtRuneBoundary(t *testing.T) {
	if got := refusalReason(errors.New("a" + strings.Repeat("池", 200))); got != "a"+strings.Repeat("池", 99) {
		t.Error(got)
	}
}

// serve starts a server that offers HTTP/2, and returns the options to reach it.
func serve(t *testing.T, handle func(http.ResponseWriter, *http.Request, report)) *Options[pool] {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "CONFIG_CENTER_") {
			t.Setenv(name, "")
		}
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var payload report
		body, _ := io.ReadAll(r.Body)
		json.Unmarshal(body, &payload)
		handle(w, r, payload)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600)
	return &Options[pool]{
		Servers: []string{server.URL}, CAFile: ca, Copies: t.TempDir(), StartTimeout: time.Minute, Logger: discardLogger,
	}
}

func sendSize(w io.Writer, n int) { fmt.Fprintf(w, `{"cursor":"%d","values":{"size":%[1]d}}`, n) }

func TestConnectionIsKeptOnlyWhileItsNodeIsHealthy(t *testing.T) {
	var requests atomic.Int32
	addresses := make(chan string, 5)
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, payload report) {
		if payload.Process.Goodbye {
			return
		}
		if r.ProtoMajor != 1 {
			t.Error(r.Proto)
		}
		addresses <- r.RemoteAddr
		switch requests.Add(1) {
		case 1:
			sendSize(w, 1)
		case 2:
			w.Header().Set("X-Config-Stale", "true")
			w.WriteHeader(http.StatusNoContent)
		case 3:
			http.Error(w, "no upstream", http.StatusBadGateway)
		default:
			<-r.Context().Done()
		}
	})
	defer must(Open(context.Background(), "prod/shop", opts)).Close()
	if a, b, c, d := <-addresses, <-addresses, <-addresses, <-addresses; a != b || b == c || c == d {
		t.Error(a, b, c, d)
	}
}

func TestClientOutlivesTheContextAndListenerCanCloseIt(t *testing.T) {
	publish, closed := make(chan bool), make(chan bool)
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, payload report) {
		switch {
		case payload.After == "" || payload.Process.Goodbye:
			sendSize(w, 1)
		case payload.After == "1":
			<-publish
			sendSize(w, 2)
		default:
			<-r.Context().Done()
		}
	})
	ctx, cancel := context.WithCancel(context.Background())
	client := must(Open(ctx, "prod/shop", opts))
	cancel()
	client.OnChange(func(p *pool) {
		if p.Size == 2 {
			client.Close()
			close(closed)
		}
	})
	close(publish)
	<-closed
}

// converse opens a client with size 1. Each later request appears in requests, and a wait ends with the size that is
// sent to responses.
func converse(t *testing.T) (client *Client[pool], requests chan report, responses chan int) {
	requests, responses = make(chan report, 100), make(chan int)
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, payload report) {
		if payload.After == "" {
			sendSize(w, 1)
			return
		}
		if requests <- payload; payload.Process.Goodbye {
			return
		}
		select {
		case n := <-responses:
			sendSize(w, n)
		case <-r.Context().Done():
		}
	})
	client = must(Open(context.Background(), "prod/shop", opts))
	t.Cleanup(func() { client.Close() })
	<-requests
	return client, requests, responses
}

func TestPollingGoesOnDuringASlowListenerAndTheLatestSnapshotWins(t *testing.T) {
	client, requests, responses := converse(t)
	seen, release := make(chan int, 4), make(chan bool)
	client.OnChange(func(p *pool) {
		if seen <- p.Size; p.Size == 2 {
			<-release
		}
	})
	<-seen
	for n := 2; n <= 4; n++ {
		responses <- n
		if n == 2 {
			<-seen
		}
		if r := <-requests; r.After != fmt.Sprint(n) || r.Applied != "1" || !r.Applying {
			t.Errorf("%+v", r)
		}
	}
	close(release)
	if got := <-seen; got != 4 {
		t.Error(got)
	}
	for r := (report{Applying: true}); r.Applying || r.Applied != "4"; r = <-requests {
		responses <- 4
	}
}

func TestPanicInTheFirstCallEndsTheWaitWithARefusal(t *testing.T) {
	client, requests, _ := converse(t)
	client.OnChange(func(*pool) { panic("bug") })
	if r := <-requests; r.After != "1" || r.Applied != "" || r.Refusal == "" || client.Get().Size != 1 {
		t.Errorf("%+v", r)
	}
}

func TestPanicInAFirstCallThatANewerSnapshotHasOvertakenWithdrawsTheApplied(t *testing.T) {
	client, requests, responses := converse(t)
	var overtake sync.Once
	client.OnChange(func(*pool) {
		overtake.Do(func() {
			responses <- 2
			<-requests
		})
		panic("bug")
	})
	if r := <-requests; r.After != "2" || r.Applied != "" {
		t.Errorf("%+v", r)
	}
}

func TestCloseSaysGoodbyeWithTheFinalCounts(t *testing.T) {
	client, requests, _ := converse(t)
	client.RecordRequest(0, true)
	client.SetHealthy(true)
	client.Close()
	r := <-requests
	if p := r.Process; r.Applied != "1" || !p.Goodbye || p.SaysGoodbye || !*p.Healthy || p.Requests.Failed != 1 {
		t.Errorf("%+v", r)
	}
}

func TestCloseDuringAPanicSaysNoGoodbyeAndThePanicGoesOn(t *testing.T) {
	client, requests, _ := converse(t)
	defer func() {
		if p := recover(); p != "bug" || len(requests) > 0 {
			t.Error(p, len(requests))
		}
	}()
	defer client.Close()
	panic("bug")
}

func TestDeadlineUsesTheCopyButCancellationDoesNot(t *testing.T) {
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, payload report) {
		if payload.After != "" && !payload.Process.Goodbye {
			<-r.Context().Done()
			return
		}
		sendSize(w, 1)
	})
	expired, cancel := context.WithTimeout(context.Background(), 0)
	defer cancel()
	if _, err := Open(expired, "prod/shop", opts); !errors.Is(err, ErrUnavailable) {
		t.Error(err)
	}
	must(Open(context.Background(), "prod/shop", opts)).Close()
	must(Open(expired, "prod/shop", opts)).Close()

	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Open(canceled, "prod/shop", opts); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestOpenErrorsAreDistinguishable(t *testing.T) {
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, _ report) {
		if r.Header.Get("Authorization") == "Bearer right" {
			sendSize(w, -1)
			return
		}
		http.Error(w, `{"error":{"message":"unknown access key"}}`, http.StatusUnauthorized)
	})
	for token, want := range map[string]error{"right": ErrRefused, "wrong": ErrRejected, "a\r\nb: c": ErrSettings} {
		opts.Token = token
		_, err := Open(context.Background(), "prod/shop", opts)
		if !errors.Is(err, want) || strings.Contains(err.Error(), token) {
			t.Errorf("%q: got %v, want %v", token, err, want)
		}
	}
}

var sink int

func BenchmarkGet(b *testing.B) {
	client := newPool().Client
	for i := 0; i < b.N; i++ {
		sink += client.Get().Size
	}
}
