# The standalone port, for any Redis client.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "shardstore.name" . }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- if and .Values.zones.enabled (ne .Values.zones.preferLocal false) }}
  {{- if semverCompare ">=1.35-0" .Capabilities.KubeVersion.Version }}
  trafficDistribution: PreferSameZone
  {{- else if semverCompare ">=1.31-0" .Capabilities.KubeVersion.Version }}
  trafficDistribution: PreferClose
  {{- end }}
  {{- end }}
  selector: {{- include "shardstore.selector" . | nindent 4 }}
  ports:
    - {name: standalone, port: 6379, targetPort: standalone}
---
# Cluster clients start here, and follow redirects to the Pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "shardstore.name" . }}-cluster
  labels: {{- include "shardstore.labels" . | nindent 4 }}
spec:
  selector: {{- include "shardstore.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
# Gives each Pod a DNS name. Nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "shardstore.name" . }}-nodes
  labels: {{- include "shardstore.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "shardstore.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 7001}
    - {name: peers, port: 7101}
    - {name: admin, port: 8001}
