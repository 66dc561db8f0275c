stores:
  garage: { type: s3, endpoint: 'https://garage.example.com' }
  ceph: { type: s3, endpoint: 'https://ceph.example.com' }
roots:
  - { uri: 's3a://lake/', store: garage, staging: 'file:///var/lib/commitbridge/lake' }
  - { uri: 's3a://logs/', store: garage, staging: 's3a://state/logs', stagingStore: ceph }
