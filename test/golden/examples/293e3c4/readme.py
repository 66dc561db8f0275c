import commitbridge

with commitbridge.job("events") as job:  # or s3://, gs://, abfs://, oss://
    with job.open("day=1/part-0.csv", "w") as file:
        file.write("id,name\n1,Ada\n")
