with commitbridge.job("events", conflict_mode="overwrite", conflict_scope="partitions") as job:
    with job.open("day=2/part-1.csv", "w") as file:
        file.write("id,name\n2,Grace\n")
