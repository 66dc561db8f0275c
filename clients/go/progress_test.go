package commitbridge

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	v1 "commitbridge.io/commitbridge/v1"
)

// slowLink is a store that pauses for this long before it reads each 32 KiB.
type slowLink time.Duration

func (pause slowLink) RoundTrip(request *http.Request) (*http.Response, error) {
	for {
		select {
		case <-request.Context().Done():
			return nil, request.Context().Err()
		case <-time.After(time.Duration(pause)):
		}
		if _, err := io.CopyN(io.Discard, request.Body, 32<<10); err != nil {
			return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Etag": {"stored"}}, Body: http.NoBody}, nil
		}
	}
}

func TestAPartTimesOutOnlyWithoutProgress(t *testing.T) {
	defer func(original http.RoundTripper) { store.Transport = original }(store.Transport)
	synctest.Test(t, func(t *testing.T) {
		part, body := &v1.SignedPart{Url: "http://127.0.0.1/part"}, make([]byte, 1<<20)
		store.Transport = slowLink(time.Minute)
		if etag, refused := put(t.Context(), part, body); etag != "stored" {
			t.Errorf("a slow part failed: %v", refused)
		}
		store.Transport = slowLink(time.Hour)
		if _, refused := put(t.Context(), part, body); refused == nil || !refused.mayRepeat() || !strings.Contains(refused.Message, "no progress") {
			t.Errorf("a stalled part ended with %v", refused)
		}
	})
}
