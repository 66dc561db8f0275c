# pilot.py
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
path = "s3a://my-bucket/pilot"
spark.range(300).selectExpr("id", "id % 3 + 1 AS day").write.mode("overwrite").partitionBy("day").parquet(path)
corrected = spark.read.parquet(path).where("day = 2 AND id < 30")
corrected.write.mode("overwrite").option("partitionOverwriteMode", "dynamic").partitionBy("day").parquet(path)
print(dict(sorted(spark.read.parquet(path).groupBy("day").count().collect())))
