{{- if .Values.scaleGuard }}
{{- $name := include "grey.name" . }}
{{- $policy := printf "%s.%s.scale-guard" $name .Release.Namespace }}
# Only Helm drains nodes, so only Helm may choose the number of replicas. Scaling to 0 stops the
# whole cluster and changes no membership.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "grey.commonLabels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}]
  variables:
    # A Scale object has no annotations. Helm updates the StatefulSet before this policy.
    - name: chosen
      expression: "int(object.metadata.?annotations[?'grey/replicas'].orValue('{{ int .Values.replicas }}'))"
  validations:
    - expression: "object.spec.?replicas.orValue(0) in [0, variables.chosen, int(oldObject.spec.?replicas.orValue(0))]"
      message: "to scale Grey, change replicas in your values file and run helm upgrade, which drains nodes before it deletes their pods"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels:
    {{- include "grey.commonLabels" . | nindent 4 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
