# Three nodes with TLS and a password, here in the namespace "default":
#   shardstore certs --nodes 'tls=*.shardstore.default.svc/shardstore-clients/127.0.0.1'
#   kubectl create secret generic shardstore-tls --from-file=certs/{ca.crt,tls.crt,tls.key}
#   kubectl create secret generic shardstore-password --from-literal=password="$(openssl rand -hex 24)"
#   kubectl create secret generic shardstore-metrics --from-literal=username=prometheus \
#     --from-literal=password="$(openssl rand -hex 24)"
#   kubectl apply -f deploy/kubernetes/shardstore.yaml
#   kubectl exec shardstore-0 -- dotnet shardstore.dll ctl status
# With cert-manager, a Certificate for the same names with secretName shardstore-tls replaces the first two commands.
# Nodes reload a renewed certificate without a restart.
# Any Redis client can connect to shardstore-clients:6380 with TLS. Cluster clients use port 6379 instead, and follow
# redirects to the pods by name.
# The optional secret shardstore-metrics gives a new cluster the read-only user that podmonitor.yaml logs in as.
# To add nodes, raise replicas. To remove the last one, run `ctl drain shardstore-3 --watch` and
# `ctl remove shardstore-3`, then `kubectl scale` by one, lower replicas here,
# and delete the claim data-shardstore-3.
# A pod that has lost its volume rejoins by itself.
apiVersion: v1
kind: Service
metadata:
  name: shardstore
  labels:
    app.kubernetes.io/name: shardstore
spec:
  # Gives each pod a DNS name. Nodes must find each other before any of them is ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: shardstore
  ports:
    - name: redis
      port: 7001
    - name: peers
      port: 7101
    - name: admin
      port: 8001
---
apiVersion: v1
kind: Service
metadata:
  name: shardstore-clients
  labels:
    app.kubernetes.io/name: shardstore
spec:
  selector:
    app.kubernetes.io/name: shardstore
  ports:
    - name: redis
      port: 6379
      targetPort: redis
    - name: standalone
      port: 6380
      targetPort: standalone
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shardstore
spec:
  # Two of three replicas must stay up.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: shardstore
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shardstore
  labels:
    app.kubernetes.io/name: shardstore
spec:
  serviceName: shardstore
  replicas: 3
  # No node becomes ready without a majority, so starting the pods one by one would never finish.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: shardstore
  template:
    metadata:
      labels:
        app.kubernetes.io/name: shardstore
    spec:
      # The variables for the Service named shardstore would look like a node's settings.
      enableServiceLinks: false
      # Up to 115 s for the preStop hook, and 30 s for the node to shut down.
      terminationGracePeriodSeconds: 150
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          # Each pod needs a machine of its own. Delete this for a test cluster with fewer machines.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: shardstore
      containers:
        - name: node
          image: shardstore:dev
          command:
            - sh
            - -ceu
            - |
              # Probes and DNS use the pod's primary address, which may be an IPv6 address.
              case ${POD_IP:-} in *:*)
                for setting in LISTEN PEER_LISTEN ADMIN_LISTEN TLS_LISTEN STANDALONE_LISTEN STANDALONE_TLS_LISTEN; do
                  address=$(printenv "SHARDSTORE_$setting") || continue
                  case $address in 0.0.0.0:*) export "SHARDSTORE_$setting=[::]:${address##*:}" ;; esac
                done
                ;;
              esac
              # A pod whose volume is empty rejoins through any of the first five, and replaces the node that it was before.
              {
                echo "$INITIAL_HOSTS" | tr , '\n'
                for ordinal in 3 4; do
                  echo "${INITIAL_HOSTS%%,*}" | sed -n "s/^\([^.]*\)-0\./\1-$ordinal./p"
                done
              } | sed 's/$/:8001/' >/tmp/members
              export SHARDSTORE_REJOIN_VIA=file:/tmp/members
              # The first three pods bootstrap the cluster, and later ones join it.
              case ",$INITIAL_HOSTS," in
                *",$SHARDSTORE_PEER_ANNOUNCE_HOST,"*)
                  export SHARDSTORE_JOIN="$(echo "$INITIAL_HOSTS" | sed 's/,/:7101,/g'):7101" ;;
                *)
                  export SHARDSTORE_JOIN_EXISTING=file:/tmp/members ;;
              esac
              if [ -s /run/secrets/shardstore/metrics-password ]; then
                echo "user prometheus on >$(cat /run/secrets/shardstore/metrics-password) +admin|view" >/tmp/users
                export SHARDSTORE_USERS_FILE=/tmp/users
              fi
              # Ends the maintenance that the preStop hook began, so that the node leads shards again. The marker
              # and the lock keep this from ending the next one, if the pod is stopped soon after it started.
              rm -f /tmp/stopping
              for pause in 5 5 10 20 40 80 160 320; do
                sleep "$pause"
                flock /tmp/maintenance.lock sh -c '[ -e /tmp/stopping ] ||
                  dotnet /app/shardstore.dll ctl maintenance "$SHARDSTORE_ID" --end' >/dev/null 2>&1 && break
              done &
              exec dotnet /app/shardstore.dll node
          env:
            - name: SHARDSTORE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # This list never changes, whatever the number of replicas.
            - name: INITIAL_HOSTS
              value: "shardstore-0.shardstore.$(POD_NAMESPACE).svc,\
                shardstore-1.shardstore.$(POD_NAMESPACE).svc,\
                shardstore-2.shardstore.$(POD_NAMESPACE).svc"
            - name: SHARDSTORE_PEER_ANNOUNCE_HOST
              value: $(SHARDSTORE_ID).shardstore.$(POD_NAMESPACE).svc
            - name: SHARDSTORE_ANNOUNCE_HOST
              value: $(SHARDSTORE_ID).shardstore.$(POD_NAMESPACE).svc
            # The image allows unprotected ports. With this, a node refuses to open one.
            - name: SHARDSTORE_ALLOW_REMOTE
              value: "no"
            - name: SHARDSTORE_PASSWORD_FILE
              value: /run/secrets/shardstore/password
            - name: SHARDSTORE_TLS_CA_FILE
              value: /run/secrets/shardstore/ca.crt
            - name: SHARDSTORE_TLS_CERT_FILE
              value: /run/secrets/shardstore/tls.crt
            - name: SHARDSTORE_TLS_KEY_FILE
              value: /run/secrets/shardstore/tls.key
            # This equals the client address, so there is no plaintext port.
            - name: SHARDSTORE_TLS_LISTEN
              value: 0.0.0.0:7001
            - name: SHARDSTORE_STANDALONE_TLS_LISTEN
              value: 0.0.0.0:6380
            - name: SHARDSTORE_TLS_AUTH_CLIENTS
              value: "no"
            - name: SHARDSTORE_TLS_PEERS
              value: "yes"
            - name: SHARDSTORE_TLS_ADMIN
              value: "yes"
          ports:
            - name: redis
              containerPort: 7001
            - name: peers
              containerPort: 7101
            - name: admin
              containerPort: 8001
            - name: standalone
              containerPort: 6380
          startupProbe:
            httpGet:
              path: /startedz
              port: admin
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # Does not depend on a quorum, because restarting all nodes would not bring one back.
          livenessProbe:
            httpGet:
              path: /healthz
              port: admin
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Waits until the node has caught up. Plain /readyz also fails on every node while any one shard has no
          # leader, which would leave the client Service without endpoints.
          readinessProbe:
            httpGet:
              path: /readyz?scope=node
              port: admin
              scheme: HTTPS
            periodSeconds: 3
            timeoutSeconds: 5
          lifecycle:
            preStop:
              # Waits until stopping this node keeps every quorum, hands over its leaderships, and suspends the repair
              # of its replicas while the pod is rescheduled. A hook cannot veto a stop, so each step has a limit.
              exec:
                command:
                  - sh
                  - -c
                  - |
                    touch /tmp/stopping
                    timeout 90 dotnet /app/shardstore.dll ctl can-stop "$SHARDSTORE_ID" --watch
                    timeout 20 flock /tmp/maintenance.lock \
                      dotnet /app/shardstore.dll ctl maintenance "$SHARDSTORE_ID" --minutes 15 --watch
                    # The Service needs a moment to stop sending new clients here.
                    sleep 5
          # A node derives its capacity from the limits. Without a CPU limit it would count all cores of the host.
          resources:
            requests:
              cpu: "1"
              memory: 2Gi
            limits:
              cpu: "1"
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/shardstore
              readOnly: true
      volumes:
        - name: tmp
          emptyDir: {}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: shardstore-tls
              - secret:
                  name: shardstore-password
              - secret:
                  name: shardstore-metrics
                  optional: true
                  items:
                    - key: password
                      path: metrics-password
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 10Gi
---
# Rejects a change that would delete pods without draining them, in every namespace. It needs Kubernetes 1.30.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: shardstore
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets]
        resourceNames: [shardstore]
  validations:
    - expression: object.spec.replicas >= oldObject.spec.replicas
      message: >-
        lowering spec.replicas would delete ShardStore nodes without draining them. To remove a node, run ctl drain and
        ctl remove, and then kubectl scale by one.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: shardstore
spec:
  policyName: shardstore
  validationActions: [Deny]
