apiVersion: v2
name: belfry
description: Self-hosted metrics, logs, traces and alerting, with an agent on every node
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.29.0-0"
