import commitbridge

with commitbridge.job("s3://lake/events") as job:  # commits at its end, aborts on an exception
    with job.open("day=1/part-0.parquet") as file:  # a writable binary file
        frame.to_parquet(file)
