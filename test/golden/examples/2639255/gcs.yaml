stores:
  main: { type: gcs }
roots:
  - { uri: "gs://my-bucket/", store: main }
