package configcenter

import (
	"context"
	"log/slog"
	"sync/atomic"
)

// loggedErrors belongs to the process, because a program sets up its logging before it opens a client. It is nil until
// the program counts its errors.
var loggedErrors atomic.Pointer[atomic.Uint64]

type ownRecordKey struct{}

// ownRecord is the context of the errors that the library logs, which say nothing about the program's work.
var ownRecord = context.WithValue(context.Background(), ownRecordKey{}, true)

// CountErrors returns a handler that passes each record to next, and counts those of [slog.LevelError] and above. All
// clients of the process report the count, so that a rollout can pause a change that makes the program log errors.
//
//	slog.SetDefault(slog.New(configcenter.CountErrors(slog.NewTextHandler(os.Stderr, nil))))
//
// As with every wrapper, do not pass slog's initial default handler: [slog.SetDefault] would make it call itself.
func CountErrors(next slog.Handler) slog.Handler {
	loggedErrors.CompareAndSwap(nil, new(atomic.Uint64))
	return errorCounter{next}
}

type errorCounter struct{ slog.Handler }

func (h errorCounter) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelError && (ctx == nil || ctx.Value(ownRecordKey{}) == nil) {
		loggedErrors.Load().Add(1)
	}
	return h.Handler.Handle(ctx, record)
}

func (h errorCounter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return errorCounter{h.Handler.WithAttrs(attrs)}
}

func (h errorCounter) WithGroup(name string) slog.Handler {
	return errorCounter{h.Handler.WithGroup(name)}
}

// countLoggedErrors returns nil if the program does not count its errors.
func countLoggedErrors() *uint64 {
	counter := loggedErrors.Load()
	if counter == nil {
		return nil
	}
	count := counter.Load()
	return &count
}
