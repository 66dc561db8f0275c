package commitbridge

import (
	"context"
	"fmt"
	"hash/crc32"
	"io/fs"

	v1 "commitbridge.io/commitbridge/v1"
)

// smallFileBytes is S3's smallest part, so a file of this size has only one.
const smallFileBytes = 5 << 20

// FileOptions are the settings of one file.
type FileOptions struct {
	ContentType string
	// PartBytes is the size of the upload's parts. An open file buffers one part. By default parts have 8 MiB at first,
	// and more after gigabytes, so that a file can have any length. Set a smaller size to save memory with many
	// open files. The file is then limited to the store's maximum number of parts (10,000 on S3).
	PartBytes int64
}

// File is an io.WriteCloser whose content appears when its job is committed. It must be closed before the commit. Parts
// are uploaded in the background while the program writes. Only one goroutine at a time may use a File.
type File struct {
	attempt *Attempt
	uri     string
	options FileOptions
	ctx     context.Context
	cancel  context.CancelFunc

	// buffer is the part that is being filled, or the whole file as long as that is small.
	buffer  []byte
	upload  *upload
	content *v1.ClosedFile
	closed  bool
	err     error
}

// Write appends p to the file. Once a part has failed to upload, Write keeps returning that error.
func (f *File) Write(p []byte) (int, error) {
	if f.closed {
		return 0, &fs.PathError{Op: "write", Path: f.uri, Err: fs.ErrClosed}
	}
	if f.err == nil {
		f.err = f.write(p)
	}
	if f.err != nil {
		return 0, f.err
	}
	return len(p), nil
}

func (f *File) write(p []byte) error {
	if f.upload != nil {
		return f.fill(p)
	}
	if int64(len(f.buffer)+len(p)) <= f.heldBytes() {
		f.buffer = append(f.buffer, p...)
		return nil
	}
	if err := f.open(); err != nil {
		return err
	}
	return f.fill(p)
}

// heldBytes is the size up to which the upload begins only at Close. OpenFile can then sign the file's checksum.
func (f *File) heldBytes() int64 {
	if f.attempt.client.partChecksum == v1.ChecksumAlgorithm_CHECKSUM_ALGORITHM_UNSPECIFIED {
		return f.attempt.maxInline
	}
	return max(f.attempt.maxInline, smallFileBytes)
}

// open begins the upload with what was written so far.
func (f *File) open() (err error) {
	var checksums []*v1.PartChecksum
	if f.closed {
		checksums = checksumsToSign(f.attempt.client.partChecksum, f.buffer)
	}
	if f.upload, err = openUpload(f.ctx, f.attempt.client, f.uri, f.options, checksums); err != nil {
		return err
	}
	if first := f.upload.known(1); first != nil {
		if first.GetSizeBytes() < int64(len(f.buffer)) {
			first.Url = "" // Its checksum covers more than this part.
		} else if f.closed {
			return nil // The buffer is the only part, so it need not grow to a part's full size.
		}
	}
	written := f.buffer
	f.buffer = nil
	return f.fill(written)
}

func (f *File) fill(p []byte) error {
	for len(p) > 0 {
		if f.buffer == nil {
			size, err := f.upload.nextPartBytes()
			if err != nil {
				return err
			}
			f.buffer = make([]byte, 0, size)
		}
		count := min(cap(f.buffer)-len(f.buffer), len(p))
		f.buffer = append(f.buffer, p[:count]...)
		p = p[count:]
		if len(f.buffer) == cap(f.buffer) {
			if err := f.upload.send(f.buffer); err != nil {
				return err
			}
			f.buffer = nil
		}
	}
	return nil
}

// Close marks the file as complete and waits until it is uploaded. Do not defer it, because that would also complete a
// partly written file. After an error, call Discard, or abort the attempt or the job.
func (f *File) Close() error {
	if f.closed {
		return f.err
	}
	f.closed = true
	// A small file needs no request, so nothing else would notice that its writer was cancelled.
	if f.err == nil && f.upload == nil && f.ctx.Err() != nil {
		f.err = fmt.Errorf("%s may be incomplete, because its context ended before Close: %w", f.uri, context.Cause(f.ctx))
	}
	if f.err == nil {
		f.err = f.finish()
	}
	f.buffer = nil
	f.cancel()
	return f.err
}

func (f *File) finish() error {
	if f.upload == nil {
		if f.attempt.takeInline(int64(len(f.buffer))) {
			inline := &v1.InlineFile{
				Uri: f.uri, Content: f.buffer, ContentType: f.options.ContentType, Crc32: crc32.ChecksumIEEE(f.buffer),
			}
			f.content = &v1.ClosedFile{Inline: inline}
			return nil
		}
		if err := f.open(); err != nil {
			return err
		}
	}
	if len(f.buffer) > 0 || len(f.upload.parts) == 0 {
		if err := f.upload.send(f.buffer); err != nil {
			return err
		}
	}
	if err := f.upload.group.Wait(); err != nil {
		return err
	}
	f.content = &v1.ClosedFile{Pending: f.upload.pending, Parts: f.upload.parts}
	return nil
}

// Discard leaves the file out of the commit, also after it was closed.
func (f *File) Discard() { f.attempt.discard(f) }

// stop cancels the upload, waits for parts in flight, and returns the upload if there is one. A part that arrived after
// the upload's abort would be left behind.
func (f *File) stop() *v1.PendingFile {
	f.closed = true
	f.buffer = nil
	f.cancel()
	if f.upload == nil {
		return nil
	}
	_ = f.upload.group.Wait()
	return f.upload.pending
}
