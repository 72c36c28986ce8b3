{{- /* Refuses the values that the schema cannot judge. It renders nothing. */}}
{{- with .Values.tls }}
  {{- if and .enabled (eq (empty .existingSecret) (empty .certManager.issuerRef.name)) }}
    {{- fail "tls.enabled needs either tls.existingSecret or tls.certManager.issuerRef.name" }}
  {{- end }}
  {{- if and (not .enabled) (or .existingSecret .certManager.issuerRef) }}
    {{- fail "a certificate is given, but tls.enabled is false" }}
  {{- end }}
{{- end }}

{{- with .Values.auth }}
  {{- if and .enabled (not .existingSecret) }}
    {{- fail "auth.enabled needs auth.existingSecret" }}
  {{- end }}
  {{- if and (not .enabled) (or .existingSecret .users .roles) }}
    {{- fail "users or passwords are given, but auth.enabled is false" }}
  {{- end }}
  {{- range $name, $user := .users }}
    {{- range $user.roles }}
      {{- if not (or (eq . "root") (hasKey $.Values.auth.roles .)) }}
        {{- fail (printf "user %s has the role %s, which is not in auth.roles" $name .) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if and .Values.monitoring.alerts (not .Values.monitoring.serviceMonitor) }}
  {{- fail "monitoring.alerts needs monitoring.serviceMonitor" }}
{{- end }}

{{- /* A restarted member with another peer URL could not be reached by the others. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcd-j.name" .) }}
  {{- $installed := dig "metadata" "annotations" "etcd-j/peer-url" "" . }}
  {{- if and $installed (ne $installed (include "etcd-j.peerUrl" $)) }}
    {{- fail (printf "tls.enabled, ports.peer and clusterDomain cannot change: the members' peer URL is %s" $installed) }}
  {{- end }}
{{- end }}

{{- if include "etcd-j.wouldDeadlock" . }}
  {{- fail (printf "no pod is ready, so Kubernetes would replace the last pod and then wait for it forever. Nothing was changed. Repeat this upgrade with `--set replicas=0`, which stops all pods and keeps their data, and then run `helm upgrade` with `--reuse-values --set replicas=%d`" (int .Values.replicas)) }}
{{- end }}
