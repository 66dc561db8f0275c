listen: ["127.0.0.1:7420"]
stores:
  main: { type: s3, region: eu-central-1 }
roots:
  - { uri: "s3a://my-bucket/", store: main }
