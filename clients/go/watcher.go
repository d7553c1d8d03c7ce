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
	longPollWait    = 10 * time.Second
	maxReasonBytes  = 300
	maxLoggedErrors = 4 // errors of each kind, in one outage
)

// A watcher runs the loop of docs/reference/client-protocol.md. Only one goroutine at a time may use it.
type watcher struct {
	pool         *serverPool
	copy         diskCopy
	startTimeout time.Duration
	apply        func(*rawSnapshot) error // gives a snapshot to the program, or returns why it is refused
	log          *slog.Logger

	report       report
	loggedErrors map[health][]string // errors since the last healthy response
}

func newWatcher(s *settings, apply func(*rawSnapshot) error, log *slog.Logger) *watcher {
	return &watcher{
		pool:         newServerPool(s),
		copy:         newDiskCopy(s, log),
		startTimeout: s.startTimeout,
		apply:        apply,
		log:          log,
		loggedErrors: map[health][]string{},
	}
}

// start returns nil when the program has accepted a snapshot.
func (w *watcher) start(ctx context.Context) error {
	saved := w.copy.load()
	if saved != nil {
		w.report.After = saved.Cursor
	}

	res := w.fetchInitialSnapshot(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if res.health == rejected {
		return fmt.Errorf("%w: %s: %w. Check CONFIG_CENTER_TOKEN and the name of the application",
			ErrRejected, res.server.url, res.err)
	}

	if res.snapshot == nil {
		reason := "there is no copy on disk"
		if saved != nil {
			err := w.startFromCopy(saved, res.err)
			if err == nil {
				return nil
			}
			reason = "the copy on disk is refused: " + refusalReason(err)
		}
		return fmt.Errorf("%w: %s: %w, and %s. Check the servers and CONFIG_CENTER_SERVER",
			ErrUnavailable, res.server.url, res.err, reason)
	}

	err := w.handleSnapshot(res.snapshot)
	if err == nil || (saved != nil && w.startFromCopy(saved, errors.New(w.report.Refusal)) == nil) {
		return nil
	}
	w.pool.post(ctx, res.server, w.report, 0) // the refusal stops a rollout, whatever the response is
	return fmt.Errorf("%w: revision %d: %w. Correct the config, or roll it back", ErrRefused, res.snapshot.Revision, err)
}

// fetchInitialSnapshot polls until it has a snapshot or a rejection. On timeout it returns the last failure.
func (w *watcher) fetchInitialSnapshot(ctx context.Context) pollResult {
	ctx, cancel := context.WithTimeout(ctx, w.startTimeout)
	defer cancel()
	var best pollResult
	for attempts := 1; ; attempts++ {
		res, err := w.pool.poll(ctx, w.report, 0)
		if err != nil {
			if best.server == nil {
				return pollResult{server: w.pool.current, health: failed, err: errors.New("no response in time")}
			}
			return best
		}
		if res.health == rejected {
			return res
		}
		w.logResult(res)
		if res.snapshot != nil {
			w.report.After = res.snapshot.Cursor // so that a second stale node cannot replace it with an older one
		}
		if res.snapshot != nil || best.snapshot == nil {
			best = res
		}
		// A server that was not tried yet has the earliest time, so the first requests go to different servers.
		if best.health == healthy || (best.snapshot != nil && attempts >= len(w.pool.servers)) {
			return best
		}
	}
}

func (w *watcher) startFromCopy(saved *rawSnapshot, cause error) error {
	if err := w.apply(saved); err != nil {
		return err
	}
	w.report.Applied = saved.Cursor
	w.log.Warn("config-center: starting with the copy on disk", "revision", saved.Revision, "error", cause)
	return nil
}

// run returns when ctx ends.
func (w *watcher) run(ctx context.Context) {
	for {
		res, err := w.pool.poll(ctx, w.report, longPollWait)
		if err != nil || ctx.Err() != nil {
			return
		}
		w.logResult(res)
		if res.snapshot != nil && w.handleSnapshot(res.snapshot) != nil {
			w.log.Warn("config-center: config refused; keeping the old values",
				"revision", res.snapshot.Revision, "reason", w.report.Refusal)
		}
	}
}

// handleSnapshot offers a snapshot of a server to the program, and records the result for the next request.
func (w *watcher) handleSnapshot(snapshot *rawSnapshot) error {
	if err := w.apply(snapshot); err != nil {
		w.report.After, w.report.Refusal = snapshot.Cursor, refusalReason(err)
		return err
	}
	w.report = report{After: snapshot.Cursor, Applied: snapshot.Cursor}
	if err := w.copy.save(snapshot); err != nil {
		w.log.Warn("config-center: cannot write the copy on disk; check CONFIG_CENTER_COPIES", "error", err)
	}
	return nil
}

// logResult logs each different error once, and the recovery. The first error is often only a closed connection, and a
// later one has the cause.
func (w *watcher) logResult(res pollResult) {
	if res.health == healthy {
		if len(w.loggedErrors) > 0 {
			w.log.Info("config-center: connected again", "server", res.server.url)
			clear(w.loggedErrors)
		}
		return
	}
	loggedErrors, text := w.loggedErrors[res.health], res.server.url+" "+res.err.Error()
	if len(loggedErrors) < maxLoggedErrors && !slices.Contains(loggedErrors, text) {
		message := map[health]string{stale: "server is stale", failed: "request failed", rejected: "request rejected"}
		w.log.Warn("config-center: "+message[res.health]+"; retrying", "server", res.server.url, "error", res.err)
		w.loggedErrors[res.health] = append(loggedErrors, text)
	}
}

// refusalReason returns the text of err as the server takes it: valid UTF-8, neither empty nor too long.
func refusalReason(err error) string {
	text := strings.ToValidUTF8(fmt.Sprint(err), "?") // Sprint survives an error that is a nil pointer
	if text == "" {
		return "the check failed"
	}
	return strings.ToValidUTF8(text[:min(len(text), maxReasonBytes)], "")
}
