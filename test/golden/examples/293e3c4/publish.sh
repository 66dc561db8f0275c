commitbridge publish ./out s3://my-bucket/events
commitbridge publish ./out ./lake/events --mode overwrite
