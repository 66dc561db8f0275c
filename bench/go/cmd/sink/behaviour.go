package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// kinds are the request kinds to count. The tests use the same names.
var kinds = []string{
	"initiate", "part", "complete", "abort", "put", "get", "head",
	"list", "list_uploads", "delete", "delete_many", "copy", "other",
}

var isWrite = map[string]bool{
	"initiate": true, "part": true, "complete": true, "abort": true, "put": true, "delete": true, "copy": true,
}

// settings are what a benchmark may change while the sink runs.
type settings struct {
	speed
	// LatencyMs is the delay before each response.
	LatencyMs float64 `json:"latency_ms"`
	// Sigma is the standard deviation of the latency's logarithm. LatencyMs is then the median.
	Sigma float64 `json:"sigma"`
	// RoundTripMs is the network's round trip. It is added to each request, and twice to each new HTTPS connection.
	RoundTripMs float64 `json:"round_trip_ms"`
	// LookupMs is how long a DNS lookup takes.
	LookupMs float64 `json:"lookup_ms"`
	// WritesPerSecond and ReadsPerSecond are rate limits per prefix. Excess requests get 503 SlowDown. 0 means no
	// limit.
	WritesPerSecond float64 `json:"writes_per_second"`
	ReadsPerSecond  float64 `json:"reads_per_second"`
	// Trace keeps the times of each request.
	Trace bool `json:"trace"`
}

// behaviour holds the sink's settings, rate limiters and request statistics.
type behaviour struct {
	settings atomic.Pointer[settings]
	counts   map[string]*atomic.Int64
	trace    trace
	slowed   atomic.Int64
	listed   atomic.Int64
	inFlight atomic.Int64
	most     atomic.Int64
	// The arrival of the first Complete and the response to the last, in Unix microseconds. Both are 0 until then.
	firstComplete, lastComplete atomic.Int64
	mu                          sync.Mutex
	buckets                     map[string]*tokens
}

func newBehaviour() *behaviour {
	b := &behaviour{counts: map[string]*atomic.Int64{}, buckets: map[string]*tokens{}}
	b.settings.Store(&settings{})
	for _, kind := range kinds {
		b.counts[kind] = &atomic.Int64{}
	}
	return b
}

func (b *behaviour) begin(kind string) {
	b.counts[kind].Add(1)
	now := b.inFlight.Add(1)
	for most := b.most.Load(); now > most && !b.most.CompareAndSwap(most, now); most = b.most.Load() {
	}
	if kind == "complete" {
		b.firstComplete.CompareAndSwap(0, time.Now().UnixMicro())
	}
}

func (b *behaviour) end(kind string) {
	b.inFlight.Add(-1)
	if kind == "complete" {
		b.lastComplete.Store(time.Now().UnixMicro())
	}
}

// spread returns a random time with this median.
func (s *settings) spread(medianMs float64) float64 {
	return medianMs * math.Exp(rand.NormFloat64()*s.Sigma)
}

// admits reports whether the rate limit of the key's prefix allows another request now.
func (b *behaviour) admits(kind, key string) bool {
	s := b.settings.Load()
	rate, class := s.ReadsPerSecond, "r"
	if isWrite[kind] {
		rate, class = s.WritesPerSecond, "w"
	}
	if rate == 0 {
		return true
	}
	// A prefix is the bucket plus two key segments, so a job's destination and the job state have separate limits.
	parts := strings.SplitN(key, "/", 4)
	prefix := class + strings.Join(parts[:min(3, len(parts))], "/")
	b.mu.Lock()
	defer b.mu.Unlock()
	bucket := b.buckets[prefix]
	if bucket == nil {
		bucket = &tokens{left: rate / 10, at: time.Now()}
		b.buckets[prefix] = bucket
	}
	if bucket.take(rate) {
		return true
	}
	b.slowed.Add(1)
	return false
}

// tokens is a token bucket that allows a burst of a tenth of a second's requests.
type tokens struct {
	left float64
	at   time.Time
}

func (t *tokens) take(rate float64) bool {
	now := time.Now()
	t.left = min(rate/10, t.left+rate*now.Sub(t.at).Seconds())
	t.at = now
	if t.left < 1 {
		return false
	}
	t.left--
	return true
}

// serve handles /_sink. GET returns the counts, PUT changes the settings, and DELETE resets the counts.
func (b *behaviour) serve(w http.ResponseWriter, r *http.Request, s *store) {
	switch r.Method {
	case http.MethodPut:
		next := *b.settings.Load()
		if err := json.NewDecoder(r.Body).Decode(&next); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		b.settings.Store(&next)
		b.mu.Lock()
		clear(b.buckets)
		b.mu.Unlock()
	case http.MethodDelete:
		for _, count := range b.counts {
			count.Store(0)
		}
		b.slowed.Store(0)
		b.listed.Store(0)
		b.most.Store(0)
		b.firstComplete.Store(0)
		b.lastComplete.Store(0)
		changes.reset()
		network.reset()
		b.trace.reset()
	}
	counts := map[string]int64{}
	for kind, count := range b.counts {
		if n := count.Load(); n > 0 {
			counts[kind] = n
		}
	}
	objects, uploads := s.counts()
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{
		"counts": counts, "slowed": b.slowed.Load(), "most_in_flight": b.most.Load(), "listed_keys": b.listed.Load(),
		"objects": objects, "uploads": uploads, "window_seconds": changes.seconds(),
		"connections": network.connections.Load(), "lookups": network.lookups.Load(),
		"connections_in_window": changes.connections(),
		"accepted":              network.accepted.Load(),
		"complete_seconds":      float64(b.lastComplete.Load()-b.firstComplete.Load()) / 1e6,
	})
}

// openUploads creates the requested number of uploads under a prefix, and responds with one line per upload.
func openUploads(w http.ResponseWriter, r *http.Request, s *store) {
	count, err := strconv.Atoi(r.URL.Query().Get("count"))
	if err != nil {
		http.Error(w, "count must be a number", http.StatusBadRequest)
		return
	}
	bucket, prefix := r.URL.Query().Get("bucket"), r.URL.Query().Get("prefix")
	out := bufio.NewWriter(w)
	defer out.Flush()
	for i := range count {
		key := fmt.Sprintf("%s/part-%06d", prefix, i)
		u := s.initiate(bucket+"/"+key, nil)
		fmt.Fprintf(out, "%s\t%s\t%s\n", bucket, key, u.id)
	}
}

// listObjects responds with the key and size of each object under a prefix, one per line. The request is not counted.
func listObjects(w http.ResponseWriter, r *http.Request, s *store) {
	out := bufio.NewWriter(w)
	defer out.Flush()
	bucket, prefix := r.URL.Query().Get("bucket"), r.URL.Query().Get("prefix")
	for _, o := range s.list(bucket, prefix, "", "", math.MaxInt).objects {
		fmt.Fprintf(out, "%s\t%d\n", o.key[len(bucket)+1:], o.size)
	}
}
