{{- if include "grey.createsAccount" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "grey.accountName" . | quote }}
  {{- include "grey.metadata" . | nindent 2 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- else if (.Values.serviceAccount).annotations }}
{{- fail "serviceAccount.annotations needs serviceAccount.create" }}
{{- end }}
