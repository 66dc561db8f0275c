package commitbridge

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"

	v1 "commitbridge.io/commitbridge/v1"
)

func TestTheSizeOfPartsDecidesHowManyAreInFlight(t *testing.T) {
	for bytes, wanted := range map[int]int64{0: 64, 100_000: 64, 5 << 19: 51, 8 << 20: 16, 200 << 20: 1} {
		if count := bytesAtOnce / weightOf(bytes, false); count != wanted {
			t.Errorf("%d parts of %d bytes fit into the limit, not %d", count, bytes, wanted)
		}
		if count := bytesAtOnce / weightOf(bytes, true); count != min(wanted, 16) {
			t.Errorf("%d streamed parts of %d bytes fit into the limit", count, bytes)
		}
	}
}

// signer is a daemon that gives one URL for the first part.
type signer struct {
	v1.UploadServiceClient
	url string
}

func (s signer) SignParts(context.Context, *v1.SignPartsRequest, ...grpc.CallOption) (*v1.SignPartsResponse, error) {
	return &v1.SignPartsResponse{SignedParts: []*v1.SignedPart{{PartNumber: 1, Url: s.url}}}, nil
}

func TestTheClientFollowsTheContractForAPart(t *testing.T) {
	after = func(time.Duration) <-chan time.Time { return time.After(0) }
	t.Cleanup(func() { after = time.After })
	for line := range strings.Lines(string(must(os.ReadFile("../../test/clients/retry/parts.txt")))) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var status, times int64
		var code, result string
		must(fmt.Sscan(line, &status, &code, &times, &result))
		var tries atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
			response.Header().Set("ETag", "stored")
			if tries.Add(1) <= times {
				http.Error(response, "<Error><Code>"+code+"</Code></Error>", int(status))
			}
		}))
		u := &upload{
			client: &attemptClient{uploads: signer{url: server.URL}}, pending: &v1.PendingFile{ParallelParts: true},
			ctx: t.Context(), turn: semaphore.NewWeighted(1), signed: map[int32]*v1.SignedPart{},
		}
		if _, err := u.store(1, nil); (err == nil) != (result == "stored") || tries.Load() < times {
			t.Errorf("the error is %v after %d tries in the case %s", err, tries.Load(), line)
		}
		server.Close()
	}
}

func TestTheSignaturesOfARejectedPartSpanMoreThanASecond(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		response.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	var waited time.Duration
	after = func(pause time.Duration) <-chan time.Time {
		waited += pause
		return time.After(0)
	}
	t.Cleanup(func() { after = time.After })
	// The delays are random, so one run could pass by chance.
	for range 100 {
		waited = 0
		u := &upload{
			client: &attemptClient{uploads: signer{url: server.URL}}, pending: &v1.PendingFile{ParallelParts: true},
			ctx: t.Context(), turn: semaphore.NewWeighted(1), signed: map[int32]*v1.SignedPart{},
		}
		if _, err := u.store(1, nil); err == nil || waited <= time.Second {
			t.Fatalf("the part ended with the error %v after it had waited for %s", err, waited)
		}
	}
}
