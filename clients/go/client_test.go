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
	fake.OnChange(func(*pool) { panic("the other listener still runs") })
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

func TestSlowListenerDelaysNoValueAndMissesNone(t *testing.T) {
	fake := newPool()
	entered, release, got := make(chan bool), make(chan bool), make(chan int, 3)
	go fake.OnChange(func(p *pool) {
		if p.Size == 1 {
			close(entered)
			<-release
		}
		got <- p.Size
	})
	<-entered
	fake.apply(&rawSnapshot{Values: []byte(`{"size":2}`)})
	fake.apply(&rawSnapshot{Values: []byte(`{"size":3}`)})
	if fake.Get().Size != 3 {
		t.Error(fake.Get())
	}
	close(release)
	if got := []int{<-got, <-got, <-got}; !slices.Equal(got, []int{1, 2, 3}) {
		t.Error(got)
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
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, _ report) {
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
		switch payload.After {
		case "":
			sendSize(w, 1)
		case "1":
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

func TestDeadlineUsesTheCopyButCancellationDoesNot(t *testing.T) {
	opts := serve(t, func(w http.ResponseWriter, r *http.Request, payload report) {
		if payload.After != "" {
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
