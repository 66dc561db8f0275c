with commitbridge.job("events", idempotency_key="events/day-3") as job:
    with job.open(f"day=3/{job.token}.csv", "w") as file:
        file.write("id,name\n3,Edsger\n")
