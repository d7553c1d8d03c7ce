package configcenter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	longPollWait    = 10 * time.Second
	applyingWait    = time.Second
	listenerGrace   = 100 * time.Millisecond // Listeners that return within it need no report of their own.
	goodbyeTimeout  = time.Second
	maxReasonBytes  = 300
	maxLoggedErrors = 4 // errors of each kind, in one outage
)

// A watcher runs the loop of docs/reference/client-protocol.md. One goroutine polls, and another applies snapshots, so
// that the server hears from a program whose listeners are slow.
type watcher struct {
	copy         diskCopy
	startTimeout time.Duration
	apply        func(*rawSnapshot) error // gives a snapshot to the program, or returns why it is refused
	restartKeys  restartKeys              // used by whoever calls apply
	log          *slog.Logger

	// Only the goroutine that polls uses these.
	pool         *serverPool
	process      *process
	loggedErrors map[health][]string // errors since the last healthy response

	stopPolling func() // ends that goroutine, and waits for it
	closeOnce   sync.Once

	mu                      sync.Mutex // guards the fields below, once follow has been called
	after, applied, refusal string
	needRestart             []string      // the restart keys of the applied snapshot
	unusedKeys              *[]string     // those of the applied snapshot
	pending                 *rawSnapshot  // the latest snapshot, while it waits for its turn
	applying                chan struct{} // nil unless snapshots are being applied, and closed after that
	interrupt               func()        // ends the open poll
}

func newWatcher(s *settings, apply func(*rawSnapshot) error, work *work, log *slog.Logger) *watcher {
	return &watcher{
		copy:         diskCopy{path: copyPath(s, log), readKey: s.readCopyKey, log: log},
		startTimeout: s.startTimeout,
		apply:        apply,
		restartKeys:  restartKeys{prefixes: s.restartKeys, log: log},
		log:          log,
		pool:         newServerPool(s),
		process:      newProcess(s, work, log),
		loggedErrors: map[health][]string{},
		interrupt:    func() {},
	}
}

func (w *watcher) report() report {
	w.mu.Lock()
	defer w.mu.Unlock()
	return report{
		After: w.after, Applied: w.applied, Refusal: w.refusal, RestartKeys: w.needRestart, UnusedKeys: w.unusedKeys,
		Redacted: w.refusal != "",
		Applying: w.applying != nil && w.refusal == "" && w.applied != w.after,
		Process:  w.process.report(),
	}
}

// start returns nil when the program has accepted a snapshot.
func (w *watcher) start(ctx context.Context) error {
	saved, problem := w.copy.load()
	if saved != nil {
		w.after = saved.Cursor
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
		if problem != "" {
			reason = problem
		}
		return fmt.Errorf("%w: %s: %w, and %s. Check the servers and CONFIG_CENTER_SERVER",
			ErrUnavailable, res.server.url, res.err, reason)
	}

	w.after = res.snapshot.Cursor
	err := w.handleSnapshot(res.snapshot)
	if err == nil && saved == nil {
		w.copy.decide(res.snapshot.Cursor, true) // There is no better content to keep.
	}
	if err == nil || (saved != nil && w.startFromCopy(saved, errors.New(w.refusal)) == nil) {
		return nil
	}
	w.pool.post(ctx, res.server, w.report(), 0) // the refusal stops a rollout, whatever the response is
	return fmt.Errorf("%w: revision %d: %w. Correct the config, or roll it back", ErrRefused, res.snapshot.Revision, err)
}

// fetchInitialSnapshot polls until it has a snapshot or a rejection. On timeout it returns the last failure.
func (w *watcher) fetchInitialSnapshot(ctx context.Context) pollResult {
	ctx, cancel := context.WithTimeout(ctx, w.startTimeout)
	defer cancel()
	var best pollResult
	for attempts := 1; ; attempts++ {
		res, err := pollResult{}, w.pool.pause(ctx)
		if err == nil {
			res, err = w.pool.poll(ctx, w.report(), 0)
		}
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
			w.after = res.snapshot.Cursor // so that a second stale node cannot replace it with an older one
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
	w.applied, w.needRestart, w.unusedKeys = saved.Cursor, w.restartKeys.update(saved), saved.keys.report()
	w.log.Warn("config-center: starting with the copy on disk", "revision", saved.Revision, "error", cause)
	return nil
}

// follow polls in the background until close.
func (w *watcher) follow(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	w.stopPolling = func() { cancel(); <-done }
	go func() {
		defer close(done)
		for w.pool.pause(ctx) == nil {
			w.process.probe(ctx)
			if snapshot := w.poll(ctx); snapshot != nil {
				w.enqueue(snapshot)
				w.awaitListeners(ctx)
			}
		}
	}()
}

// poll sends the report, and returns a new snapshot or nil.
func (w *watcher) poll(ctx context.Context) *rawSnapshot {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.mu.Lock()
	w.interrupt = cancel
	w.mu.Unlock()

	r, wait := w.report(), longPollWait
	if r.Applying {
		wait = applyingWait
	}
	res, err := w.pool.poll(ctx, r, wait)
	if err != nil || ctx.Err() != nil {
		return nil
	}
	w.logResult(res)
	return res.snapshot
}

// enqueue has the snapshot applied in the background. It replaces one that is still waiting.
func (w *watcher) enqueue(snapshot *rawSnapshot) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.after, w.refusal, w.pending = snapshot.Cursor, "", snapshot
	if w.applying != nil {
		return
	}
	w.applying = make(chan struct{})
	go func() {
		for next := w.dequeue(); next != nil; next = w.dequeue() {
			if err := w.handleSnapshot(next); err == errClosed {
				return // A goodbye then says that it was still being applied.
			} else if err != nil {
				w.log.Warn("config-center: config refused; keeping the old values",
					"revision", next.Revision, "reason", refusalReason(err))
			}
		}
	}()
}

func (w *watcher) dequeue() (next *rawSnapshot) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if next, w.pending = w.pending, nil; next == nil {
		close(w.applying)
		w.applying = nil
	}
	return next
}

// awaitListeners waits until all snapshots have been applied, but at most for listenerGrace.
func (w *watcher) awaitListeners(ctx context.Context) {
	w.mu.Lock()
	applying := w.applying
	w.mu.Unlock()
	if applying != nil {
		select {
		case <-applying:
		case <-time.After(listenerGrace):
		case <-ctx.Done():
		}
	}
}

// handleSnapshot offers a snapshot of a server to the program, and records the result for the next request.
func (w *watcher) handleSnapshot(snapshot *rawSnapshot) error {
	err := w.apply(snapshot)
	if err == errClosed {
		return err
	}
	var needRestart []string
	if err == nil {
		needRestart = w.restartKeys.update(snapshot)
		w.copy.startTrial(snapshot)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	isLatest := w.after == snapshot.Cursor
	if err != nil && isLatest {
		w.refusal = refusalReason(err)
	} else if err == nil && (!isLatest || w.refusal == "") { // A new listener can have refused it meanwhile.
		w.applied, w.needRestart, w.unusedKeys = snapshot.Cursor, needRestart, snapshot.keys.report()
	}
	return err
}

// withdraw reports at once that the program refuses a snapshot which it had accepted. A request can only refuse the
// latest snapshot. An earlier one only ceases to count as applied, so that a later refusal also counts against it.
func (w *watcher) withdraw(cursor string, reason error) {
	w.copy.decide(cursor, false)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.applied == cursor {
		w.applied = ""
	}
	if w.after == cursor {
		w.refusal = refusalReason(reason)
	}
	w.interrupt()
}

// close ends the polling. After a planned end, it sends the last report as a goodbye.
func (w *watcher) close(isPlanned bool) {
	w.closeOnce.Do(func() {
		defer w.pool.disconnect()
		ctx, cancel := context.WithTimeout(context.Background(), goodbyeTimeout)
		defer cancel()
		w.awaitListeners(ctx)
		w.stopPolling()
		w.copy.close(isPlanned)
		if isPlanned && !w.pool.isBackingOff() {
			// The health URL is not read again, because it fails in a program that is shutting down.
			w.process.probeMetrics(ctx, goodbyeTimeout/4)
			r := w.report()
			r.Process.Goodbye = true
			w.pool.post(ctx, w.pool.current, r, 0)
		}
	})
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
