apiVersion: v2
name: commitbridge
description: Shared Commitbridge daemons behind a Service, with TLS and bearer tokens
version: 0.5.0
