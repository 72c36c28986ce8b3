apiVersion: v2
name: etcd-j
description: An etcd-j cluster whose members join, leave and replace themselves
type: application
version: 0.7.0
appVersion: "0.7.0"
kubeVersion: ">=1.27.0-0"
keywords: [etcd, key-value, raft]
