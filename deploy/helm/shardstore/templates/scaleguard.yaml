{{- /*
Argo CD and `helm template` cannot look up the current number of Pods, so their StatefulSet may have fewer. They cannot
find any ServiceAccount either. An installation by Helm needs no rights beyond its namespace. With --create-namespace,
that namespace does not exist yet, but whoever may look into it then may look into every namespace.
*/}}
{{- if and (.Values.scaleGuard).enabled (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
{{- $account := lookup "v1" "ServiceAccount" .Release.Namespace "default" }}
{{- if not $account }}{{ $account = lookup "v1" "ServiceAccount" "default" "default" }}{{ end }}
{{- if not $account }}
{{- $name := include "shardstore.name" . }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}.{{ .Release.Namespace }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
  annotations: {argocd.argoproj.io/sync-wave: "-1"}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    # Automatic scaling and `kubectl scale` use the scale subresource, which this rule does not match.
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets]
        resourceNames: [{{ $name }}]
  validations:
    - expression: object.spec.replicas >= oldObject.spec.replicas
      message: >-
        lowering spec.replicas would delete ShardStore nodes without draining them. In Argo CD, add /spec/replicas to
        ignoreDifferences and set the sync option RespectIgnoreDifferences=true. To remove a node, run ctl drain and
        ctl remove, and then kubectl scale.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}.{{ .Release.Namespace }}
  labels: {{- include "shardstore.labels" . | nindent 4 }}
  annotations: {argocd.argoproj.io/sync-wave: "-1"}
spec:
  policyName: {{ $name }}.{{ .Release.Namespace }}
  validationActions: [Deny]
{{- end }}
{{- end }}
