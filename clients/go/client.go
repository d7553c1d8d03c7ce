// Package configcenter gives a program its configs from config-center as a struct, and follows their changes.
//
//	client, err := configcenter.Open[Config](ctx, "prod/shop", nil)
//	if err != nil {
//		return err
//	}
//	defer client.Close()
//	fmt.Println(client.Get().Greeting)
//
// Each snapshot is decoded into a fresh value and checked. If that fails, or a listener panics, the program keeps its
// old value, and the server learns the reason. With [Client.Middleware], it also learns whether requests fail.
//
// # Decoding
//
// A type that encoding/json or go-yaml fills from a file gets the same values here: its tags, embedded structs and
// unmarshalers apply. A missing key keeps its default, and so does a null, except in a pointer or an interface. A list
// replaces its default, and a map is merged into it. Keys that no field takes are logged once, and a
// change is refused if such a key appears while a field loses its own.
//
// The type of the field decides: a string gets any scalar as it was written, and values of .env and properties configs
// are converted. A [time.Duration] takes text such as "5s". The README has all rules.
package configcenter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Version is the version of this library.
const Version = "2.1.0"

// The reasons why [Open] fails. Test for them with [errors.Is].
var (
	// ErrSettings means that the name of the application, an option or a variable is invalid.
	ErrSettings = errors.New("config-center: bad settings")
	// ErrRejected means that a server has rejected the request, for example because of the access key.
	ErrRejected = errors.New("config-center: request rejected")
	// ErrRefused means that the config cannot be decoded, or fails a check. The error also wraps that of the check.
	ErrRefused = errors.New("config-center: config refused")
	// ErrUnavailable means that no server has responded in time, and that there is no usable copy on disk.
	ErrUnavailable = errors.New("config-center: no server available")
)

// errClosed means that Close has kept a snapshot from some listeners, so it is neither applied nor refused.
var errClosed = errors.New("config-center: the client is closed")

// A Snapshot is the configs of an application at one revision. All readers share what it points to: do not modify it.
type Snapshot[T any] struct {
	// Value is the decoded config. It is never nil.
	Value *T
	// Revision is the revision that the server reported for this snapshot.
	Revision int64
	// Sources names the merged configs, highest priority first.
	Sources []string
}

// A Client holds the current config of one application. Its methods are safe for concurrent use.
type Client[T any] struct {
	current atomic.Pointer[version[T]]

	defaults func() T
	check    func(*T) error
	log      *slog.Logger
	watcher  *watcher // nil in a fake
	closed   atomic.Bool
	work     work

	loggedKeys sync.Map // the unused keys that have been logged

	mu        sync.Mutex // guards the fields below, and orders the stores of current with changes of listeners
	listeners []*listener[T]
}

type version[T any] struct {
	Snapshot[T]
	raw *rawSnapshot
}

type listener[T any] struct {
	mu      sync.Mutex // guards seen, and is held during a call, because the first call is on another goroutine
	fn      func(*T)
	seen    *version[T]
	removed atomic.Bool
}

// Open returns a client as soon as it has accepted a first snapshot, from a server or from the copy on disk.
// The client follows changes until [Client.Close]. opts may be nil.
//
// application is "prod/shop", "prod/shop/north" with a cluster, or "shop" if CONFIG_CENTER_ENVIRONMENT is set.
//
// ctx limits only the start. Its deadline acts like [Options.StartTimeout]. If it is canceled, Open returns
// [context.Canceled]. Each other error wraps one of [ErrSettings], [ErrRejected], [ErrRefused] and [ErrUnavailable].
func Open[T any](ctx context.Context, application string, opts *Options[T]) (*Client[T], error) {
	if opts == nil {
		opts = &Options[T]{}
	}
	s, err := resolveSettings(application, *opts)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSettings, err)
	}
	c := newClient(opts)
	c.log = c.log.With("application", application)
	c.work.probePaths = s.probePaths
	c.watcher = newWatcher(s, c.apply, &c.work, c.log)
	if err := c.watcher.start(ctx); err != nil {
		c.watcher.pool.disconnect()
		return nil, err
	}
	c.watcher.follow(context.WithoutCancel(ctx))
	return c, nil
}

func newClient[T any](opts *Options[T]) *Client[T] {
	c := &Client[T]{defaults: opts.Defaults, check: opts.Check, log: opts.Logger}
	if c.log == nil {
		c.log = slog.Default()
	}
	return c
}

// Get returns the current value, with one atomic load. The value never changes, so keep the pointer to read several
// fields of one revision. All readers share the value: do not modify it.
func (c *Client[T]) Get() *T { return c.current.Load().Value }

// Snapshot returns the current value with its revision, with one atomic load.
func (c *Client[T]) Snapshot() Snapshot[T] { return c.current.Load().Snapshot }

// OnChange calls fn with the current value before it returns, and then with each new value.
//
// The later calls are made in the background, in order, and one at a time. A slow listener delays the next value, but
// not reads. Of the values that arrive meanwhile, only the latest is applied. A listener may call any method of the
// client.
//
// A panic refuses the value: the client goes back to the previous one, and calls the listeners that have seen the
// refused value with it. A panic in the first call is also reported as a refusal, but the value stays.
//
// remove ends the calls. It does not wait for a call that has begun.
func (c *Client[T]) OnChange(fn func(*T)) (remove func()) {
	l := &listener[T]{fn: fn}
	l.mu.Lock()
	defer l.mu.Unlock()

	c.mu.Lock()
	c.listeners = append(c.listeners, l)
	current := c.current.Load()
	c.mu.Unlock()

	if err := c.callListener(l, current); err != nil && c.watcher != nil {
		c.watcher.withdraw(current.raw.Cursor, err)
	}
	return func() {
		l.removed.Store(true)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.listeners = slices.DeleteFunc(c.listeners, func(other *listener[T]) bool { return other == l })
	}
}

// Close stops following changes, and tells the server that this is a planned end, unless the calling goroutine is
// panicking. That takes at most a second. Close does not wait for a slow check or listener. [Client.Get] keeps returning
// the last value. Close may be called again, and returns nil.
func (c *Client[T]) Close() error {
	c.closed.Store(true)
	if c.watcher != nil {
		c.watcher.close(!isPanicking())
	}
	return nil
}

// isPanicking reports whether the caller runs in a deferred call of a panic. Asking recover would end the panic.
func isPanicking() bool {
	var callers [64]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for {
		if frame, more := frames.Next(); frame.Function == "runtime.gopanic" || !more {
			return frame.Function == "runtime.gopanic"
		}
	}
}

// apply makes the snapshot current and calls the listeners, or returns why the program refuses it. Calls must not
// overlap.
func (c *Client[T]) apply(snapshot *rawSnapshot) error {
	value, err := c.decodeAndCheck(snapshot)
	if err != nil {
		return c.withoutSecrets(err, snapshot)
	}
	if c.closed.Load() {
		return errClosed
	}
	previous := c.current.Load()
	next := &version[T]{Snapshot[T]{value, snapshot.Revision, snapshot.Sources}, snapshot}
	for _, l := range c.store(next) {
		if err = c.notify(l, next); err != nil {
			break
		}
	}
	if err != nil && err != errClosed {
		for _, l := range c.store(previous) {
			c.notify(l, previous) // There is nothing further to go back to, so a panic is only logged.
		}
	}
	return err
}

// withoutSecrets removes the secrets of the refused and of the applied snapshot from the text of err.
func (c *Client[T]) withoutSecrets(err error, refused *rawSnapshot) error {
	secrets := refused.secretTexts()
	if applied := c.current.Load(); applied != nil {
		secrets = append(secrets, applied.raw.secretTexts()...)
	}
	if len(secrets) == 0 {
		return err
	}
	return redactedError{redact(fmt.Sprint(err), secrets), err}
}

// store makes v current, and returns the listeners that were added before that.
func (c *Client[T]) store(v *version[T]) []*listener[T] {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.Store(v)
	return slices.Clone(c.listeners)
}

func (c *Client[T]) decodeAndCheck(snapshot *rawSnapshot) (value *T, err error) {
	defer func() {
		if p := recover(); p != nil {
			// The value of the panic is logged with the refusal, which has no secrets.
			c.log.ErrorContext(ownRecord, "config-center: the check panicked", "stack", string(debug.Stack()))
			err = fmt.Errorf("the check panicked: %v", p)
		}
	}()
	value = new(T)
	if c.defaults != nil {
		*value = c.defaults()
	}
	snapshot.keys, err = decode(snapshot, value)
	if snapshot.keys.takesAny(snapshot.omitted) {
		return nil, errors.New("it lacks a secret that the program takes")
	}
	c.logUnusedKeys(snapshot.keys.unused)
	// A rollback may bring back a misspelled key, and must get through all the same.
	if applied := c.current.Load(); applied != nil && err == nil && !snapshot.Rollback {
		err = snapshot.keys.checkSpelling(applied.raw.keys)
	}
	if v, ok := any(value).(interface{ Validate() error }); ok && err == nil {
		err = v.Validate()
	}
	if c.check != nil && err == nil {
		err = c.check(value)
	}
	return value, err
}

func (c *Client[T]) logUnusedKeys(unused []string) {
	var keys []string
	for _, key := range unused {
		key = withoutIndexes(key)
		if _, isLogged := c.loggedKeys.LoadOrStore(key, nil); !isLogged {
			keys = append(keys, key)
		}
	}
	if len(keys) > 0 {
		c.log.Warn("config-center: no field takes these keys; check their spelling", "keys", strings.Join(keys, ", "))
	}
}

// notify calls the listener, unless it already has v.
func (c *Client[T]) notify(l *listener[T], v *version[T]) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.removed.Load() || l.seen == v {
		return nil
	}
	if c.closed.Load() {
		return errClosed
	}
	return c.callListener(l, v)
}

// callListener returns a panic as an error without its message, which can quote a secret. The caller holds l.mu.
func (c *Client[T]) callListener(l *listener[T], v *version[T]) (err error) {
	defer func() {
		if p := recover(); p != nil {
			c.log.ErrorContext(ownRecord, "config-center: a listener panicked", "panic", p, "stack", string(debug.Stack()))
			name := runtime.FuncForPC(reflect.ValueOf(l.fn).Pointer()).Name()
			err = fmt.Errorf("the listener %s panicked with a value of type %T", name, p)
		}
	}()
	l.seen = v
	l.fn(v.Value)
	return nil
}
