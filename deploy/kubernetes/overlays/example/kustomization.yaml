# SPDX-License-Identifier: Apache-2.0
# Kept for installations that refer to it. For a new installation, copy ../../template.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: flexiconnect
resources:
  - namespace.yaml
  - ../../base
secretGenerator:
  - name: flexiconnect
    files:
      - secrets/admin_token
      - secrets/token_key
      - secrets/dsn
      - secrets/mongo_uri
      - secrets/amqp_uri
configMapGenerator:
  - name: flexiconnect
    behavior: merge
    literals:
      # Callers need keys: docs/deployment/production.md.
      - FLEXI_PRODUCTION=true
      # The cluster's pod network, where the ingress controller calls from: its X-Forwarded-For says who logs in.
      - FLEXI_HTTP_TRUSTED_PROXIES=10.244.0.0/16
      - FLEXI_HTTP_ALLOWED_ORIGINS=https://page.example.com
images:
  - {name: flexiconnect/broker-service, newName: registry.example.com/flexiconnect/broker-service, newTag: "1"}
  - {name: flexiconnect/authentication-service, newName: registry.example.com/flexiconnect/authentication-service, newTag: "1"}
  - {name: flexiconnect/logger-service, newName: registry.example.com/flexiconnect/logger-service, newTag: "1"}
  - {name: flexiconnect/mail-service, newName: registry.example.com/flexiconnect/mail-service, newTag: "1"}
  - {name: flexiconnect/listener-service, newName: registry.example.com/flexiconnect/listener-service, newTag: "1"}
  - {name: flexiconnect/front-end, newName: registry.example.com/flexiconnect/front-end, newTag: "1"}
