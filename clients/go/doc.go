// Package commitbridge writes files to an object store that appear together when their job commits, or not at all.
//
//	job, err := commitbridge.Begin(ctx, "s3://lake/events", nil)
//	if err != nil {
//		return err
//	}
//	defer job.Abort() // does nothing after the commit
//	file, err := job.Create(ctx, "day=1/part-0.csv", nil)
//	if err != nil {
//		return err
//	}
//	if _, err := file.Write(rows); err != nil {
//		return err
//	}
//	if err := file.Close(); err != nil { // the file is whole
//		return err
//	}
//	_, err = job.Commit(ctx)
//	return err
//
// Parts of the work that other processes do are tasks: see Job.Task, Task.Begin and Job.Add. Calls and parts that fail
// for the moment are tried again for two minutes, so that a daemon may restart meanwhile.
package commitbridge
