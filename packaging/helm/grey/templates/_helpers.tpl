{{/* helm upgrade --reuse-values omits the defaults of values that the previous chart lacked, so
templates must accept that such a value is missing. */}}

{{/* Kubernetes appends 11 characters to a StatefulSet's name in a label of at most 63. */}}
{{- define "grey.name" -}}
{{- $name := contains "grey" .Release.Name | ternary .Release.Name (printf "%s-grey" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" $name) -}}
{{- fail (printf "%s cannot name a service and a StatefulSet: use a release name of at most 47 letters, digits and dashes that starts with a letter" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "grey.peerDomain" -}}
{{ include "grey.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "grey.replicationFactor" -}}
{{ eq (int .Values.replicas) 1 | ternary 1 (int .Values.replicationFactor) }}
{{- end -}}

{{/* The bootstrap peers. They do not depend on replicas, so scaling restarts no pod, and a
scale-down never removes the members from which an empty node accepts an invitation. */}}
{{- define "grey.bootstrapHosts" -}}
{{- range $ordinal := until (include "grey.replicationFactor" . | int) -}}
{{ if $ordinal }} {{ end }}{{ include "grey.name" $ }}-{{ $ordinal }}.{{ include "grey.peerDomain" $ }}
{{- end -}}
{{- end -}}

{{- define "grey.labels" -}}
app.kubernetes.io/name: grey
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "grey.nodeLabels" -}}
{{ include "grey.labels" . }}
app.kubernetes.io/component: node
{{- end -}}

{{/* Not for selectors, which are immutable. */}}
{{- define "grey.commonLabels" -}}
{{ include "grey.labels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "grey.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "grey.commonLabels" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "grey.tlsMode" -}}
{{- $plaintext := include "grey.config" . | fromYaml | dig "security" "tls" "plaintext" "" -}}
{{- if not .Values.tls.secretName }}off{{ else if eq $plaintext "accept" }}optional{{ else }}required{{ end -}}
{{- end -}}

{{- define "grey.metricsScheme" -}}
{{- $tlsOnly := eq (include "grey.config" . | fromYaml | dig "security" "tls" "metrics" "") "require" -}}
{{ and $tlsOnly (not (empty .Values.tls.secretName)) | ternary "HTTPS" "HTTP" }}
{{- end -}}

{{/* Converts a Kubernetes quantity. */}}
{{- define "grey.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 -}}
{{ mulf (trimSuffix $unit .) (get $units $unit) | int64 }}
{{- end -}}

{{/* Half of the memory request, which greyd cannot see. Without a request, 1GiB. */}}
{{- define "grey.memory" -}}
{{- $request := .Values.resources | default dict | dig "requests" dict | default dict | dig "memory" "" | default "2Gi" | toString -}}
{{ divf (include "grey.bytes" $request) 2 1048576 | int64 | max 64 }}MiB
{{- end -}}

{{/* grey.yaml. greyd expands the variables, which statefulset.yaml sets. */}}
{{- define "grey.config" -}}
{{- include "grey.checkConfig" . -}}
{{- $config := mergeOverwrite (include "grey.baseConfig" . | fromYaml) (.Values.config | default dict) -}}
{{- if (.Values.encryption).secretName -}}
  {{- $config = mergeOverwrite $config (include "grey.encryptionConfig" . | fromYaml) -}}
{{- end -}}
{{- range include "grey.protocols" . | fromYamlArray -}}
  {{- $_ := append $config.plugins.api .plugin | uniq | set $config.plugins "api" -}}
{{- end -}}
{{- toYaml $config -}}
{{- end -}}

{{- define "grey.encryptionConfig" -}}
security: {encryption: {key_provider: file}}
plugins: {options: {file: {path: /etc/grey/encryption/master.key}}}
{{- end -}}

{{/* From encryption.secretName or from config. Empty without encryption at rest. */}}
{{- define "grey.keyProvider" -}}
{{- (((include "grey.config" . | fromYaml).security).encryption).key_provider | default "" -}}
{{- end -}}

{{/* The enabled client protocols besides HTTP. */}}
{{- define "grey.protocols" -}}
{{- if .Values.redis.enabled }}
- {name: redis, plugin: resp, port: 6379}
{{- end }}
{{- if (.Values.etcd).enabled }}
- {name: etcd, plugin: etcd, port: 2379}
{{- end }}
{{- end -}}

{{- define "grey.clientPorts" -}}
- {name: api, port: 8080, targetPort: api}
{{- range include "grey.protocols" . | fromYamlArray }}
- {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}}
{{- end }}
{{- range (.Values.etcd).keyspacePorts }}
- {name: etcd-{{ . }}, port: {{ . }}, targetPort: {{ . }}}
{{- end }}
{{- end -}}

{{- define "grey.baseConfig" -}}
{{- $name := include "grey.name" . -}}
node:
  id: ${GREY_NODE_ID}
  data_dir: /var/lib/grey/data
network:
  api_addr: 0.0.0.0:8080
  advertise_host: ${GREY_NODE_ID}.{{ include "grey.peerDomain" . }}
cluster:
  bootstrap_peers:
    {{- range include "grey.bootstrapHosts" . | splitList " " }}
    - {{ . }}:9080
    {{- end }}
storage:
  shards: {{ int .Values.shards }}
  replication_factor: {{ include "grey.replicationFactor" . }}
{{- if not (.Values.resources | default dict | dig "limits" dict | default dict | dig "memory" "") }}
runtime:
  memory: {{ include "grey.memory" . }}
{{- end }}
plugins:
  api: [http]
  options:
    kv:
      bootstrap_wait: ${BOOTSTRAP_WAIT}
    http:
      hosts:
        {{- range list $name (printf "%s-peers" $name) (printf "${GREY_NODE_ID}.%s-peers" $name) }}
        - {{ . | quote }}
        - {{ . }}.{{ $.Release.Namespace }}
        - {{ . }}.{{ $.Release.Namespace }}.svc
        - {{ . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
        {{- end }}
        {{- range .Values.extraHosts }}
        - {{ . | quote }}
        {{- end }}
{{- if .Values.tls.secretName }}
security:
  tls:
    enabled: true
    cert_file: /etc/grey/tls/tls.crt
    key_file: /etc/grey/tls/tls.key
    ca_file: /etc/grey/tls/ca.crt
    client_auth: {{ .Values.tls.clientAuth }}
    # All pods share one certificate, which need not name those that are added later.
    peer_names: [{{ include "grey.peerDomain" . }}]
  mtls:
    enabled: true
{{- end }}
{{- end -}}

{{/* The remaining templates are shared by the nodes, the drain job and the backup agents. */}}
{{- define "grey.podSettings" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- $fixed := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ mergeOverwrite $fixed (.Values.podSecurityContext | default dict) | toJson }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "grey.createsAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{- if or $account.create (and (eq (include "grey.zoneSource" .) "node") (not $account.name)) }}true{{ end -}}
{{- end -}}

{{/* Empty for the namespace's default account. */}}
{{- define "grey.accountName" -}}
{{- with (.Values.serviceAccount).name }}{{ . }}{{ else }}{{ if include "grey.createsAccount" . }}{{ include "grey.name" . }}{{ end }}{{ end -}}
{{- end -}}

{{- define "grey.containerSettings" -}}
image: {{ required "set image to an image built from packaging/container/Containerfile" .Values.image | toJson }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/* After helm upgrade --reuse-values from an older chart, access is missing. */}}
{{- define "grey.tokenSecret" -}}
{{- (.Values.access).tokenSecret | default "" -}}
{{- end -}}

{{- define "grey.env" -}}
- name: GREY_CONFIG
  value: /etc/grey/chart/grey.yaml
- name: PEER_DOMAIN
  value: {{ include "grey.peerDomain" . }}
- name: BOOTSTRAP_HOSTS
  value: {{ include "grey.bootstrapHosts" . }}
- name: SCHEME
  value: {{ .Values.tls.secretName | empty | ternary "http" "https" }}
- name: DESIRED_REPLICAS
  valueFrom:
    configMapKeyRef: {name: {{ include "grey.name" . }}-scale, key: replicas}
{{- if include "grey.tokenSecret" . }}
- name: GREY_TOKEN_FILE
  value: /etc/grey/access/token
{{- end }}
{{- end -}}

{{- define "grey.mounts" -}}
- {name: chart, mountPath: /etc/grey/chart, readOnly: true}
{{- if .Values.tls.secretName }}
- {name: tls, mountPath: /etc/grey/tls, readOnly: true}
{{- end }}
{{- if include "grey.tokenSecret" . }}
- {name: access, mountPath: /etc/grey/access, readOnly: true}
{{- end }}
{{- end -}}

{{- define "grey.tlsVolume" -}}
{{- with .Values.tls.secretName -}}
- name: tls
  secret:
    secretName: {{ . | quote }}
    defaultMode: 288  # 0440
{{- end -}}
{{- end -}}

{{/* Unlike a variable, the file follows the secret, so rotating the token restarts no pod. */}}
{{- define "grey.accessVolume" -}}
{{- with include "grey.tokenSecret" . -}}
- name: access
  secret:
    secretName: {{ . | quote }}
    items: [{key: token, path: token}]
    defaultMode: 288  # 0440
{{- end -}}
{{- end -}}
