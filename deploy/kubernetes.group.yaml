# A synchronous group on three nodes: three members that elect their master. It needs the image, and
# a Secret named respd with the key `password`. Applications in the same namespace reach the master
# at redis://:PASSWORD@respd:6379. See docs/containers.md.
apiVersion: v1
kind: Service
metadata:
  name: respd
spec:
  selector: { app.kubernetes.io/name: respd }
  ports:
    - { name: group, port: 6379, targetPort: group }
---
# Gives each member its name. A member is ready only after it has found another, so the names must resolve before.
apiVersion: v1
kind: Service
metadata:
  name: respd-members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: respd }
  ports:
    - { name: member, port: 6380, targetPort: member }
    - { name: http, port: 8080, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: respd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: respd }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: respd
spec:
  # A group always has three members.
  replicas: 3
  serviceName: respd-members
  # No member becomes ready alone, so starting them in order would never get past the first.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: respd }
  template:
    metadata:
      labels: { app.kubernetes.io/name: respd }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: respd }
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A member hands over and saves before it exits.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: respd
          image: respd
          imagePullPolicy: IfNotPresent
          args:
            - --synchronous-members
            - respd-0.respd-members
            - respd-1.respd-members
            - respd-2.respd-members
            - --synchronous-port
            - '6379'
            - --port
            - '6380'
            - --requirepass-file
            - /run/secrets/respd/password
            - --maxmemory
            - auto
            - --http-port
            - '8080'
            - --http-bind
            - '* -::*'
          ports:
            - { name: group, containerPort: 6379 } # leads to the master
            - { name: member, containerPort: 6380 } # this server, for the other members and for you
            - { name: http, containerPort: 8080 }
          # Ready while it serves or acknowledges. The Service, a rolling update and the budget depend on that.
          readinessProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          # This also succeeds without a majority, and while the data is loading. It tolerates a command
          # that blocks for five minutes, because the others have replaced such a master long before.
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 30
          lifecycle:
            # Lets the Service stop sending new connections here first.
            preStop:
              sleep: { seconds: 5 }
          # `maxmemory auto` follows the memory limit.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: password, mountPath: /run/secrets/respd, readOnly: true }
      volumes:
        - name: password
          secret: { secretName: respd }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
