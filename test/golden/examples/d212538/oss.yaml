stores:
  main:
    type: oss
    region: cn-hangzhou
roots:
  - { uri: "oss://my-bucket/", store: main }
