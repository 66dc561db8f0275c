package commitbridge

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestDeadlineAfterAFailure(t *testing.T) {
	for name, each := range map[string]struct {
		deadline time.Duration
		want     string
	}{
		"between two tries": {time.Millisecond, "connection refused"},
		"early in a try":    {time.Second, "connection refused"},
		"late in a try":     {10 * time.Second, "SetupJob failed: context deadline exceeded"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), each.deadline)
				defer cancel()
				tries := 0
				calls := connection{channels: []*grpc.ClientConn{{}}}
				err := calls.repeat(ctx, "SetupJob", callTimeout, func(context.Context, grpc.ClientConnInterface) error {
					if tries++; tries == 1 {
						return status.Error(codes.Unavailable, "connection refused")
					}
					<-ctx.Done()
					return status.FromContextError(ctx.Err()).Err()
				})
				if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), each.want) {
					t.Errorf("the error is %v", err)
				}
			})
		})
	}
}

func TestInvalidEndpointShowsNoPassword(t *testing.T) {
	_, err := Daemon{Endpoints: "http://user:hunter2@127.0.0.1:1"}.open()
	if err == nil || !strings.HasPrefix(err.Error(), `"…@127.0.0.1:1" is not a valid daemon endpoint`) {
		t.Fatalf("got %v", err)
	}
}
