from airflow.sdk import dag, task

import commitbridge


@dag(schedule="@daily")
def orders():
    @task(retries=3)
    def load(ti=None):
        key = f"{ti.dag_id}/{ti.task_id}/{ti.run_id}/{ti.map_index}"
        with commitbridge.job("s3://lake/orders", idempotency_key=key) as job:
            if job.already_committed:
                return
            with job.open(f"part-{job.token}.csv", "w") as file:
                file.write("id,total\n1,9.90\n")

    load()


orders()
