{{- if .Values.networkPolicy }}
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
    - ports: [{port: {{ .Values.ports.client }}}, {port: {{ .Values.ports.metrics }}}]
    - ports: [{port: {{ .Values.ports.peer }}}]
      from:
        - podSelector:
            matchLabels: {{- include "etcd-j.selector" . | nindent 14 }}
{{- end }}
