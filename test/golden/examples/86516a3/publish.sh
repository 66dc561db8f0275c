commitbridge publish ./out s3://lake/orders --idempotency-key orders/2026-03-01
