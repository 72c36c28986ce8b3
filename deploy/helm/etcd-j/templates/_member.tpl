{{/* The template of a member's pod. A change of it restarts the members. */}}
{{- define "etcd-j.memberPod" -}}
metadata:
  labels: {{- merge (include "etcd-j.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "etcd-j.name" . }}
  # A Service whose name starts with "etcd" would add variables that look like flags.
  enableServiceLinks: false
  # A surplus member keeps voting until it is removed, for at most 45 s.
  terminationGracePeriodSeconds: 60
  {{- include "etcd-j.podSettings" . | nindent 2 }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      {{- if eq .Values.spread.zones "required" }}
      whenUnsatisfiable: DoNotSchedule
      # The skew counts only the zones that exist. With fewer than three, one of them would hold the quorum.
      minDomains: 3
      {{- else }}
      whenUnsatisfiable: ScheduleAnyway
      {{- end }}
      labelSelector:
        matchLabels: {{- include "etcd-j.selector" . | nindent 10 }}
  affinity:
    podAntiAffinity:
      {{- if eq .Values.spread.nodes "required" }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "etcd-j.selector" . | nindent 14 }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "etcd-j.selector" . | nindent 16 }}
      {{- end }}
  containers:
    - name: etcd-j
      {{- include "etcd-j.containerSettings" . | nindent 6 }}
      {{- if semverCompare ">=1.33.0-0" .Capabilities.KubeVersion.Version }}
      # The JVM's heap is sized when it starts.
      resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
      {{- end }}
      command:
        {{- range concat (include "etcd-j.command" . | splitList "\n") .Values.extraArgs }}
        - {{ quote . }}
        {{- end }}
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        # These let `kubectl exec POD -- etcdctl` work without flags.
        - {name: ETCDCTL_ENDPOINTS, value: {{ include "etcd-j.clientUrl" . | quote }}}
        {{- if .Values.tls.enabled }}
        - {name: ETCDCTL_CACERT, value: /etc/etcd-j/tls/ca.crt}
        - {name: ETCDCTL_CERT, value: /etc/etcd-j/tls/tls.crt}
        - {name: ETCDCTL_KEY, value: /etc/etcd-j/tls/tls.key}
        {{- end }}
        {{- with include "etcd-j.env" . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
      ports:
        - {name: client, containerPort: {{ .Values.ports.client }}}
        - {name: peer, containerPort: {{ .Values.ports.peer }}}
        - {name: metrics, containerPort: {{ .Values.ports.metrics }}}
      # /livez needs no quorum, so a lost quorum restarts no pod.
      startupProbe:
        httpGet: {path: /livez, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 15
        failureThreshold: 900
      livenessProbe:
        httpGet: {path: /livez, port: metrics}
        periodSeconds: 10
        timeoutSeconds: 15
        failureThreshold: 8
      readinessProbe:
        httpGet: {path: /readyz, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 15
        failureThreshold: 3
      volumeMounts:
        {{- include "etcd-j.mounts" . | nindent 8 }}
        {{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /etc/etcd-j/tls, readOnly: true}
        {{- end }}
        {{- if .Values.auth.enabled }}
        - {name: auth, mountPath: /etc/etcd-j/auth, readOnly: true}
        - {name: passwords, mountPath: /etc/etcd-j/passwords, readOnly: true}
        {{- end }}
        {{- if .Values.quotas }}
        - {name: quotas, mountPath: /etc/etcd-j/quotas, readOnly: true}
        {{- end }}
  volumes:
    {{- include "etcd-j.volumes" . | nindent 4 }}
    {{- if .Values.tls.enabled }}
    - {name: tls, secret: {secretName: {{ include "etcd-j.tlsSecret" . | quote }}}}
    {{- end }}
    {{- if .Values.auth.enabled }}
    - {name: auth, configMap: {name: {{ include "etcd-j.name" . }}-auth}}
    - {name: passwords, secret: {secretName: {{ quote .Values.auth.existingSecret }}}}
    {{- end }}
    {{- if .Values.quotas }}
    - {name: quotas, configMap: {name: {{ include "etcd-j.name" . }}-quotas}}
    {{- end }}
{{- end }}
