listen:
  - 127.0.0.1:7420
  - unix:///run/commitbridge/commitbridge.sock
admin:
  listen: 127.0.0.1:7421
stores:
  main:
    type: s3
    region: eu-central-1
roots:
  - uri: s3a://example-warehouse/tables
    store: main
log:
  level: info
drain:
  notice: 5s
  grace: 30s
