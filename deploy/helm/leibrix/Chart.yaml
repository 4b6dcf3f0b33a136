apiVersion: v2
name: leibrix
description: A Leibrix cluster of masters with their etcd, workers and gateways
type: application
version: 0.9.0
appVersion: "0.9.0"
kubeVersion: ">=1.23.0-0"
