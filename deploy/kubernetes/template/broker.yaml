# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: broker-service}
spec:
  template:
    spec:
      containers:
        - name: broker-service
          env:
            - {name: FLEXI_CONFIG, value: /etc/flexiconnect/flows.toml}
            - {name: FLEXI_JOURNAL_URL_FILE, value: /run/secrets/journal/journal_url}
          volumeMounts:
            - {name: flows, mountPath: /etc/flexiconnect, readOnly: true}
            - {name: journal, mountPath: /run/secrets/journal, readOnly: true}
      volumes:
        - name: flows
          configMap: {name: flexiconnect-flows}
        - name: journal
          secret: {secretName: flexiconnect-journal, defaultMode: 0440}
