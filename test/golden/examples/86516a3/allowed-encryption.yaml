roots:
  - uri: s3a://lake/finance
    store: main
    allowedEncryption: ['arn:aws:kms:eu-west-1:111122223333:alias/finance']
