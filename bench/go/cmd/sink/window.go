package main

import (
	"strings"
	"sync/atomic"
	"time"
)

// window is the time from the first to the last write or deletion of a Parquet file. During that time, a reader sees
// part of a job. Readers skip directories such as _temporary, so their files do not count.
type window struct {
	// Both are in Unix microseconds, and 0 until a file changes.
	first, last atomic.Int64
	// The number of HTTPS connections that had been opened at those two times.
	connectionsAtFirst, connectionsAtLast atomic.Int64
}

var changes window

func (w *window) note(key string) {
	if strings.HasSuffix(key, ".parquet") && !strings.Contains(key, "/_") {
		now, connections := time.Now().UnixMicro(), network.connections.Load()
		if w.first.CompareAndSwap(0, now) {
			w.connectionsAtFirst.Store(connections)
		}
		w.last.Store(now)
		w.connectionsAtLast.Store(connections)
	}
}

func (w *window) reset() {
	w.first.Store(0)
	w.last.Store(0)
	w.connectionsAtFirst.Store(0)
	w.connectionsAtLast.Store(0)
}

func (w *window) connections() int64 {
	return w.connectionsAtLast.Load() - w.connectionsAtFirst.Load()
}

func (w *window) seconds() float64 {
	return float64(w.last.Load()-w.first.Load()) / 1e6
}
