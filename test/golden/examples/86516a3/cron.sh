#!/bin/sh
set -eu
day=$(date -u -d yesterday +%F)
out=$(mktemp -d)
trap 'rm -r "$out"' EXIT
export_orders "$day" > "$out/orders-$day-$$.csv"
commitbridge publish "$out" s3://lake/orders --idempotency-key "orders/$day"
