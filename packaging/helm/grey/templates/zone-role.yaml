{{- if and (eq (include "grey.zoneSource" .) "node") (dig "createClusterRole" true (.Values.zones | default dict)) }}
{{- $role := printf "%s.%s.zones" (include "grey.name" .) .Release.Namespace }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels:
    {{- include "grey.commonLabels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels:
    {{- include "grey.commonLabels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - kind: ServiceAccount
    name: {{ include "grey.accountName" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
