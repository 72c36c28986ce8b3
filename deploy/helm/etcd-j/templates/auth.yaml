{{- if .Values.auth.enabled }}
{{- $users := dict }}
{{- range $name, $user := merge (deepCopy .Values.auth.users) (dict "root" dict) }}
  {{- $entry := dict "roles" ($user.roles | default list) }}
  {{- if dig "password" true $user }}
    {{- $_ := set $entry "password-file" (printf "../passwords/%s" $name) }}
  {{- end }}
  {{- $_ := set $users $name $entry }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "etcd-j.name" . }}-auth
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
data:
  auth.yaml: | {{- dict "users" $users "roles" .Values.auth.roles | toYaml | nindent 4 }}
{{- end }}
