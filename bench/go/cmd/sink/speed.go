package main

import (
	"io"
	"math/rand/v2"
	"sync"
	"time"
)

// speed is how long the store takes for work that grows with the data. A rate of 0 means no limit.
type speed struct {
	// RequestMBs is the rate of one upload request, in 10⁶ bytes per second.
	RequestMBs float64 `json:"request_mb_s"`
	// LinkMBs is the rate that all upload requests share.
	LinkMBs float64 `json:"link_mb_s"`
	CopyMBs float64 `json:"copy_mb_s"`
	// A Complete takes effect after a median of CompleteMs, plus CompletePartMs for each of its parts.
	CompleteMs     float64 `json:"complete_ms"`
	CompletePartMs float64 `json:"complete_part_ms"`
	// PageMs is the added time of a listing's page of 1,000 keys.
	PageMs float64 `json:"page_ms"`
	// StallShare is the share of the parts whose response comes StallMs late.
	StallShare float64 `json:"stall_share"`
	StallMs    float64 `json:"stall_ms"`
	// SlowDownShare is the share of the parts that get 503 SlowDown, after their bytes have arrived.
	SlowDownShare float64 `json:"slow_down_share"`
}

func (s *settings) completeTime(parts int) time.Duration {
	return milliseconds(s.spread(s.CompleteMs) + float64(parts)*s.CompletePartMs)
}

func (s *settings) stallTime() time.Duration {
	if rand.Float64() < s.StallShare {
		return milliseconds(s.StallMs)
	}
	return 0
}

func transferTime(bytes int64, mbs float64) time.Duration {
	if mbs == 0 {
		return 0
	}
	return milliseconds(float64(bytes) / mbs / 1e3)
}

// shortestSleep bounds the sink's own CPU time, because it shares the cores with the clients.
const shortestSleep = 10 * time.Millisecond

// sharedLink carries the bytes of all requests in turn.
type sharedLink struct {
	mu     sync.Mutex
	freeAt time.Time
}

var link sharedLink

// carry returns the time at which these bytes have crossed the link.
func (l *sharedLink) carry(bytes int64, mbs float64) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.freeAt = later(l.freeAt, time.Now()).Add(transferTime(bytes, mbs))
	return l.freeAt
}

// pacedBody reads a request's body no faster than the rates allow, so that the client's socket fills as on a network.
type pacedBody struct {
	body    io.Reader
	speed   *speed
	started time.Time
	bytes   int64
	// due is the time at which the bytes read so far have arrived.
	due time.Time
}

func (p *pacedBody) Read(buffer []byte) (int, error) {
	n, err := p.body.Read(buffer)
	p.bytes += int64(n)
	p.due = p.started.Add(transferTime(p.bytes, p.speed.RequestMBs))
	if p.speed.LinkMBs > 0 {
		p.due = later(p.due, link.carry(int64(n), p.speed.LinkMBs))
	}
	if ahead := time.Until(p.due); ahead > shortestSleep {
		time.Sleep(ahead)
	}
	return n, err
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
