package configcenter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
)

const (
	longPoll        = 10 * time.Second
	maxRefusalBytes = 300
	maxLogged       = 4 // errors of each kind, in one outage
)

// A follower runs the loop of docs/reference/client-protocol.md. Only one goroutine at a time may use it.
type follower struct {
	servers      *servers
	copy         diskCopy
	startTimeout time.Duration
	accept       func(*document) error // gives a snapshot to the program, or returns why it is refused
	log          *slog.Logger

	report report
	logged map[health][]string // errors since the last healthy response
}

func newFollower(s *settings, accept func(*document) error, log *slog.Logger) *follower {
	return &follower{
		servers:      newServers(s),
		copy:         newDiskCopy(s, log),
		startTimeout: s.startTimeout,
		accept:       accept,
		log:          log,
		logged:       map[health][]string{},
	}
}

// start returns nil when the program has accepted a snapshot.
func (f *follower) start(ctx context.Context) error {
	saved := f.copy.load()
	if saved != nil {
		f.report.After = saved.Cursor
	}

	res := f.firstSnapshot(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if res.health == rejected {
		return fmt.Errorf("%w: %s: %w. Check CONFIG_CENTER_TOKEN and the name of the application",
			ErrRejected, res.server.url, res.err)
	}

	if res.doc == nil {
		reason := "there is no copy on disk"
		if saved != nil {
			err := f.startWithCopy(saved, res.err)
			if err == nil {
				return nil
			}
			reason = "the copy on disk is refused: " + refusal(err)
		}
		return fmt.Errorf("%w: %s: %w, and %s. Check the servers and CONFIG_CENTER_SERVER",
			ErrUnavailable, res.server.url, res.err, reason)
	}

	err := f.take(res.doc)
	if err == nil || (saved != nil && f.startWithCopy(saved, errors.New(f.report.Refusal)) == nil) {
		return nil
	}
	f.servers.post(ctx, res.server, f.report, 0) // the refusal stops a rollout, whatever the response is
	return fmt.Errorf("%w: revision %d: %w. Correct the config, or roll it back", ErrRefused, res.doc.Revision, err)
}

// firstSnapshot asks until it has a snapshot or a rejection. After the start timeout it returns the last failure.
func (f *follower) firstSnapshot(ctx context.Context) response {
	ctx, cancel := context.WithTimeout(ctx, f.startTimeout)
	defer cancel()
	var best response
	for asked := 1; ; asked++ {
		res, err := f.servers.ask(ctx, f.report, 0)
		if err != nil {
			if best.server == nil {
				return response{server: f.servers.current, health: failed, err: errors.New("no response in time")}
			}
			return best
		}
		if res.health == rejected {
			return res
		}
		f.logHealth(res)
		if res.doc != nil {
			f.report.After = res.doc.Cursor // so that a second stale node cannot replace it with an older one
		}
		if res.doc != nil || best.doc == nil {
			best = res
		}
		// A server that was not asked yet has the earliest time, so the first requests go to different servers.
		if best.health == healthy || (best.doc != nil && asked >= len(f.servers.all)) {
			return best
		}
	}
}

func (f *follower) startWithCopy(saved *document, cause error) error {
	if err := f.accept(saved); err != nil {
		return err
	}
	f.report.Applied = saved.Cursor
	f.log.Warn("config-center: starting with the copy on disk", "revision", saved.Revision, "error", cause)
	return nil
}

// follow returns when ctx ends.
func (f *follower) follow(ctx context.Context) {
	for {
		res, err := f.servers.ask(ctx, f.report, longPoll)
		if err != nil || ctx.Err() != nil {
			return
		}
		f.logHealth(res)
		if res.doc != nil && f.take(res.doc) != nil {
			f.log.Warn("config-center: config refused; keeping the old values",
				"revision", res.doc.Revision, "reason", f.report.Refusal)
		}
	}
}

// take offers a snapshot of a server to the program, and records the result for the next request.
func (f *follower) take(doc *document) error {
	if err := f.accept(doc); err != nil {
		f.report.After, f.report.Refusal = doc.Cursor, refusal(err)
		return err
	}
	f.report = report{After: doc.Cursor, Applied: doc.Cursor}
	if err := f.copy.save(doc); err != nil {
		f.log.Warn("config-center: cannot write the copy on disk; check CONFIG_CENTER_COPIES", "error", err)
	}
	return nil
}

// logHealth logs each different error once, and the recovery. The first error is often only a closed connection, and a
// later one has the cause.
func (f *follower) logHealth(res response) {
	if res.health == healthy {
		if len(f.logged) > 0 {
			f.log.Info("config-center: connected again", "server", res.server.url)
			clear(f.logged)
		}
		return
	}
	logged, text := f.logged[res.health], res.server.url+" "+res.err.Error()
	if len(logged) < maxLogged && !slices.Contains(logged, text) {
		message := map[health]string{stale: "server is stale", failed: "request failed", rejected: "request rejected"}
		f.log.Warn("config-center: "+message[res.health]+"; retrying", "server", res.server.url, "error", res.err)
		f.logged[res.health] = append(logged, text)
	}
}

// refusal returns the text of err as the server takes it: valid UTF-8, neither empty nor too long.
func refusal(err error) string {
	text := strings.ToValidUTF8(fmt.Sprint(err), "?") // Sprint survives an error that is a nil pointer
	if text == "" {
		return "the check failed"
	}
	return strings.ToValidUTF8(text[:min(len(text), maxRefusalBytes)], "")
}
