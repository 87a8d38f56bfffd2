{{/* Checks that values.schema.json cannot express or cannot explain. */}}
{{- define "grey.checkValues" -}}
{{- if and (gt (int .Values.replicas) 1) (lt (int .Values.replicationFactor) 3) -}}
  {{- fail "replicationFactor must be at least 3, unless replicas is 1" -}}
{{- end -}}
{{- if lt (int .Values.replicas) (include "grey.replicationFactor" . | int) -}}
  {{- fail (printf "replicas is %d, but must be at least replicationFactor, which is %d" (int .Values.replicas) (int .Values.replicationFactor)) -}}
{{- end -}}
{{- $name := include "grey.name" . -}}
{{- range .Values.maintenance -}}
  {{- if not (regexMatch (printf "^%s-(0|[1-9][0-9]*)$" $name) .) -}}
    {{- fail (printf "maintenance lists %q, but takes pod names such as %s-0" . $name) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "grey.checkZones" -}}
{{- $source := include "grey.zoneSource" . -}}
{{- if and $source (include "grey.configSetsZone" .) -}}
  {{- fail "config.node.zone conflicts with zones; remove it, or set zones.enabled to false" -}}
{{- end -}}
{{- if and (eq $source "pod") (ne (include "grey.zoneLabel" .) "topology.kubernetes.io/zone") -}}
  {{- fail "a zones.label other than topology.kubernetes.io/zone needs zones.nodeLookup" -}}
{{- end -}}
{{- if and (eq ((.Values.zones).spread | default "") "required") (or .Values.topologySpreadConstraints (not $source)) -}}
  {{- fail "zones.spread: required would have no effect; it needs zones.enabled: true and no topologySpreadConstraints" -}}
{{- end -}}
{{- end -}}

{{/* Ports, labels, variables and volumes must not collide with the chart's own. */}}
{{- define "grey.checkAdditions" -}}
{{- range (.Values.etcd).keyspacePorts -}}
  {{- if not $.Values.etcd.enabled -}}
    {{- fail "etcd.keyspacePorts needs etcd.enabled" -}}
  {{- end -}}
  {{- if has (int .) (list 2379 6379 7946 8080 9080 10080) -}}
    {{- fail (printf "etcd.keyspacePorts lists %d, which the chart reserves; choose another port" (int .)) -}}
  {{- end -}}
{{- end -}}
{{- range $value, $labels := pick .Values "commonLabels" "podLabels" -}}
  {{- range $key, $_ := $labels -}}
    {{- if regexMatch "^app[.]kubernetes[.]io/(name|instance|component|managed-by)$" $key -}}
      {{- fail (printf "%s sets %s, which the chart reserves; choose another label" $value $key) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $variables := splitList " " "GREY_NODE_ID GREY_CONFIG GREY_TLS_CERT_FILE GREY_TLS_KEY_FILE GREY_TOKEN_FILE PEER_DOMAIN READY_DOMAIN SCHEME BOOTSTRAP_HOSTS BOOTSTRAP_WAIT DESIRED_REPLICAS DEPLOYED_REPLICAS MAINTENANCE ZONE_LABEL POD_ZONE" -}}
{{- range .Values.extraEnv -}}
  {{- if has .name $variables -}}
    {{- fail (printf "extraEnv sets %s, which the chart reserves; choose another name" .name) -}}
  {{- end -}}
{{- end -}}
{{- $volumes := list -}}
{{- range .Values.extraVolumes -}}
  {{- if has .name (splitList " " "data tmp chart scale tls access account backups backup-token backup-key") -}}
    {{- fail (printf "extraVolumes lists %s, which the chart reserves; choose another name" .name) -}}
  {{- end -}}
  {{- $volumes = append $volumes .name -}}
{{- end -}}
{{- range .Values.extraVolumeMounts -}}
  {{- if not (has .name $volumes) -}}
    {{- fail (printf "extraVolumeMounts lists %s; add that volume to extraVolumes" .name) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "grey.checkEncryption" -}}
{{- if (.Values.encryption).secretName -}}
  {{- $config := .Values.config | default dict -}}
  {{- if or (($config.security).encryption).key_provider ((($config.plugins).options).file).path -}}
    {{- fail "encryption.secretName conflicts with config.security.encryption.key_provider and config.plugins.options.file.path; remove those, or the secret's name" -}}
  {{- end -}}
  {{- if eq (($config.storage).engine | toString) "lmdb" -}}
    {{- fail "encryption.secretName needs the engine rocksdb, but config.storage.engine is lmdb" -}}
  {{- end -}}
  {{- if regexMatch "^[0-9a-f]{64}$" .Values.encryption.secretName -}}
    {{- fail "encryption.secretName looks like a key; store a new key in a secret, and set the value to that secret's name" -}}
  {{- end -}}
  {{- range .Values.extraVolumes -}}
    {{- if eq .name "master-key" -}}
      {{- fail "extraVolumes lists master-key, which encryption.secretName reserves; choose another name" -}}
    {{- end -}}
  {{- end -}}
  {{- range .Values.extraVolumeMounts -}}
    {{- if regexMatch "^/etc/grey/encryption(/|$)" (toString .mountPath) -}}
      {{- fail (printf "extraVolumeMounts uses %s, which encryption.secretName reserves; choose another path" .mountPath) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The keys of grey.yaml that the chart depends on, each with what to do instead. */}}
{{- define "grey.managedKeys" -}}
cluster: the first replicationFactor pods are the bootstrap peers
node.id: it is the pod's name
node.data_dir: use persistence to choose the volume
network.advertise_host: use clusterDomain to change the pods' DNS names
network.api_addr: the port is fixed; use service to expose it
network.raft_addr: the port is fixed
network.gossip_addr: the port is fixed
network.metrics_addr: the port is fixed
storage.shards: use shards
storage.replication_factor: use replicationFactor
plugins.options.http.hosts: use extraHosts
security.tls.enabled: use tls.secretName
security.tls.cert_file: use tls.secretName
security.tls.key_file: use tls.secretName
security.tls.ca_file: use tls.secretName
security.tls.client_auth: use tls.clientAuth
security.tls.peer_names: the certificate in tls.secretName must name the headless service
{{- end -}}

{{- define "grey.checkConfig" -}}
{{- $config := .Values.config | default dict -}}
{{- range $key, $advice := include "grey.managedKeys" . | fromYaml -}}
  {{- $value := $config -}}
  {{- $path := "config" -}}
  {{- $found := true -}}
  {{- range splitList "." $key -}}
    {{- if $found -}}
      {{- if not (kindIs "map" $value) -}}
        {{- fail (printf "%s must be a map, because the chart sets keys in it" $path) -}}
      {{- end -}}
      {{- $found = hasKey $value . -}}
      {{- $value = get $value . -}}
      {{- $path = printf "%s.%s" $path . -}}
    {{- end -}}
  {{- end -}}
  {{- if $found -}}
    {{- fail (printf "%s is managed by the chart: %s" $path $advice) -}}
  {{- end -}}
{{- end -}}
{{- range $kind, $plugin := dict "api" "http" "metrics" "prometheus" -}}
  {{- $plugins := dig "plugins" $kind (list $plugin) $config -}}
  {{- if not (and (kindIs "slice" $plugins) (has $plugin $plugins)) -}}
    {{- fail (printf "config.plugins.%s must be a list that includes %s, which the probes use" $kind $plugin) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Whether this is an upgrade, or an install on the volumes of an earlier release. */}}
{{- define "grey.hasData" -}}
{{- $name := include "grey.name" . -}}
{{- $found := .Release.IsUpgrade -}}
{{- range $ordinal := until (int ((lookup "v1" "ConfigMap" .Release.Namespace $name).data).replicas) -}}
  {{- $found = or $found (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $ordinal)) -}}
{{- end -}}
{{- if $found }}true{{ end -}}
{{- end -}}

{{/* Kubernetes would also refuse, but without advice, and only after the hooks have run. */}}
{{- define "grey.checkVolumeSize" -}}
{{- $name := include "grey.name" . -}}
{{- with ((lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec).volumeClaimTemplates -}}
  {{- $old := (first .).spec.resources.requests.storage -}}
  {{- $new := $.Values.persistence.size -}}
  {{- $growth := sub (include "grey.bytes" $new) (include "grey.bytes" $old) -}}
  {{- if lt $growth 0 -}}
    {{- fail (printf "persistence.size is %s, but volumes cannot shrink; set it to %s" $new $old) -}}
  {{- else if gt $growth 0 -}}
    {{- fail (include "grey.enlargeSteps" $) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "grey.enlargeSteps" -}}
{{- $kubectl := printf "kubectl --namespace %s" .Release.Namespace -}}
Kubernetes cannot change persistence.size in an existing StatefulSet. Run these commands, which stop no pod, and repeat the upgrade:
  {{ $kubectl }} get pvc -o name -l app.kubernetes.io/name=grey,app.kubernetes.io/instance={{ .Release.Name }} |
    xargs {{ $kubectl }} patch -p '{"spec":{"resources":{"requests":{"storage":"{{ .Values.persistence.size }}"}}}}' &&
  {{ $kubectl }} delete statefulset {{ include "grey.name" . }} --cascade=orphan
{{- end -}}

{{/* Compares the values with the deployed release. Without a server, lookup finds nothing. */}}
{{- define "grey.checkChange" -}}
{{- $name := include "grey.name" . -}}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace $name).data -}}
  {{- $hasData := include "grey.hasData" $ -}}
  {{- $factor := include "grey.replicationFactor" $ | int -}}
  {{- if and $hasData (ne (eq (int .replicas) 1) (eq $factor 1)) -}}
    {{- fail (printf "cannot scale to or from one replica; keep replicas: %s, or install another release and restore a backup into it" .replicas) -}}
  {{- end -}}
  {{- if and $hasData .replicationFactor (ne (int .replicationFactor) $factor) -}}
    {{- fail (printf "replicationFactor applies only at bootstrap and must stay %s; to change the cluster, run greyctl cluster set replication_factor=%d" .replicationFactor $factor) -}}
  {{- end -}}
  {{- if and $hasData $.Release.IsInstall (lt (int $.Values.replicas) (int .replicas)) -}}
    {{- fail (printf "the volume claims hold a cluster of %s nodes; install with replicas: %s and then scale down, or delete the claims to start an empty cluster" .replicas .replicas) -}}
  {{- end -}}
  {{- if and $hasData .keyProvider (not (include "grey.keyProvider" $)) -}}
    {{- fail "the volumes are encrypted, and the pods could not start without the master key; set encryption.secretName, or pass your values file with --values. If no pod has started with the key, use helm rollback" -}}
  {{- end -}}
  {{- $change := printf "%s to %s" .tls (include "grey.tlsMode" $) -}}
  {{- if and $.Release.IsUpgrade (eq $change "required to off") -}}
    {{- fail "this upgrade would disable TLS, because tls.secretName is not set; pass your values file with --values. To disable TLS, first upgrade with config.security.tls.plaintext: accept" -}}
  {{- end -}}
  {{- if and $.Release.IsUpgrade (eq $change "off to required") -}}
    {{- fail "restarted pods could not connect to those without TLS; to enable TLS, first upgrade with tls.secretName and config.security.tls.plaintext: accept" -}}
  {{- end -}}
{{- end -}}
{{- end -}}
