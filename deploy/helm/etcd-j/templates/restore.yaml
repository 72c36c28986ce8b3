{{- /*
Restores the backup to the first volume, and then sets the data of the others aside, so that they join the first member.
Helm runs the Jobs in turn and stops at one that fails. It does not run them in a rollback.
*/}}
{{- $restore := .Values.restore | default dict }}
{{- if or $restore.time $restore.revision $restore.timeline }}
{{- $name := include "etcd-j.name" . }}
{{- if .Values.replicas }}
  {{- fail "a restore needs replicas=0. To start the members after a restore, add `--set restore.time=,restore.revision=0,restore.timeline=0,restore.takeOver=false,restore.copy=false`" }}
{{- else if eq (empty $restore.time) (empty $restore.revision) }}
  {{- fail "a restore needs either restore.time or restore.revision" }}
{{- else if and $restore.timeline (eq (toString $restore.time) "newest") }}
  {{- fail "restore.timeline needs a time or a revision, not `newest`" }}
{{- else if .Values.tools }}
  {{- fail "a restore needs the volumes: add `--set-json 'tools=[]'`" }}
{{- else if not .Values.backup.url }}
  {{- fail "a restore needs backup.url" }}
{{- else if eq (empty $restore.takeOver) (empty $restore.copy) }}
  {{- fail "a restore needs either restore.takeOver, which replaces the cluster of this backup and stops it, or restore.copy, which leaves it alone" }}
{{- else if not (and .Release.IsUpgrade (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name))) }}
  {{- fail (printf "a restore needs `helm upgrade` and the volume claim data-%s-0: install the chart without a restore first" $name) }}
{{- end }}
{{- range $ordinal := until 5 }}
{{- $pod := printf "%s-%d" $name $ordinal }}
{{- if lookup "v1" "Pod" $.Release.Namespace $pod }}
  {{- fail (printf "the pod %s still exists: set replicas=0 in an upgrade of its own, and restore when all pods are gone" $pod) }}
{{- end }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s" $pod) }}
{{- $steps := list (dict "name" "set-aside" "words" (list "set-aside")) }}
{{- if eq $ordinal 0 }}
  {{- $peerUrl := include "etcd-j.peerUrl" $ | replace "$(POD_NAME)" $pod }}
  {{- $words := concat (list "backup" "restore") (include "etcd-j.backupFlags" $.Values.backup | splitList "\n") }}
  {{- if ne (toString $restore.time) "newest" }}
    {{- $words = append $words (ternary (printf "--revision=%d" (int64 $restore.revision)) (printf "--time=%s" $restore.time) (empty $restore.time)) }}
  {{- end }}
  {{- with $restore.timeline }}
    {{- $words = append $words (printf "--timeline=%d" (int64 .)) }}
  {{- end }}
  {{- $words = append $words (ternary "--copy" "--take-over" (empty $restore.takeOver)) }}
  {{- if $restore.users }}
    {{- $words = append $words "--restore-users" }}
  {{- end }}
  {{- /* With a new token, the cluster has a new ID, and no member with the old data can pass for one of it. */}}
  {{- $words = concat $words (list (printf "--name=%s" $pod) (printf "--initial-cluster=%s=%s" $pod $peerUrl)
        (printf "--initial-advertise-peer-urls=%s" $peerUrl)
        (printf "--initial-cluster-token=%s-%s-%s" $.Release.Namespace $name (randAlphaNum 8))) }}
  {{- $steps = append $steps (dict "name" "restore" "words" $words) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore-{{ $ordinal }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: post-upgrade
    helm.sh/hook-weight: {{ quote $ordinal }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  # The log stays for a day. Until the pod is gone, its volume claim cannot be deleted.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      # The labels of a member would put the pod behind the Services.
      labels: {{- merge (dict "app.kubernetes.io/name" "etcd-j-restore") $.Values.podLabels | toYaml | nindent 8 }}
      {{- with $.Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      {{- include "etcd-j.podSettings" $ | nindent 6 }}
      {{- range $index, $step := $steps }}
      {{ ternary "containers" "initContainers" (eq (add1 $index) (len $steps)) }}:
        - name: {{ $step.name }}
          {{- include "etcd-j.containerSettings" $ | nindent 10 }}
          command: {{ concat (list "etcdutl-j") $step.words (list "--data-dir=/var/lib/etcd-j/data") | toJson }}
          {{- with include "etcd-j.env" $ | trim }}
          env: {{- . | nindent 12 }}
          {{- end }}
          volumeMounts: {{- include "etcd-j.mounts" $ | nindent 12 }}
      {{- end }}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
        {{- include "etcd-j.volumes" $ | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
