{{- /*
`helm rollback` restores an old number of Pods, and Argo CD and `helm template` cannot look up the current one. Only the
API server can stop them before Pods are deleted.
*/}}
{{- if and (.Values.scaleGuard).enabled (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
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
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}]
  # Automatic scaling drains a node before it deletes the Pod.
  matchConditions:
    - name: not-the-cluster-itself
      expression: request.userInfo.username != "system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}"
  variables:
    - {name: wanted, expression: "has(object.spec.replicas) ? object.spec.replicas : 0"}
    - {name: current, expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"}
  validations:
    # `kubectl scale` may stop the whole cluster, or delete one Pod.
    - expression: >-
        variables.wanted >= variables.current || (object.kind == "Scale"
        && (variables.wanted == 0 || (variables.wanted >= 3 && variables.wanted == variables.current - 1)))
      message: >-
        lowering spec.replicas would delete ShardStore nodes without draining them. Instead of helm rollback, upgrade
        with the old values. In Argo CD, add /spec/replicas to ignoreDifferences and set the sync option
        RespectIgnoreDifferences=true. To remove a node, run ctl drain and ctl remove, and then kubectl scale by one.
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
