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
	// patience is how long a call or a part is retried after its first failure. A daemon can restart in that time.
	patience    = 2 * time.Minute
	callTimeout = time.Minute
	// jobTimeout applies to CommitJob, AbortJob and UploadPart, which respond only after all their work is done.
	jobTimeout = time.Hour
	// If the caller's deadline ends a try sooner than minTryToReport, the error of the previous try is reported, because
	// it says more about the daemon.
	minTryToReport = 2 * time.Second
)

// connection implements grpc.ClientConnInterface for the generated clients. It retries transient failures, which is
// safe for every RPC, and fails over to the next endpoint if a daemon does not respond.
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

// NewStream does not retry. Streaming calls use repeat instead.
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
			waits = backoffs{} // This try ran for so long that its failure is unrelated to the earlier ones.
		}
		isCutShort := failure.code == codes.DeadlineExceeded && time.Since(started) < minTryToReport
		if waits.failures == 0 || !isCutShort {
			told, toldBy = failure, channel.Target()
		}
		if ctx.Err() != nil || !failure.mayRepeat() || !waits.wait(ctx, failure.delay) {
			if ctx.Err() != nil {
				told.cause = errors.Join(ctx.Err(), err)
			}
			return told.err(path.Base(method), toldBy, waits.failures)
		}
		if failure.shouldFailOver() {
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

// failure describes one failed try of a call.
type failure struct {
	cause error
	code  codes.Code
	text  string
	// reason is empty if the error did not come from a daemon.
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

// cut matches gRPC's messages for a connection that broke during a call.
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

// shouldFailOver reports whether the call might succeed on another daemon.
func (f failure) shouldFailOver() bool {
	return f.reason != "CONCURRENT_OPERATION" && f.reason != "STORE_UNAVAILABLE"
}

func (f failure) err(method, endpoint string, failures int) error {
	text := f.text
	if failures > 1 {
		text += fmt.Sprintf("; tried %d times", failures)
	}
	if f.reason == "" && f.code != codes.DeadlineExceeded && f.mayRepeat() {
		text = fmt.Sprintf("%s failed, because no daemon responds at %s (%s): start one, or set %s to its address, and check whether it expects TLS",
			method, endpoint, text, endpointsVariable)
	} else {
		text = method + " failed: " + text
	}
	return &Error{Reason: f.reason, text: text, cause: f.cause}
}

// Error describes a failed call or upload. Its message says why it failed and what to change.
type Error struct {
	// Reason is the name of the daemon's ErrorReason without its prefix, such as DUPLICATE_KEY. It is empty if the error
	// did not come from the daemon.
	Reason string
	text   string
	cause  error
}

func (e *Error) Error() string { return e.text }

func (e *Error) Unwrap() error { return e.cause }

// ReasonOf returns the Reason of the first Error in err's chain, or "" if there is none.
func ReasonOf(err error) string {
	var failed *Error
	if errors.As(err, &failed) {
		return failed.Reason
	}
	return ""
}

// backoffs sleeps between the retries of one operation. Half of each delay is random, so that many tasks do not retry
// at the same moment.
type backoffs struct {
	first    time.Time
	failures int
}

// wait sleeps after a failure. It returns false if the time for retries is over or if ctx ends.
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
