{{- $name := include "shardstore.name" . }}
{{- $domain := include "shardstore.domain" . }}
{{- $scaling := .Values.autoscaling }}
{{- $usesApi := or $scaling.enabled .Values.zones.enabled }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
  # Flux would otherwise restore the number of Pods of the last upgrade, without draining any node.
  annotations: {helm.toolkit.fluxcd.io/driftDetection: disabled}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ include "shardstore.replicas" . }}
  # No node becomes ready without a majority, so starting the Pods one by one would never finish.
  podManagementPolicy: Parallel
  # Delete would also destroy the volume of a node that somebody scaled away without draining it.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {{- include "shardstore.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "shardstore.labels" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ $usesApi }}
      # The variables for a Service named shardstore would look like a node's settings.
      enableServiceLinks: false
      # Up to 115 s for the preStop hook, and 30 s for the node to shut down.
      terminationGracePeriodSeconds: 150
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if not .Values.allowSharedMachines }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "shardstore.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "shardstore.selector" . | nindent 14 }}
        {{- if .Values.zones.enabled }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "shardstore.selector" . | nindent 14 }}
        {{- end }}
      containers:
        - name: node
          image: "{{ .Values.image.repository }}:{{ include "shardstore.tag" .Values.image.tag }}"
          command:
            - sh
            - -c
            - | {{- .Files.Get "files/start.sh" | trim | nindent 14 }}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - | {{- .Files.Get "files/stop.sh" | trim | nindent 20 }}
          {{- with .Values.backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          env:
            - {name: SHARDSTORE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: SHARDSTORE_PEER_ANNOUNCE_HOST, value: "$(SHARDSTORE_ID).{{ $domain }}"}
            - {name: SHARDSTORE_ANNOUNCE_HOST, value: "$(SHARDSTORE_ID).{{ $domain }}"}
            - {name: SHARDSTORE_PASSWORD_FILE, value: /run/secrets/shardstore/password}
            - name: INITIAL_HOSTS
              value: {{ $name }}-0.{{ $domain }},{{ $name }}-1.{{ $domain }},{{ $name }}-2.{{ $domain }}
            - {name: SCALING_MODE, value: {{ ternary "automatic" "recommend" $scaling.enabled }}}
            - {name: SCALING_MIN, value: {{ quote $scaling.minNodes }}}
            - {name: SCALING_MAX, value: {{ ternary $scaling.maxNodes 0 $scaling.enabled | quote }}}
            - {name: BACKUP_TO, value: {{ quote .Values.backup.to }}}
            - {name: BACKUP_RETENTION, value: {{ quote .Values.backup.retention }}}
            - {name: BACKUP_KEY_SECRET, value: {{ quote .Values.backup.keySecret }}}
            {{- if .Values.standby.of }}
            - {name: STANDBY_OF, value: {{ quote .Values.standby.of }}}
            - {name: STANDBY_ENCRYPTED, value: {{ quote .Values.standby.encrypted }}}
            {{- end }}
            {{- if $usesApi }}
            - {name: SHARDSTORE_KUBERNETES_ACCOUNT_DIR, value: /var/run/secrets/kubernetes.io/serviceaccount}
            {{- end }}
            {{- if $scaling.enabled }}
            - {name: SHARDSTORE_SCALING_STATEFULSET, value: {{ $name }}}
            {{- end }}
            {{- if .Values.zones.enabled }}
            - {name: SHARDSTORE_KUBERNETES_ZONE_OF, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- end }}
            {{- if .Values.tls.enabled }}
            # The image allows unprotected ports. With this, a node refuses to open one.
            - {name: SHARDSTORE_ALLOW_REMOTE, value: "no"}
            - {name: SHARDSTORE_TLS_CA_FILE, value: /run/secrets/shardstore/ca.crt}
            - {name: SHARDSTORE_TLS_CERT_FILE, value: /run/secrets/shardstore/tls.crt}
            - {name: SHARDSTORE_TLS_KEY_FILE, value: /run/secrets/shardstore/tls.key}
            - {name: SHARDSTORE_TLS_LISTEN, value: "0.0.0.0:7001"}
            - {name: SHARDSTORE_STANDALONE_TLS_LISTEN, value: "0.0.0.0:6380"}
            - {name: SHARDSTORE_TLS_AUTH_CLIENTS, value: "no"}
            - {name: SHARDSTORE_TLS_PEERS, value: "yes"}
            - {name: SHARDSTORE_TLS_ADMIN, value: "yes"}
            {{- else }}
            - {name: SHARDSTORE_STANDALONE_LISTEN, value: "0.0.0.0:6380"}
            {{- end }}
            {{- range $setting, $value := .Values.settings }}
            - name: SHARDSTORE_{{ $setting | replace "-" "_" | upper }}
              {{- /* Helm would print a large number with an exponent. */}}
              value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
            {{- end }}
          ports:
            - {name: redis, containerPort: 7001}
            - {name: peers, containerPort: 7101}
            - {name: admin, containerPort: 8001}
            - {name: standalone, containerPort: 6380}
          startupProbe:
            httpGet: {path: /startedz, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # This does not depend on a quorum, because restarting all nodes would not bring one back.
          livenessProbe:
            httpGet: {path: /healthz, port: admin, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          # Plain /readyz would empty the Services while any one shard has no leader.
          readinessProbe:
            httpGet: {path: "/readyz?scope=node", port: admin, scheme: {{ $scheme }}}
            periodSeconds: 3
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: secrets, mountPath: /run/secrets/shardstore, readOnly: true}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              {{- $tls := ternary (include "shardstore.tlsSecret" .) "" .Values.tls.enabled }}
              {{- $optional := list $tls .Values.auth.usersSecret .Values.backup.keySecret }}
              {{- range prepend $optional (include "shardstore.authSecret" .) | compact | uniq }}
              - secret: {name: {{ quote . }}}
              {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
