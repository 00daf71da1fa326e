# SPDX-License-Identifier: Apache-2.0
# The six services. Not alone: an overlay brings the Secret flexiconnect (../template shows how), names and images; docs/deployment/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - broker.yaml
  - authentication.yaml
  - logger.yaml
  - mail.yaml
  - listener.yaml
  - front-end.yaml
  - availability.yaml
  - network.yaml
  - ingress.yaml
configMapGenerator:
  - name: flexiconnect
    literals:
      - FLEXI_PROFILE=container
      # A kept connection is served for so long after SIGTERM.
      - FLEXI_HTTP_DRAIN_LINGER=3s
  - name: flexiconnect-mail
    literals:
      - MAIL_HOST=mailhog
      - MAIL_PORT=1025
      - MAIL_DOMAIN=example.com
      - FROM_NAME=FlexiConnect
      - FROM_ADDRESS=flexiconnect@example.com
  - name: flexiconnect-page
    literals:
      - BROKER_URL=https://backend.example.com
