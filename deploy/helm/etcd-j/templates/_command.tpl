{{/*
The member's command line, one argument a line. It does not depend on `replicas`, so scaling restarts no pod:
--initial-cluster lists all five possible members, and the members read the wanted number from the API server.
*/}}
{{- define "etcd-j.command" -}}
{{- $name := include "etcd-j.name" . }}
{{- $scheme := include "etcd-j.scheme" . }}
{{- $members := list }}
{{- range until 5 }}
  {{- $pod := printf "%s-%d" $name . }}
  {{- $members = append $members (printf "%s=%s" $pod (include "etcd-j.peerUrl" $ | replace "$(POD_NAME)" $pod)) }}
{{- end -}}
etcd-j
--name=$(POD_NAME)
--data-dir=/var/lib/etcd-j/data
--listen-client-urls={{ $scheme }}://{{ .Values.listenAddress }}:{{ .Values.ports.client }}
--listen-peer-urls={{ $scheme }}://{{ .Values.listenAddress }}:{{ .Values.ports.peer }}
--listen-metrics-urls=http://{{ .Values.listenAddress }}:{{ .Values.ports.metrics }}
--advertise-client-urls={{ include "etcd-j.clientUrl" . }}
--initial-advertise-peer-urls={{ include "etcd-j.peerUrl" . }}
--initial-cluster={{ join "," $members }}
--initial-cluster-token={{ .Release.Namespace }}-{{ $name }}
--auto-join
--auto-join-size-url=https://kubernetes.default.svc:$(KUBERNETES_SERVICE_PORT)/apis/apps/v1/namespaces/{{ .Release.Namespace }}/statefulsets/{{ $name }}/scale
--auto-join-size-credentials=/var/run/secrets/kubernetes.io/serviceaccount
{{- if .Values.tls.enabled }}
--cert-file=/etc/etcd-j/tls/tls.crt
--key-file=/etc/etcd-j/tls/tls.key
{{- if .Values.tls.clientCertAuth }}
--client-cert-auth
--trusted-ca-file=/etc/etcd-j/tls/ca.crt
{{- end }}
--peer-cert-file=/etc/etcd-j/tls/tls.crt
--peer-key-file=/etc/etcd-j/tls/tls.key
--peer-client-cert-auth
--peer-trusted-ca-file=/etc/etcd-j/tls/ca.crt
{{- /* The name tells a member from a client of the same CA. A pod's address would reach the DNS too late. */}}
--peer-cert-allowed-hostname={{ $name }}-0.{{ include "etcd-j.domain" . }}
--peer-skip-client-san-verification
{{- else }}
--auto-join-insecure
{{- end }}
{{- if .Values.auth.enabled }}
--auth-file=/etc/etcd-j/auth/auth.yaml
{{- end }}
{{- if .Values.leaseRead }}
--enable-lease-read
{{- end }}
{{- if .Values.quotas }}
--prefix-quota-file=/etc/etcd-j/quotas/quotas.yaml
{{- end }}
{{- if .Values.backup.url }}
{{ include "etcd-j.backupFlags" .Values.backup }}
--backup-retention={{ .Values.backup.retention }}
{{- end }}
{{- end }}

{{/* The flags with which a member and etcdutl-j find the backup, one a line. */}}
{{- define "etcd-j.backupFlags" -}}
--backup-url={{ .url }}
{{- with .s3.endpoint }}
--backup-s3-endpoint={{ . }}
{{- end }}
{{- with .s3.region }}
--backup-s3-region={{ . }}
{{- end }}
{{- if .encryptionKeySecret }}
--backup-encryption-key-file=/etc/etcd-j/backup/key
{{- end }}
{{- end }}
