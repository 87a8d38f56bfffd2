{{- $name := include "grey.name" . }}
{{- $zoneSource := include "grey.zoneSource" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "grey.metadata" . | nindent 2 }}
  annotations:
    grey/replicas: {{ int .Values.replicas | quote }}  # see scale-guard.yaml
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-peers
  # No pod is ready until all bootstrap peers run, or after a full restart until a quorum does.
  podManagementPolicy: Parallel
  # Some Kubernetes versions ignore this under Parallel, so the readiness probe paces updates.
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels:
      {{- include "grey.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels := mergeOverwrite (include "grey.nodeLabels" . | fromYaml) (.Values.commonLabels | default dict) (.Values.podLabels | default dict) }}
        {{- toYaml $labels | nindent 8 }}
      # A shared ConfigMap would also change the files of the pods that an update has not reached.
      {{- $files := dict "grey/config" (include "grey.config" .) "grey/script" (.Files.Get "files/node.sh") }}
      annotations: {{ merge $files (.Values.podAnnotations | default dict) | toJson }}
    spec:
      {{- include "grey.podSettings" . | nindent 6 }}
      {{- with include "grey.accountName" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      # A graceful shutdown transfers leadership and drains clients for up to a minute.
      terminationGracePeriodSeconds: 90
      {{- include "grey.nodePlacement" . | nindent 6 }}
      {{- if eq $zoneSource "node" }}
      # Only this container gets a token for the API server.
      initContainers:
        - name: zone
          {{- include "grey.containerSettings" . | nindent 10 }}
          command: [bash, /etc/grey/chart/node.sh, look-up-zone]
          env:
            - {name: GREY_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ZONE_LABEL, value: {{ include "grey.zoneLabel" . | quote }}}
          # The node's own resources, so that the pod keeps its QoS class.
          resources: {{ .Values.resources | default dict | toJson }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: chart, mountPath: /etc/grey/chart, readOnly: true}
            - {name: account, mountPath: /etc/grey/account, readOnly: true}
      {{- end }}
      containers:
        - name: grey
          {{- include "grey.containerSettings" . | nindent 10 }}
          command: [bash, /etc/grey/chart/node.sh, start]
          env:
            - name: GREY_NODE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- include "grey.env" . | nindent 12 }}
            # These are references, so that a change restarts no pod.
            - name: BOOTSTRAP_WAIT
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: bootstrapWait}
            - name: MAINTENANCE
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: maintenance}
            {{- if .Values.tls.secretName }}
            - {name: GREY_TLS_CERT_FILE, value: /etc/grey/tls/tls.crt}
            - {name: GREY_TLS_KEY_FILE, value: /etc/grey/tls/tls.key}
            {{- end }}
            {{- if $zoneSource }}
            - {name: ZONE_LABEL, value: {{ include "grey.zoneLabel" . | quote }}}
            {{- end }}
            {{- if eq $zoneSource "pod" }}
            - name: POD_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['{{ include "grey.zoneLabel" . }}']"}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: api, containerPort: 8080}
            - {name: raft, containerPort: 9080}
            - {name: gossip, containerPort: 7946}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: metrics, containerPort: 10080}
            {{- $options := (include "grey.config" . | fromYaml).plugins.options }}
            {{- range include "grey.protocols" . | fromYamlArray }}
            {{- $address := get $options .plugin | default dict | dig "address" "" | toString }}
            - {name: {{ .name }}, containerPort: {{ regexFind "[0-9]+$" $address | default .port }}}
            {{- end }}
          # The metrics port needs no client certificate, so an expired one restarts no pod.
          {{- $scheme := include "grey.metricsScheme" . }}
          startupProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 10
            # One week, because a pod in maintenance never passes, and a restart would abort a repair.
            failureThreshold: 302400
          livenessProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            exec: {command: [bash, /etc/grey/chart/node.sh, ready]}
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 2
          lifecycle:
            # Keep serving until the client service has stopped sending new connections.
            preStop:
              exec: {command: [sleep, "5"]}
          resources: {{ .Values.resources | default dict | toJson }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/grey}
            - {name: tmp, mountPath: /tmp}
            - {name: scale, mountPath: /etc/grey/scale, readOnly: true}
            {{- include "grey.mounts" . | nindent 12 }}
            {{- if (.Values.encryption).secretName }}
            # Without subPath, the file follows the secret, so a rotation restarts no pod.
            - {name: master-key, mountPath: /etc/grey/encryption, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: chart
          downwardAPI:
            items:
              - {path: grey.yaml, fieldRef: {fieldPath: "metadata.annotations['grey/config']"}}
              - {path: node.sh, fieldRef: {fieldPath: "metadata.annotations['grey/script']"}}
        - {name: scale, configMap: {name: {{ $name }}-scale}}
        {{- include "grey.tlsVolume" . | nindent 8 }}
        {{- with include "grey.accessVolume" . }}{{ nindent 8 . }}{{ end }}
        {{- with (.Values.encryption).secretName }}
        - name: master-key
          secret:
            secretName: {{ quote . }}
            items: [{key: master.key, path: master.key}]
            defaultMode: 288  # 0440
        {{- end }}
        {{- if eq $zoneSource "node" }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
