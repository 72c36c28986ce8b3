{{/* What the pods of the members and of a restore have in common. */}}

{{- define "etcd-j.podSettings" -}}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "etcd-j.containerSettings" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- if and .Values.backup.url .Values.backup.s3.credentialsSecret }}
envFrom:
  - secretRef: {name: {{ quote .Values.backup.s3.credentialsSecret }}}
{{- end }}
{{- end }}

{{- define "etcd-j.env" -}}
{{- if and .Values.backup.url .Values.backup.s3.caSecret }}
- {name: AWS_CA_BUNDLE, value: /etc/etcd-j/s3-ca/ca.crt}
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "etcd-j.mounts" -}}
- {name: data, mountPath: /var/lib/etcd-j}
- {name: tmp, mountPath: /tmp}
{{- if and .Values.backup.url .Values.backup.encryptionKeySecret }}
- {name: backup-key, mountPath: /etc/etcd-j/backup, readOnly: true}
{{- end }}
{{- if and .Values.backup.url .Values.backup.s3.caSecret }}
- {name: s3-ca, mountPath: /etc/etcd-j/s3-ca, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The volumes of those mounts, without `data`. */}}
{{- define "etcd-j.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- if and .Values.backup.url .Values.backup.encryptionKeySecret }}
- {name: backup-key, secret: {secretName: {{ quote .Values.backup.encryptionKeySecret }}}}
{{- end }}
{{- if and .Values.backup.url .Values.backup.s3.caSecret }}
- {name: s3-ca, secret: {secretName: {{ quote .Values.backup.s3.caSecret }}}}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
