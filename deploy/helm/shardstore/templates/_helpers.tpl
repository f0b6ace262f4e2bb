{{/* The limit leaves room for the suffixes of Pods, Services and revision labels. */}}
{{- define "shardstore.name" -}}
{{- $name := ternary .Release.Name (printf "%s-shardstore" .Release.Name) (contains "shardstore" .Release.Name) -}}
{{- $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{- define "shardstore.domain" -}}
{{ include "shardstore.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end -}}

{{- define "shardstore.selector" -}}
app.kubernetes.io/name: shardstore
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "shardstore.labels" -}}
{{ include "shardstore.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- /* Helm reads unquoted numbers as floats, and would print 20270103 as 2.0270103e+07 and 2.0 as 2. */}}
{{- define "shardstore.tag" -}}
{{- if not (kindIs "float64" .) }}{{ . }}
{{- else if lt . 10.0 }}{{ fail (printf "image.tag could mean %v or %v.0; put it in quotes" . .) }}
{{- else }}{{ int64 . }}
{{- end }}
{{- end }}

{{- define "shardstore.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "shardstore.name" .)) }}
{{- end -}}

{{- define "shardstore.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "shardstore.name" .)) }}
{{- end -}}

{{/* The DNS names of the certificate, as a JSON array. */}}
{{- define "shardstore.tlsNames" -}}
{{- $names := prepend .Values.tls.extraNames (printf "*.%s" (include "shardstore.domain" .)) -}}
{{- range list (include "shardstore.name" .) (printf "%s-cluster" (include "shardstore.name" .)) -}}
{{- $qualified := printf "%s.%s" . $.Release.Namespace -}}
{{- $names = concat $names (list . $qualified (printf "%s.svc" $qualified) (printf "%s.svc.cluster.local" $qualified)) -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{/* Any other number than the live one would delete Pods without draining them, or conflict with the autoscaler. */}}
{{- define "shardstore.replicas" -}}
{{- $scaling := .Values.autoscaling -}}
{{- if lt (int .Values.replicas) 3 -}}
{{- fail (printf "replicas is %v, but must be at least 3" .Values.replicas) -}}
{{- end -}}
{{- if and $scaling.enabled (lt (int $scaling.maxNodes) (max $scaling.minNodes .Values.replicas)) -}}
{{- fail (printf "autoscaling.maxNodes is %v, but must be at least minNodes and replicas" $scaling.maxNodes) -}}
{{- end -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "shardstore.name" .) | dig "spec" "replicas" 0 -}}
{{- if and $scaling.enabled $live }}{{ $live }}{{ else }}{{ max $live .Values.replicas }}{{ end -}}
{{- end -}}
