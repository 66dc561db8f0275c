// Replaces the named partitions of a table with the files of a local directory:
//
//	backfill ./out s3://lake/events day=1 day=2
package main

import (
	"context"
	"io/fs"
	"log"
	"os"

	"commitbridge.io/commitbridge"
)

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: backfill DIRECTORY DESTINATION PARTITION...")
	}
	if err := backfill(context.Background(), os.DirFS(os.Args[1]), os.Args[2], os.Args[3:]); err != nil {
		log.Fatal(err)
	}
}

func backfill(ctx context.Context, source fs.FS, destination string, partitions []string) error {
	options := &commitbridge.JobOptions{ReplacePartitions: commitbridge.Partitions(partitions...)}
	job, err := commitbridge.Begin(ctx, destination, options)
	if err != nil {
		return err
	}
	defer job.Abort()
	err = fs.WalkDir(source, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		rows, err := fs.ReadFile(source, path)
		if err != nil {
			return err
		}
		file, err := job.Create(ctx, path, nil)
		if err != nil {
			return err
		}
		if _, err := file.Write(rows); err != nil {
			return err
		}
		return file.Close()
	})
	if err != nil {
		return err
	}
	_, err = job.Commit(ctx)
	return err
}
