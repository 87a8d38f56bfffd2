{{- /* After helm upgrade --reuse-values from an older chart, backup and its defaults are missing. */}}
{{- $backup := .Values.backup | default dict }}
{{- if $backup.repository }}
{{- if not (or (hasPrefix "s3://" $backup.repository) $backup.existingClaim) }}
{{- fail "backup.repository is a directory, so set backup.existingClaim to a volume claim for /backups" }}
{{- end }}
{{- $name := include "grey.name" . }}
{{- $scheme := .Values.tls.secretName | empty | ternary "http" "https" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  {{- include "grey.metadata" . | nindent 2 }}
spec:
  replicas: {{ dig "replicas" 1 $backup | int }}
  # The old pod may hold a ReadWriteOnce claim.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "grey.labels" . | nindent 6 }}
      app.kubernetes.io/component: backup
  template:
    metadata:
      labels:
        {{- include "grey.commonLabels" . | nindent 8 }}
        app.kubernetes.io/component: backup
      # greyctl reads the TLS settings from it.
      annotations: {{ dict "grey/config" (include "grey.config" .) | toJson }}
    spec:
      {{- include "grey.podSettings" . | nindent 6 }}
      {{- with include "grey.accountName" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: backup
          {{- include "grey.containerSettings" . | nindent 10 }}
          command: [greyctl, backup, run]
          args:
            - {{ printf "--to=%s" $backup.repository | toJson }}
            - --every={{ $backup.every | default "24h" }}
            - --keep={{ $backup.keep | default 14 | int }}
            {{- if $backup.continuous }}
            - --continuous
            {{- end }}
            {{- range include "grey.bootstrapHosts" . | splitList " " }}
            - --endpoint={{ $scheme }}://{{ . }}:8080
            {{- end }}
            {{- if $backup.tokenSecret }}
            - --token-file=/etc/grey/backup-token/token
            {{- end }}
            {{- if $backup.encryptionKeySecret }}
            - --encryption-key-file=/etc/grey/backup-key/key
            {{- end }}
            {{- range $backup.extraArgs }}
            - {{ toJson . }}
            {{- end }}
          env:
            - {name: GREY_CONFIG, value: /etc/grey/chart/grey.yaml}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $backup.envSecret }}
          envFrom:
            - secretRef: {name: {{ . | quote }}}
          {{- end }}
          resources: {{ $backup.resources | default dict | toJson }}
          volumeMounts:
            - {name: chart, mountPath: /etc/grey/chart, readOnly: true}
            # For greyctl backup fetch in the pod.
            - {name: tmp, mountPath: /var/tmp}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/grey/tls, readOnly: true}
            {{- end }}
            {{- if $backup.tokenSecret }}
            - {name: backup-token, mountPath: /etc/grey/backup-token, readOnly: true}
            {{- end }}
            {{- if $backup.encryptionKeySecret }}
            - {name: backup-key, mountPath: /etc/grey/backup-key, readOnly: true}
            {{- end }}
            {{- if $backup.existingClaim }}
            - {name: backups, mountPath: /backups}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: chart
          downwardAPI:
            items:
              - {path: grey.yaml, fieldRef: {fieldPath: "metadata.annotations['grey/config']"}}
        {{- include "grey.tlsVolume" . | nindent 8 }}
        {{- range $volume, $secret := dict "backup-token" $backup.tokenSecret "backup-key" $backup.encryptionKeySecret }}
        {{- if $secret }}
        - name: {{ $volume }}
          secret:
            secretName: {{ $secret | quote }}
            defaultMode: 288  # 0440
        {{- end }}
        {{- end }}
        {{- with $backup.existingClaim }}
        - {name: backups, persistentVolumeClaim: {claimName: {{ . | quote }}}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
