package commitbridge

import (
	"context"
	"math/rand/v2"
	"time"
)

// patience is how long a call or a part is retried after its first failure. A daemon can restart meanwhile.
const patience = 2 * time.Minute

// The clock of retries. Only tests replace it.
var now, after = time.Now, time.After

// backoffs sleeps between the retries of one operation. Half of each delay is random, so that many tasks
// do not retry at the same moment.
type backoffs struct {
	first    time.Time
	failures int
}

// wait sleeps after a failure. It returns false if the time for retries is over or if ctx ends.
func (b *backoffs) wait(ctx context.Context, atLeast time.Duration) bool {
	if b.failures == 0 {
		b.first = now()
	}
	longest := min(100*time.Millisecond<<min(b.failures, 6), 5*time.Second)
	b.failures++
	left := patience - now().Sub(b.first)
	if left <= 0 {
		return false
	}
	select {
	case <-after(max(min(atLeast, left), longest/2+rand.N(longest/2))):
		return true
	case <-ctx.Done():
		return false
	}
}
