package commitbridge

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	v1 "commitbridge.io/commitbridge/v1"
)

const (
	// bytesAtOnce limits the total size of the parts in flight, across all files of the process.
	bytesAtOnce = 128 << 20
	// leastBytes is the minimum weight of a part, so that small parts use at most 64 connections.
	leastBytes = bytesAtOnce / 64
	// leastStreamedBytes is higher, because the daemon has one short queue for the parts of all its clients.
	leastStreamedBytes = bytesAtOnce / 16
	signedAtOnce       = 8
	// A URL that expires within expiryMargin is not used, because the part might arrive too late.
	expiryMargin = 10 * time.Second
	// signatureTries limits the rejected signatures per part. Clock skew or rotated credentials can cause a few.
	signatureTries = 6
	// The signatures of one second are identical, so the tries must span more than a second.
	signatureDelay = 250 * time.Millisecond
	// A part that the store has refused this often waits for its turn. A few refusals are normal, and delay no other part.
	refusalsBeforeTurn = 3
)

var sending = semaphore.NewWeighted(bytesAtOnce)

// weightOf returns a part's share of bytesAtOnce. A part that exceeds the limit is sent alone.
func weightOf(bytes int, isStreamed bool) int64 {
	least := leastBytes
	if isStreamed {
		least = leastStreamedBytes
	}
	return int64(min(max(bytes, least), bytesAtOnce))
}

// upload is the multipart upload of one file.
type upload struct {
	client  *attemptClient
	pending *v1.PendingFile
	parts   []*v1.UploadedPart
	// The first part that fails becomes the error of group, and cancels ctx.
	group *errgroup.Group
	ctx   context.Context

	// turn is held by one of the parts that stall or keep failing. See takeTurn.
	turn *semaphore.Weighted

	mutex  sync.Mutex
	signed map[int32]*v1.SignedPart
}

func openUpload(ctx context.Context, client *attemptClient, uri string, options FileOptions, checksums []*v1.PartChecksum) (*upload, error) {
	opened, err := client.uploads.OpenFile(ctx, &v1.OpenFileRequest{
		Job: client.job, Attempt: client.attempt, Uri: uri,
		PartsToSign: 1, ContentType: options.ContentType, PartBytes: options.PartBytes,
		DataPlanes:     []v1.DataPlane{v1.DataPlane_DATA_PLANE_DIRECT, v1.DataPlane_DATA_PLANE_STREAM},
		SendsChecksums: true, ParallelParts: true, FirstPartChecksums: checksums,
	})
	if err != nil {
		return nil, err
	}
	group, ctx := errgroup.WithContext(ctx)
	u := &upload{
		client: client, pending: opened.GetFile(), group: group, ctx: ctx,
		turn: semaphore.NewWeighted(1), signed: map[int32]*v1.SignedPart{},
	}
	u.keep(opened.GetSignedParts())
	return u, nil
}

// nextPartBytes returns the size of the next part.
func (u *upload) nextPartBytes() (int64, error) {
	number := int32(len(u.parts) + 1)
	if part := u.known(number); part != nil {
		return part.GetSizeBytes(), nil
	}
	part, err := u.sign(number, nil)
	return part.GetSizeBytes(), u.orFirst(err)
}

// send waits until the next part fits into bytesAtOnce, and then uploads it in the background.
func (u *upload) send(body []byte) error {
	weight := weightOf(len(body), u.pending.GetStreamed())
	if err := sending.Acquire(u.ctx, weight); err != nil {
		return u.orFirst(err)
	}
	// A new part would compete with those that take turns.
	endTurn, err := u.takeTurn()
	if err != nil {
		sending.Release(weight)
		return u.orFirst(err)
	}
	endTurn()
	part := &v1.UploadedPart{PartNumber: int32(len(u.parts) + 1), SizeBytes: int64(len(body))}
	u.parts = append(u.parts, part)
	u.group.Go(func() (err error) {
		defer sending.Release(weight)
		part.Etag, err = u.store(part.GetPartNumber(), body)
		return err
	})
	return nil
}

// takeTurn waits until the parts that took their turn earlier are stored. Parts that fail together on a slow link or a
// throttling store may succeed one at a time. If the daemon has not sized the parts to be sent in parallel, they take no
// turns: few large parts fit into bytesAtOnce, and a program that sets PartBytes has chosen their number.
func (u *upload) takeTurn() (end func(), err error) {
	if !u.pending.GetParallelParts() {
		return func() {}, nil
	}
	if err := u.turn.Acquire(u.ctx, 1); err != nil {
		return nil, err
	}
	return func() { u.turn.Release(1) }, nil
}

// orFirst returns err, unless a failed part has cancelled ctx. Then it returns that part's error, which is the real
// cause.
func (u *upload) orFirst(err error) error {
	if err != nil && u.ctx.Err() != nil {
		if first := u.group.Wait(); first != nil {
			return first
		}
	}
	return err
}

// store uploads one part, with retries, and returns its ETag.
func (u *upload) store(number int32, body []byte) (string, error) {
	if u.pending.GetStreamed() {
		return u.client.uploadPart(u.ctx, u.pending, number, body)
	}
	var waits backoffs
	signed := u.known(number)
	for tries, refusals, hasTurn := 1, 0, false; ; tries++ {
		// Get a new signature for every retry. A store that rejects a signature may close the connection early, so the client
		// sees a network error instead of the 403.
		if tries > 1 || signed.GetUrl() == "" || time.Until(signed.GetExpireTime().AsTime()) <= expiryMargin {
			var err error
			if signed, err = u.sign(number, checksumsToSign(u.pending.GetPartChecksum(), body)); err != nil {
				return "", err
			}
		}
		etag, refused := put(u.ctx, signed, body)
		if refused == nil {
			return etag, nil
		}
		again, leastDelay := refused.mayRepeat(), time.Duration(0)
		if refused.isSignatureRejected() {
			refusals++
			again, leastDelay = refusals < signatureTries, signatureDelay
		}
		if again && !hasTurn && (refused.status == 0 || tries >= refusalsBeforeTurn) {
			if endTurn, err := u.takeTurn(); err == nil {
				defer endTurn()
			}
			// The wait for the turn does not count against the time for retries.
			hasTurn, waits = true, backoffs{}
		}
		if !again || !waits.wait(u.ctx, leastDelay) {
			text := fmt.Sprintf("part %d of %s was not stored: %s", number, u.pending.GetUri(), refused)
			return "", &Error{text: text, cause: u.ctx.Err()}
		}
	}
}

// known returns what the daemon last said about the part, or nil.
func (u *upload) known(number int32) *v1.SignedPart {
	u.mutex.Lock()
	defer u.mutex.Unlock()
	return u.signed[number]
}

// sign asks for this part and the next few. A part that needs a checksum gets only its size without one.
func (u *upload) sign(number int32, checksums []*v1.PartChecksum) (*v1.SignedPart, error) {
	u.mutex.Lock()
	defer u.mutex.Unlock()
	answer, err := u.client.uploads.SignParts(u.ctx, &v1.SignPartsRequest{
		Job: u.client.job, Attempt: u.client.attempt, File: u.pending, FirstPartNumber: number, Count: signedAtOnce,
		Checksums: checksums,
	})
	if err != nil {
		return nil, err
	}
	u.keep(answer.GetSignedParts())
	return u.signed[number], nil
}

func (u *upload) keep(parts []*v1.SignedPart) {
	for _, part := range parts {
		u.signed[part.GetPartNumber()] = part
	}
}
