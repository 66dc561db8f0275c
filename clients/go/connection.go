package commitbridge

import (
	"context"
	"errors"
	"path"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	v1 "commitbridge.io/commitbridge/v1"
)

const (
	callTimeout = time.Minute
	// jobTimeout applies to CommitJob, AbortJob and UploadPart, which respond only after all their work is done.
	jobTimeout = time.Hour
	// If the caller's deadline ends a try sooner than minTryToReport, the error of the previous try is reported, because
	// it says more about the daemon.
	minTryToReport = 2 * time.Second
)

// connection implements grpc.ClientConnInterface for the generated clients. It retries calls and fails over
// to the next endpoint as proto/README.md specifies.
type connection struct {
	daemon   Daemon
	channels []*grpc.ClientConn
	turn     atomic.Uint32
}

func (c *connection) Invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	timeout := callTimeout
	if endsJob(method) {
		timeout = jobTimeout
	}
	return c.repeat(ctx, method, timeout, func(ctx context.Context, channel grpc.ClientConnInterface) error {
		err := channel.Invoke(ctx, method, request, answer, options...)
		if status.Code(err) == codes.Internal {
			// gRPC has the same status for a broken connection and for a string that is not UTF-8.
			if _, invalid := proto.Marshal(request.(proto.Message)); invalid != nil {
				return invalid
			}
		}
		return err
	})
}

// endsJob reports whether the call is a job's commit or abort, whose work survives a cut.
func endsJob(method string) bool {
	return method == v1.JobService_CommitJob_FullMethodName || method == v1.JobService_AbortJob_FullMethodName
}

// NewStream does not retry. Streaming calls use repeat instead.
func (c *connection) NewStream(ctx context.Context, description *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	return c.channels[0].NewStream(ctx, description, method, options...)
}

func (c *connection) repeat(ctx context.Context, method string, timeout time.Duration, try func(context.Context, grpc.ClientConnInterface) error) error {
	var waits backoffs
	var told failure
	var toldBy string
	begun := now()
	answered := begun
	for {
		turn := c.turn.Load()
		channel := c.channels[int(turn)%len(c.channels)]
		started := now()
		err := c.once(ctx, channel, timeout, try)
		if err == nil {
			return nil
		}
		failure := failureOf(err, now().Sub(started))
		isCutShort := failure.code == codes.DeadlineExceeded && failure.lasted < minTryToReport
		if waits.failures == 0 || !isCutShort {
			told, toldBy = failure, channel.Target()
		}
		mayRepeat := ctx.Err() == nil && failure.mayRepeat()
		if mayRepeat && failure.shouldFailOver() {
			c.turn.CompareAndSwap(turn, turn+1)
		}
		continues := endsJob(method) && failure.isCut()
		if mayRepeat && (continues || failure.lasted > patience) && now().Sub(begun) < timeout {
			if continues && now().Sub(answered) > patience {
				// A proxy that waits in vain for a connection to a daemon cuts calls too.
				if _, err := v1.NewAdminServiceClient(c).GetServerInfo(ctx, &v1.GetServerInfoRequest{}); err != nil {
					return err
				}
				answered = now()
			}
			waits = backoffs{}
		}
		if !mayRepeat || !waits.wait(ctx, failure.delay) {
			if ctx.Err() != nil {
				told.cause = errors.Join(ctx.Err(), err)
			}
			return told.err(path.Base(method), toldBy, waits.failures)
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
