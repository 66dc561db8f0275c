def append(batch, batch_id):
    query_id = spark.sparkContext.getLocalProperty("sql.streaming.queryId")
    key = query_id + "/" + str(batch_id)
    batch.write.mode("append").option("commitbridge.job.idempotency-key", key).parquet("s3a://lake/orders")


query = orders.writeStream.option("checkpointLocation", checkpoint).foreachBatch(append).start()
