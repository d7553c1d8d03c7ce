package configcenter

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// A Fake is a client for unit tests. It uses no server, variables or files, but decodes, checks and calls listeners
// as a real client does. Give fake.Client to the code under test.
type Fake[T any] struct {
	*Client[T]

	setMu    sync.Mutex // guards revision
	revision int64
}

// NewFake returns a fake with these values at revision 1, or the error of [Fake.Set]. Of opts, which may be nil, it
// uses Defaults, Check and Logger.
func NewFake[T any](values map[string]any, opts *Options[T]) (*Fake[T], error) {
	if opts == nil {
		opts = &Options[T]{}
	}
	f := &Fake[T]{Client: newClient(opts)}
	if err := f.Set(values); err != nil {
		return nil, err
	}
	return f, nil
}

// Set replaces all values, as a new revision. Write them as in a config: a duration is "5s". If the check or a
// listener refuses them, the old value stays, and the error wraps [ErrRefused].
//
// Set returns after the listeners have returned, so a listener must not call it.
func (f *Fake[T]) Set(values map[string]any) error {
	encoded, err := json.Marshal(values)
	if err != nil {
		return fmt.Errorf("config-center: cannot encode the values as JSON: %w", err)
	}
	f.setMu.Lock()
	defer f.setMu.Unlock()
	if f.closed.Load() {
		return errors.New("config-center: the fake is closed")
	}
	f.revision++
	if err := f.apply(&rawSnapshot{Revision: f.revision, Values: encoded}); err != nil && err != errClosed {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return nil
}
