# SPDX-License-Identifier: Apache-2.0
# A set with volumes of its own: what was accepted while RabbitMQ is away is in a pod's spool and nowhere else.
apiVersion: v1
kind: Service
metadata:
  name: broker-service
  labels: {app.kubernetes.io/name: broker-service, app.kubernetes.io/part-of: flexiconnect}
spec:
  # No address of its own: the name has every pod's, and callers share their calls among them, over kept connections, too.
  clusterIP: None
  selector: {app.kubernetes.io/name: broker-service}
  ports:
    - {name: http, port: 80, targetPort: http}
    - {name: grpc, port: 50001, targetPort: grpc}
    - {name: rpc, port: 5001, targetPort: rpc}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: broker-service
  labels: {app.kubernetes.io/name: broker-service, app.kubernetes.io/part-of: flexiconnect}
spec:
  replicas: 2
  serviceName: broker-service
  podManagementPolicy: Parallel
  minReadySeconds: 3
  # A volume that is left behind may hold messages: docs/deployment/kubernetes.md.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {app.kubernetes.io/name: broker-service}
  template:
    metadata:
      labels: {app.kubernetes.io/name: broker-service, app.kubernetes.io/part-of: flexiconnect}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # preStop (5 s), the drain (stop_grace, 8 s), the 2 s that it may take to hang when all else fails, and room.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        # Port 80 is the contract's; nobody needs to be root for it.
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: broker-service}
      containers:
        - name: broker-service
          image: flexiconnect/broker-service:latest
          envFrom:
            - configMapRef: {name: flexiconnect}
          env:
            - {name: FLEXI_ADMIN_TOKEN_FILE, value: /run/secrets/flexiconnect/admin_token}
            - {name: AMQP_URI_FILE, value: /run/secrets/flexiconnect/amqp_uri}
            - {name: FLEXI_DATA_DIR, value: /var/lib/flexiconnect/data}
            - {name: FLEXI_SPOOL_DIRECTORY, value: /var/spool/flexiconnect/spool}
            # Mail goes by the queue and the listener, and by nothing else.
            - {name: FLEXI_PEERS_MAIL, value: ""}
            - {name: FLEXI_BROKER_MAIL_FORBIDDEN, value: "http,grpc,rpc"}
          ports:
            - {name: http, containerPort: 80}
            - {name: grpc, containerPort: 50001}
            - {name: rpc, containerPort: 5001}
          startupProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 1, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 10, timeoutSeconds: 3, failureThreshold: 3}
          # Not /readyz: while RabbitMQ is away that says no, and the broker goes on, with the direct ways and its spool.
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, failureThreshold: 2}
          lifecycle:
            # It serves on until nobody has its address any more; then SIGTERM begins the drain.
            preStop: {exec: {command: [sleep, "5"]}}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secrets, mountPath: /run/secrets/flexiconnect, readOnly: true}
            - {name: data, mountPath: /var/lib/flexiconnect}
            - {name: spool, mountPath: /var/spool/flexiconnect}
            - {name: var-tmp, mountPath: /var/tmp}
      volumes:
        # S3 objects and Parquet and Avro files are assembled here. They may be larger than the memory limit.
        - name: var-tmp
          emptyDir: {}
        - name: secrets
          secret:
            secretName: flexiconnect
            defaultMode: 0440
            items:
              - {key: admin_token, path: admin_token}
              - {key: amqp_uri, path: amqp_uri}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
    - metadata: {name: spool}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 2Gi}}
