{{- /* The pods of the release's namespace, and of the namespaces in the given list. */}}
{{- define "etcd-j.namespaces" -}}
- podSelector: {}
{{- range . }}
- namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
{{- end }}
{{- end }}

{{- if .Values.networkPolicy }}
{{- $allowed := .Values.allowedNamespaces | default dict }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "etcd-j.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "etcd-j.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: {{ .Values.ports.client }}}]
      {{- if not (or .Values.auth.enabled (and .Values.tls.enabled .Values.tls.clientCertAuth)) }}
      from: {{- include "etcd-j.namespaces" $allowed.clients | nindent 8 }}
      {{- end }}
    - ports: [{port: {{ .Values.ports.metrics }}}]
      from: {{- include "etcd-j.namespaces" $allowed.metrics | nindent 8 }}
    - ports: [{port: {{ .Values.ports.peer }}}]
      from:
        - podSelector:
            matchLabels: {{- include "etcd-j.selector" . | nindent 14 }}
{{- end }}
