package commitbridge

import (
	"io"
	"time"
)

// stallTimeout returns how long the PUT of a part may make no progress. It allows for socket buffers, which accept
// megabytes at once and then drain unseen.
func stallTimeout(bytes int) time.Duration {
	return 2*time.Minute + min(time.Duration(bytes/(16<<10))*time.Second, 3*time.Minute)
}

// progressReader calls progressed whenever the connection is ready for more bytes.
type progressReader struct {
	body       io.Reader
	progressed func()
}

func (r progressReader) Read(p []byte) (int, error) {
	r.progressed()
	return r.body.Read(p)
}
