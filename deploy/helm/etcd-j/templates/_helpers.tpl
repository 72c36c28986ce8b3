{{/* The name of the StatefulSet, which has at most 52 characters, and of the clients' Service. */}}
{{- define "etcd-j.name" -}}
{{- ternary .Release.Name (printf "%s-etcd-j" .Release.Name) (contains "etcd" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{/* The domain in which each pod has its name. */}}
{{- define "etcd-j.domain" -}}
{{ include "etcd-j.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "etcd-j.scheme" -}}
{{ ternary "https" "http" .Values.tls.enabled }}
{{- end }}

{{- define "etcd-j.peerUrl" -}}
{{ include "etcd-j.scheme" . }}://$(POD_NAME).{{ include "etcd-j.domain" . }}:{{ .Values.ports.peer }}
{{- end }}

{{- define "etcd-j.clientUrl" -}}
{{ include "etcd-j.scheme" . }}://$(POD_NAME).{{ include "etcd-j.domain" . }}:{{ .Values.ports.client }}
{{- end }}

{{- define "etcd-j.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "etcd-j.name" .)) }}
{{- end }}

{{- define "etcd-j.selector" -}}
app.kubernetes.io/name: etcd-j
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "etcd-j.labels" -}}
{{ include "etcd-j.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}
