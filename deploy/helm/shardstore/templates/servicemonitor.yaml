{{- if .Values.monitoring.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "shardstore.name" . }}
  labels: {{ merge (include "shardstore.labels" . | fromYaml) .Values.monitoring.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "shardstore.selector" . | nindent 6 }}
  endpoints:
    - port: admin
      interval: {{ .Values.monitoring.interval }}
      basicAuth:
        username: {name: {{ include "shardstore.authSecret" . }}, key: metrics-username}
        password: {name: {{ include "shardstore.authSecret" . }}, key: metrics-password}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        # Prometheus connects to the Pod's IP address, which is not in the certificate.
        serverName: {{ include "shardstore.name" . }}
        ca:
          secret: {name: {{ include "shardstore.tlsSecret" . }}, key: ca.crt}
      {{- end }}
{{- end }}
