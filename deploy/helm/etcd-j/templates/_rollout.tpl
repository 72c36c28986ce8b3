{{/*
With podManagementPolicy Parallel, a rolling update replaces the last pod, waits until that one is ready, and goes on to
the one before it. Before Kubernetes 1.37 it does not look at the others. These templates look at them when Helm renders an upgrade.
*/}}

{{- define "etcd-j.podChecksum" -}}
{{ include "etcd-j.memberPod" . | fromYaml | toJson | sha256sum }}
{{- end }}

{{/*
The installed StatefulSet as YAML. `down` and `ready` list the pods that are to stay. `isChanged` says that this upgrade
changes the pods, and `isPending` that an earlier one has not reached them all. `hasDefaults` says that the API server has
added a field to `rollingUpdate`. Server-side apply cannot remove such a field, and OnDelete forbids it.
*/}}
{{- define "etcd-j.installed" -}}
{{- $name := include "etcd-j.name" . }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $replicas := dig "spec" "replicas" 0 $set | int }}
{{- $ready := list }}
{{- $down := list }}
{{- range until (min $replicas .Values.replicas | int) }}
  {{- $podName := printf "%s-%d" $name . }}
  {{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
  {{- $isReady := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) }}
  {{- end }}
  {{- if and $isReady (not $pod.metadata.deletionTimestamp) }}
    {{- $ready = append $ready $podName }}
  {{- else }}
    {{- $down = append $down $podName }}
  {{- end }}
{{- end }}
{{- $owned := dig "metadata" "managedFields" list $set | toJson }}
{{- $hasDefaults := false }}
{{- range $field, $_ := dig "spec" "updateStrategy" "rollingUpdate" dict $set }}
  {{- $hasDefaults = or $hasDefaults (not (contains (printf "\"f:%s\"" $field) $owned)) }}
{{- end }}
exists: {{ not (empty $set) }}
hasDefaults: {{ and $hasDefaults (contains `"operation":"Apply"` $owned) }}
replicas: {{ $replicas }}
ready: {{ toJson $ready }}
down: {{ toJson $down }}
isChanged: {{ ne (dig "metadata" "annotations" "etcd-j/pod-checksum" "" $set) (include "etcd-j.podChecksum" .) }}
isPending: {{ lt (dig "status" "updatedReplicas" 0 $set | int) (dig "status" "replicas" 0 $set | int) }}
{{- end }}

{{/* Not empty if the last pod cannot become ready until the others are replaced too. */}}
{{- define "etcd-j.wouldDeadlock" -}}
{{- with include "etcd-j.installed" . | fromYaml }}
  {{- if and .isChanged (not .ready) (gt (len .down) 1) }}true{{ end }}
{{- end }}
{{- end }}

{{/* Why no pod may be restarted now; empty if they may. The last pod may be down, because it is replaced first. */}}
{{- define "etcd-j.holdReason" -}}
{{- $wanted := int .Values.replicas }}
{{- with include "etcd-j.installed" . | fromYaml }}
  {{- if and $wanted (or .isChanged .isPending) }}
    {{- $last := printf "%s-%d" (include "etcd-j.name" $) (sub (min .replicas $wanted) 1) }}
    {{- if without .down $last }}
      {{- printf "these pods are not ready: %s" (join " " .down) }}
    {{- else if gt (int .replicas) $wanted }}
      {{- print "surplus members are leaving" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
A hold uses OnDelete, under which a deleted pod gets the new values. Where that is forbidden, a partition above all pods
holds them, and the upgrade takes the defaults over, so that the next one can use OnDelete.
An older API server drops maxUnavailable. Argo CD would report that as a drift, so it does not get the field.
*/}}
{{- define "etcd-j.updateStrategy" -}}
{{- $installed := include "etcd-j.installed" . | fromYaml }}
{{- $hold := include "etcd-j.holdReason" . }}
{{- if and $hold (not $installed.hasDefaults) -}}
type: OnDelete
rollingUpdate: null
{{- else -}}
type: RollingUpdate
rollingUpdate:
  partition: {{ ternary 0 5 (empty $hold) }}
  {{- if or $installed.exists (semverCompare ">=1.37.0-0" .Capabilities.KubeVersion.Version) }}
  maxUnavailable: 1
  {{- end }}
{{- end }}
{{- end }}
