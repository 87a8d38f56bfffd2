{{- define "grey.zoneLabel" -}}
{{ (.Values.zones).label | default "topology.kubernetes.io/zone" }}
{{- end -}}

{{/* The object whose label gives a pod its zone: pod, node, or empty without zones. Enabling zones
moves replicas, so auto keeps a deployed release as it is. */}}
{{- define "grey.zoneSource" -}}
{{- $zones := .Values.zones | default dict -}}
{{- $enabled := dig "enabled" "auto" $zones -}}
{{- if eq (toString $enabled) "auto" -}}
  {{- $deployed := (lookup "v1" "ConfigMap" .Release.Namespace (include "grey.name" .)).data | default dict -}}
  {{- $runsWithout := and $deployed (not $deployed.zoneSource) (include "grey.hasData" .) -}}
  {{- $enabled = or $zones.nodeLookup (not (or $runsWithout (include "grey.configSetsZone" .))) -}}
{{- end -}}
{{- if $enabled }}{{ empty $zones.nodeLookup | ternary "pod" "node" }}{{ end -}}
{{- end -}}

{{- define "grey.configSetsZone" -}}
{{- if hasKey (include "grey.config" . | fromYaml).node "zone" }}true{{ end -}}
{{- end -}}

{{- define "grey.nodePlacement" -}}
{{- $selector := dict "matchLabels" (include "grey.nodeLabels" . | fromYaml) -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector -}}
{{- if eq .Values.antiAffinity "preferred" -}}
  {{- $term = dict "weight" 100 "podAffinityTerm" $term -}}
{{- end -}}
{{- $affinity := .Values.affinity | default dict | deepCopy -}}
{{- $rules := $affinity.podAntiAffinity | default dict -}}
{{- $kind := printf "%sDuringSchedulingIgnoredDuringExecution" .Values.antiAffinity -}}
{{- $_ := append (get $rules $kind | default list) $term | set $rules $kind -}}
affinity: {{ set $affinity "podAntiAffinity" $rules | toJson }}
{{- /* Not merged: on nodes without the zone label, the scheduler would ignore all preferences. */}}
{{- if .Values.topologySpreadConstraints }}
topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
{{- else if include "grey.zoneSource" . }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: {{ include "grey.zoneLabel" . | quote }}
    whenUnsatisfiable: {{ eq ((.Values.zones).spread | default "") "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
    labelSelector: {{ toJson $selector }}
{{- end }}
{{- end -}}
