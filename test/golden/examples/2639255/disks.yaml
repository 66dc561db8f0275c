stores:
  main: { type: file }
roots:
  - { uri: "file:///data/lake", store: main }
