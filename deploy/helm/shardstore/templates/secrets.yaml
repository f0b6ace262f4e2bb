{{- /* Generated Secrets outlive the release, like the volumes that need them, and an upgrade keeps their values. */}}
{{- if not .Values.auth.existingSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "shardstore.authSecret" . }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "shardstore.authSecret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  password: {{ randAlphaNum 40 | b64enc }}
  metrics-username: {{ b64enc "prometheus" }}
  metrics-password: {{ randAlphaNum 40 | b64enc }}
  {{- end }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $addresses := prepend .Values.tls.extraIPs "127.0.0.1" }}
---
{{- if .Values.tls.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "shardstore.name" . }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
spec:
  secretName: {{ include "shardstore.tlsSecret" . }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ include "shardstore.name" . }}
  dnsNames: {{ include "shardstore.tlsNames" . }}
  ipAddresses: {{ toJson $addresses }}
  usages: [digital signature, key encipherment, server auth, client auth]
{{- else }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ include "shardstore.tlsSecret" . }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "shardstore.tlsSecret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $ca := genCA "ShardStore CA" 3650 }}
  {{- $names := include "shardstore.tlsNames" . | fromJsonArray }}
  {{- $certificate := genSignedCert (include "shardstore.name" .) $addresses $names 3650 $ca }}
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
{{- end }}
