{{- include "grey.checkValues" . }}
{{- include "grey.checkZones" . }}
{{- include "grey.checkAdditions" . }}
{{- include "grey.checkEncryption" . }}
{{- include "grey.checkChange" . }}
{{- include "grey.checkVolumeSize" . }}
# Describes the deployed release. Helm updates it only after the drain job has succeeded.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "grey.name" . }}
  {{- include "grey.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep  # like the volume claims, so that a reinstall can be checked
data:
  replicas: {{ int .Values.replicas | quote }}
  replicationFactor: {{ include "grey.replicationFactor" . | quote }}
  tls: {{ include "grey.tlsMode" . | quote }}
  {{- with include "grey.keyProvider" . }}
  keyProvider: {{ quote . }}
  {{- end }}
  zoneSource: {{ include "grey.zoneSource" . | quote }}
  maintenance: {{ join " " .Values.maintenance | quote }}
  # If all bootstrap peers lose their volumes, the other members must reach them before they form
  # a second cluster. They wait a third of this, and DNS caches hide a new address for 30 seconds.
  bootstrapWait: {{ gt (int .Values.replicas) (int .Values.replicationFactor) | ternary "3m" "3s" }}
