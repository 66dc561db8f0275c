commitbridge ls s3://lake/events
