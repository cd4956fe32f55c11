apiVersion: v2
name: borealis-crds
description: The custom resource definitions of Borealis. Install and upgrade it before borealis-operator.
type: application
version: 0.3.0
appVersion: "0.3"
# The schemas use CEL quantities. The suffix admits versions such as 1.30.2-gke.1.
kubeVersion: ">=1.30.0-0"
icon: data:image/svg+xml;base64,PHN2ZyB4bWxucz0iaHR0cDovL3d3dy53My5vcmcvMjAwMC9zdmciIHZpZXdCb3g9IjAgMCA4IDgiPjxjaXJjbGUgY3g9IjQiIGN5PSI0IiByPSIzIiBmaWxsPSIjMmE5ZDhmIi8+PC9zdmc+
annotations:
  licenses: Apache-2.0
