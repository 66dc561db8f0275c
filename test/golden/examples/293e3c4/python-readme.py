import os

import commitbridge

with commitbridge.job("events") as job:  # commits at its end, aborts on an exception
    for day in (1, 2):
        with job.open(f"day={day}/part-0.csv", "w") as file:
            file.write("id,name\n1,Ada\n")

print(job.published)
print(sorted(os.listdir("events")))
