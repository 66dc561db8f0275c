commitbridge jobs list s3://my-bucket/events --open
commitbridge jobs repair TOKEN s3://my-bucket/events
