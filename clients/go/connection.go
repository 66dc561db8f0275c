package commitbridge

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"regexp"
	"sync/atomic"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// patience is for how long after its first failure a call or a part is tried again: a daemon may restart meanwhile.
	patience    = 2 * time.Minute
	callTimeout = time.Minute
	// jobTimeout is for CommitJob and AbortJob, which answer when all is done.
	jobTimeout = time.Hour
	// telling is how long a try must last for its end by the caller's deadline to say something of the daemon.
	telling = 2 * time.Second
)

// connection is what the generated clients call. It repeats a call where the contract says that it may be repeated, which
// is every call, and goes to the next endpoint where one doesn't answer.
type connection struct {
	daemon   Daemon
	channels []*grpc.ClientConn
	turn     atomic.Uint32
}

func (c *connection) Invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	timeout := callTimeout
	if name := path.Base(method); name == "CommitJob" || name == "AbortJob" {
		timeout = jobTimeout
	}
	return c.repeat(ctx, method, timeout, func(ctx context.Context, channel grpc.ClientConnInterface) error {
		return channel.Invoke(ctx, method, request, answer, options...)
	})
}

// NewStream is for calls that their caller repeats.
func (c *connection) NewStream(ctx context.Context, description *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	return c.channels[0].NewStream(ctx, description, method, options...)
}

func (c *connection) repeat(ctx context.Context, method string, timeout time.Duration, try func(context.Context, grpc.ClientConnInterface) error) error {
	var waits backoffs
	var told failure
	var toldBy string
	for {
		turn := c.turn.Load()
		channel := c.channels[int(turn)%len(c.channels)]
		started := time.Now()
		err := c.once(ctx, channel, timeout, try)
		if err == nil {
			return nil
		}
		failure := failureOf(err)
		if time.Since(started) > patience {
			waits = backoffs{} // it got so far that this is another trouble than the one before
		}
		isCutShort := failure.code == codes.DeadlineExceeded && time.Since(started) < telling
		if waits.failures == 0 || !isCutShort {
			told, toldBy = failure, channel.Target()
		}
		if ctx.Err() != nil || !failure.mayRepeat() || !waits.wait(ctx, failure.delay) {
			if ctx.Err() != nil {
				told.cause = errors.Join(ctx.Err(), err)
			}
			return told.err(path.Base(method), toldBy, waits.failures)
		}
		if failure.isOfEndpoint() {
			c.turn.CompareAndSwap(turn, turn+1)
		}
	}
}

func (c *connection) once(ctx context.Context, channel *grpc.ClientConn, timeout time.Duration, try func(context.Context, grpc.ClientConnInterface) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ctx, err := c.daemon.identify(ctx)
	if err != nil {
		return err
	}
	return try(ctx, channel)
}

// failure is what one try of a call came to.
type failure struct {
	cause error
	code  codes.Code
	text  string
	// reason is empty where no daemon has said anything: each of its errors has one.
	reason string
	delay  time.Duration
}

func failureOf(err error) failure {
	said, _ := status.FromError(err)
	found := failure{cause: err, code: said.Code(), text: said.Message()}
	for _, detail := range said.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			found.reason = detail.GetReason()
		case *errdetails.RetryInfo:
			found.delay = detail.GetRetryDelay().AsDuration()
		}
	}
	return found
}

// cut is how gRPC words a connection that ended in the middle of a call.
var cut = regexp.MustCompile(`(?i)rst_stream|goaway|stream|socket|connection`)

func (f failure) mayRepeat() bool {
	switch f.code {
	case codes.Unavailable, codes.DeadlineExceeded:
		return true
	case codes.Canceled, codes.Internal, codes.Unknown:
		return f.reason == "" && cut.MatchString(f.text)
	}
	return f.reason == "CONCURRENT_OPERATION"
}

// isOfEndpoint says whether another daemon may do better.
func (f failure) isOfEndpoint() bool {
	return f.reason != "CONCURRENT_OPERATION" && f.reason != "STORE_UNAVAILABLE"
}

func (f failure) err(method, endpoint string, failures int) error {
	text := f.text
	if failures > 1 {
		text += fmt.Sprintf("; tried %d times", failures)
	}
	if f.reason == "" && f.code != codes.DeadlineExceeded && f.mayRepeat() {
		text = fmt.Sprintf("no daemon answers %s at %s (%s): start one, or set %s to where it listens, and see whether it expects TLS",
			method, endpoint, text, endpointsVariable)
	} else {
		text = method + " failed: " + text
	}
	return &Error{Reason: f.reason, text: text, cause: f.cause}
}

// Error is a call or an upload that failed. Its text says why and what to change.
type Error struct {
	// Reason is for programs: a name of the contract's ErrorReason without its prefix, as DUPLICATE_KEY, or empty where
	// the daemon had no say.
	Reason string
	text   string
	cause  error
}

func (e *Error) Error() string { return e.text }

func (e *Error) Unwrap() error { return e.cause }

// ReasonOf returns the Reason of an Error in err's chain, or nothing.
func ReasonOf(err error) string {
	var failed *Error
	if errors.As(err, &failed) {
		return failed.Reason
	}
	return ""
}

// backoffs waits between the tries of one thing, half of each time by chance, so that many tasks don't come back in step.
type backoffs struct {
	first    time.Time
	failures int
}

// wait returns false, at once, where the patience is over, and where ctx ends.
func (b *backoffs) wait(ctx context.Context, atLeast time.Duration) bool {
	if b.failures == 0 {
		b.first = time.Now()
	}
	longest := min(100*time.Millisecond<<min(b.failures, 6), 5*time.Second)
	b.failures++
	if time.Since(b.first) > patience {
		return false
	}
	select {
	case <-time.After(max(atLeast, longest/2+rand.N(longest/2))):
		return true
	case <-ctx.Done():
		return false
	}
}
