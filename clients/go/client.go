package commitbridge

import (
	"context"
	"hash/crc32"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	v1 "commitbridge.io/commitbridge/v1"
)

const (
	// batchBytes is half of the message size that every daemon accepts.
	batchBytes     = 512 << 10
	dataBytes      = 256 << 10
	timeoutPerFile = 10 * time.Millisecond
	// abortPatience is short, because the daemon aborts leftover uploads when the job ends.
	abortPatience = 30 * time.Second
)

// attemptClient makes the calls of one task attempt.
type attemptClient struct {
	connection *connection
	jobs       v1.JobServiceClient
	uploads    v1.UploadServiceClient
	job        *v1.JobRef
	attempt    *v1.TaskAttemptRef
	// partChecksum is the algorithm that the daemon will probably ask for.
	partChecksum v1.ChecksumAlgorithm
}

func (c *attemptClient) commit(ctx context.Context, files []*v1.ClosedFile) (answer *v1.CommitTaskResponse, err error) {
	timeout := callTimeout + time.Duration(len(files))*timeoutPerFile
	err = c.connection.repeat(ctx, "CommitTask", timeout, func(ctx context.Context, channel grpc.ClientConnInterface) error {
		stream, err := v1.NewJobServiceClient(channel).CommitTask(ctx)
		if err != nil {
			return err
		}
		header := &v1.CommitTaskHeader{
			Job: c.job, Attempt: c.attempt, FileCount: int64(len(files)), WinnersAreNamed: true,
		}
		err = stream.Send(&v1.CommitTaskRequest{Message: &v1.CommitTaskRequest_Header{Header: header}})
		for _, batch := range batches(files) {
			if err != nil {
				break // Send returns only io.EOF. CloseAndRecv returns the cause.
			}
			err = stream.Send(&v1.CommitTaskRequest{Message: &v1.CommitTaskRequest_Files{Files: &v1.ClosedFiles{Files: batch}}})
		}
		answer, err = stream.CloseAndRecv()
		return err
	})
	return answer, err
}

// uploadPart sends a part through the daemon.
func (c *attemptClient) uploadPart(ctx context.Context, file *v1.PendingFile, number int32, body []byte) (etag string, err error) {
	header := &v1.UploadPartHeader{
		Job: c.job, Attempt: c.attempt, File: file,
		PartNumber: number, SizeBytes: int64(len(body)), Crc32: crc32.ChecksumIEEE(body),
	}
	// The daemon ends a part that stalls, and pings detect a frozen daemon.
	err = c.connection.repeat(ctx, "UploadPart", jobTimeout, func(ctx context.Context, channel grpc.ClientConnInterface) error {
		stream, err := v1.NewUploadServiceClient(channel).UploadPart(ctx)
		if err != nil {
			return err
		}
		err = stream.Send(&v1.UploadPartRequest{Message: &v1.UploadPartRequest_Header{Header: header}})
		for data := range slices.Chunk(body, dataBytes) {
			if err != nil {
				break // Send returns only io.EOF. CloseAndRecv returns the cause.
			}
			err = stream.Send(&v1.UploadPartRequest{Message: &v1.UploadPartRequest_Data{Data: data}})
		}
		answer, err := stream.CloseAndRecv()
		etag = answer.GetPart().GetEtag()
		return err
	})
	return etag, err
}

// abort aborts the attempt and the given uploads.
func (c *attemptClient) abort(ctx context.Context, files []*v1.PendingFile) error {
	ctx, cancel := context.WithTimeout(ctx, abortPatience)
	defer cancel()
	all := batches(files)
	if len(all) == 0 {
		all = [][]*v1.PendingFile{nil}
	}
	for _, batch := range all {
		if _, err := c.jobs.AbortTask(ctx, &v1.AbortTaskRequest{Job: c.job, Attempt: c.attempt, Files: batch}); err != nil {
			return err
		}
	}
	return nil
}

// batches splits messages into batches that each fit into one request.
func batches[M proto.Message](messages []M) (all [][]M) {
	size := batchBytes
	for _, message := range messages {
		bytes := proto.Size(message)
		if size+bytes > batchBytes {
			all, size = append(all, nil), 0
		}
		all[len(all)-1] = append(all[len(all)-1], message)
		size += bytes
	}
	return all
}
