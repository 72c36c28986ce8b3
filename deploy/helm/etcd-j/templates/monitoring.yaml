{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "etcd-j.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "etcd-j.selector" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: metrics
      interval: {{ .Values.monitoring.interval }}
      # The alerts count members by summing over `instance`, so no other label may differ between pods.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        - {action: labeldrop, regex: pod}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- $own := printf "job=%q,namespace=%q" (printf "%s-members" (include "etcd-j.name" .)) .Release.Namespace }}
{{- /* The file is a copy of the manual's, because Flux leaves symbolic links out. */}}
{{- $rules := .Files.Get "files/alerts.yaml" | replace "job=~\".*etcd.*\"" $own | fromYaml }}
{{- if not $rules.groups }}
  {{- fail "monitoring.alerts needs the chart's files/alerts.yaml, which is missing or has no rules" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "etcd-j.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
