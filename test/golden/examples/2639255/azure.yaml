stores:
  main: { type: azure }
roots:
  - { uri: "abfss://lake@myaccount.dfs.core.windows.net/", store: main }
