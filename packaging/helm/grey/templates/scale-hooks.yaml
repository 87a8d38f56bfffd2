{{- $name := include "grey.name" . }}
# As a hook, this is updated before the drain job runs, so the surplus pods stop taking clients
# and do not join again if they restart. It stays after the hook, because the pods read it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-scale
  {{- include "grey.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation
data:
  replicas: {{ int .Values.replicas | quote }}
  grey.yaml: |
    {{- include "grey.config" . | nindent 4 }}
  drain.sh: |
    {{- .Files.Get "files/drain.sh" | nindent 4 }}
---
# If this job fails, Helm leaves the StatefulSet unchanged.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-drain
  {{- include "grey.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: {{ int .Values.drainTimeoutSeconds }}
  backoffLimit: 2
  template:
    metadata:
      labels:
        {{- include "grey.commonLabels" . | nindent 8 }}
        app.kubernetes.io/component: drain
    spec:
      {{- include "grey.podSettings" . | nindent 6 }}
      {{- /* Hooks run before Helm creates the chart's own account. */}}
      {{- if and (.Values.serviceAccount).name (not (include "grey.createsAccount" .)) }}
      serviceAccountName: {{ quote .Values.serviceAccount.name }}
      {{- end }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: drain
          {{- include "grey.containerSettings" . | nindent 10 }}
          command: [bash, /etc/grey/chart/drain.sh]
          env:
            {{- include "grey.env" . | nindent 12 }}
            - name: READY_DOMAIN
              value: {{ $name }}-ready.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
            - name: DEPLOYED_REPLICAS
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: replicas, optional: true}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 500m, memory: 256Mi}
          volumeMounts:
            {{- include "grey.mounts" . | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: chart, configMap: {name: {{ $name }}-scale}}
        {{- include "grey.tlsVolume" . | nindent 8 }}
        {{- with include "grey.accessVolume" . }}{{ nindent 8 . }}{{ end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
