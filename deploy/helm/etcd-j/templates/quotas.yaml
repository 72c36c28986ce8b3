{{- if .Values.quotas }}
{{- /* A running member would ignore such a file, and a restarted one would not start. */}}
{{- $seen := dict }}
{{- range $entry := .Values.quotas }}
  {{- range keys (omit $entry "prefix" "mode") }}
    {{- $limit := printf "%s of prefix %q with the mode %s" . $entry.prefix $entry.mode }}
    {{- if hasKey $seen $limit }}
      {{- fail (printf "quotas has %s twice" $limit) }}
    {{- end }}
    {{- $_ := set $seen $limit true }}
  {{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "etcd-j.name" . }}-quotas
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
data:
  quotas.yaml: | {{- dict "quotas" .Values.quotas | toYaml | nindent 4 }}
{{- end }}
