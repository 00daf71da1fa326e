# SPDX-License-Identifier: Apache-2.0
# Adds flows with a journal in PostgreSQL to another overlay. Copy this folder, name your overlay under `resources`, and write secrets/journal_url.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: flexiconnect
resources:
  - ../example
secretGenerator:
  - name: flexiconnect-journal
    files:
      - secrets/journal_url
configMapGenerator:
  - name: flexiconnect-flows
    files:
      - flows.toml
patches:
  - path: broker.yaml
  - path: listener.yaml
