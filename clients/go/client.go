// Package configcenter gives a program its configs from config-center as a struct, and follows their changes.
//
//	client, err := configcenter.Open[Config](ctx, "prod/shop", nil)
//	if err != nil {
//		return err
//	}
//	defer client.Close()
//	fmt.Println(client.Get().Greeting)
//
// Each snapshot is decoded into a fresh value and checked. If that fails, the program keeps its old value, and the
// server learns the reason.
//
// # Decoding
//
// A type that encoding/json or go-yaml fills from a file gets the same values here: its tags, embedded structs and
// unmarshalers apply. A missing key keeps its default, and so does a null, except in a pointer or an interface. A list
// replaces its default, and a map is merged into it. Keys that no field takes are logged once.
//
// The type of the field decides: a string gets any scalar as it was written, and values of .env and properties configs
// are converted. A [time.Duration] takes text such as "5s". The README has all rules.
package configcenter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Version is the version of this library.
const Version = "2.0.0"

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
	current atomic.Pointer[Snapshot[T]]

	defaults func() T
	check    func(*T) error
	log      *slog.Logger
	stop     func() // ends the background loop, and waits for it
	closed   atomic.Bool

	loggedKeys sync.Map // the unused keys that have been logged

	mu        sync.Mutex // guards the fields below, and orders the stores of current with changes of listeners
	listeners []*listener[T]
	notified  chan struct{} // closed when the listeners have returned for all snapshots so far
}

type listener[T any] struct {
	mu      sync.Mutex // held during a call, because the first call is on another goroutine than the later ones
	fn      func(*T)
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
	w := newWatcher(s, c.apply, c.log)
	if err := w.start(ctx); err != nil {
		w.pool.disconnect()
		return nil, err
	}

	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	c.stop = func() { cancel(); <-done }
	go func() {
		defer close(done)
		defer w.pool.disconnect()
		w.run(ctx)
	}()
	return c, nil
}

func newClient[T any](opts *Options[T]) *Client[T] {
	c := &Client[T]{defaults: opts.Defaults, check: opts.Check, log: opts.Logger, stop: func() {}}
	if c.log == nil {
		c.log = slog.Default()
	}
	c.notified = make(chan struct{})
	close(c.notified)
	return c
}

// Get returns the current value, with one atomic load. The value never changes, so keep the pointer to read several
// fields of one revision. All readers share the value: do not modify it.
func (c *Client[T]) Get() *T { return c.current.Load().Value }

// Snapshot returns the current value with its revision, with one atomic load.
func (c *Client[T]) Snapshot() Snapshot[T] { return *c.current.Load() }

// OnChange calls fn with the current value before it returns, and then with each new value, so fn misses nothing.
//
// The later calls are made in the background, in order, and one at a time. A slow listener delays the other listeners,
// but neither reads nor new values. A panic is logged. A listener may call any method of the client.
//
// remove ends the calls. It does not wait for a call that has begun.
func (c *Client[T]) OnChange(fn func(*T)) (remove func()) {
	l := &listener[T]{fn: fn}
	l.mu.Lock()
	defer l.mu.Unlock()

	c.mu.Lock()
	c.listeners = append(c.listeners, l)
	value := c.Get()
	c.mu.Unlock()

	c.callListener(l, value)
	return func() {
		l.removed.Store(true)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.listeners = slices.DeleteFunc(c.listeners, func(other *listener[T]) bool { return other == l })
	}
}

// Close stops following changes, and closes the connection. It waits for a check that is running, but neither for the
// network nor for a listener. [Client.Get] keeps returning the last value. Close may be called again, and returns nil.
func (c *Client[T]) Close() error {
	c.closed.Store(true)
	c.stop()
	return nil
}

// apply makes the snapshot current, or returns why the program refuses it.
func (c *Client[T]) apply(snapshot *rawSnapshot) error {
	value, err := c.decodeAndCheck(snapshot)
	if err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.Store(&Snapshot[T]{Value: value, Revision: snapshot.Revision, Sources: snapshot.Sources})
	listeners, previous, done := slices.Clone(c.listeners), c.notified, make(chan struct{})
	c.notified = done
	go func() {
		defer close(done)
		<-previous
		for _, l := range listeners {
			c.notify(l, value)
		}
	}()
	return nil
}

func (c *Client[T]) decodeAndCheck(snapshot *rawSnapshot) (value *T, err error) {
	defer func() {
		if p := recover(); p != nil {
			c.log.Error("config-center: the check panicked", "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("the check panicked: %v", p)
		}
	}()
	value = new(T)
	if c.defaults != nil {
		*value = c.defaults()
	}
	unusedKeys, err := decode(snapshot, value)
	c.logUnusedKeys(unusedKeys)
	if v, ok := any(value).(interface{ Validate() error }); ok && err == nil {
		err = v.Validate()
	}
	if c.check != nil && err == nil {
		err = c.check(value)
	}
	return value, err
}

func (c *Client[T]) logUnusedKeys(keys []string) {
	keys = slices.DeleteFunc(keys, func(key string) bool {
		_, isLogged := c.loggedKeys.LoadOrStore(key, nil)
		return isLogged
	})
	if len(keys) > 0 {
		c.log.Warn("config-center: no field takes these keys; check their spelling", "keys", strings.Join(keys, ", "))
	}
}

func (c *Client[T]) notify(l *listener[T], value *T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.removed.Load() && !c.closed.Load() {
		c.callListener(l, value)
	}
}

func (c *Client[T]) callListener(l *listener[T], value *T) {
	defer func() {
		if p := recover(); p != nil {
			c.log.Error("config-center: a listener panicked", "panic", p, "stack", string(debug.Stack()))
		}
	}()
	l.fn(value)
}
