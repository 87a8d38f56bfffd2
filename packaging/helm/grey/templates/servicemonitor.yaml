{{- $monitor := .Values.serviceMonitor | default dict }}
{{- if $monitor.enabled }}
{{- $name := include "grey.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  {{- mergeOverwrite (include "grey.metadata" . | fromYaml) (dict "labels" ($monitor.labels | default dict)) | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "grey.labels" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: metrics
      interval: {{ $monitor.interval | default "15s" }}
      {{- if eq (include "grey.metricsScheme" .) "HTTPS" }}
      scheme: https
      tlsConfig:
        serverName: {{ include "grey.peerDomain" . }}
        ca:
          secret: {name: {{ .Values.tls.secretName | quote }}, key: ca.crt}
      {{- end }}
      # The alerts expect one job per cluster. A pod's name, unlike its address, survives a restart.
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $name }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        {{- with $monitor.relabelings }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $monitor.metricRelabelings }}
      metricRelabelings: {{ toJson . }}
      {{- end }}
{{- end }}
