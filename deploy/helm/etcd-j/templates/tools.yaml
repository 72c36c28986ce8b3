{{- /*
An idle pod for each ordinal in `tools`, with that member's volume. The tools run there while the member is stopped or keeps
exiting, and take none of a running member's memory.
*/}}
{{- $name := include "etcd-j.name" . }}
{{- range $ordinal := .Values.tools }}
{{- $pod := printf "%s-%d" $name (int $ordinal) }}
{{- $peerUrl := include "etcd-j.peerUrl" $ | replace "$(POD_NAME)" $pod }}
{{- /* The labels of a member would put the pod behind the Services. */}}
{{- $selector := dict "app.kubernetes.io/name" "etcd-j-tools" "etcd-j/member" $pod }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-tools-{{ $ordinal }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" $ | nindent 4 }}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (dict) $selector $.Values.podLabels | toYaml | nindent 8 }}
      {{- with $.Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      # As process 1, `sleep` ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      {{- include "etcd-j.podSettings" $ | nindent 6 }}
      {{- if lt (int $ordinal) (int $.Values.replicas) }}
      # Only pods on one node can share the volume.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
      {{- end }}
      containers:
        - name: tools
          {{- /* The member's node may have no room for the member's requests a second time. */}}
          {{- $container := include "etcd-j.containerSettings" $ | fromYaml }}
          {{- $resources := dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dig "resources" "limits" dict $container) }}
          {{- set $container "resources" $resources | toYaml | nindent 10 }}
          command: [sleep, infinity]
          workingDir: /var/lib/etcd-j
          env:
            - name: MEMBER
              value: "--data-dir=data --name={{ $pod }} --initial-cluster={{ $pod }}={{ $peerUrl }} --initial-advertise-peer-urls={{ $peerUrl }}"
            {{- if $.Values.backup.url }}
            - name: BACKUP
              value: {{ include "etcd-j.backupFlags" $.Values.backup | replace "url=/" "url=file:///" | replace " " "%20" | replace "\n" " " | quote }}
            {{- end }}
            - name: ETCDCTL_ENDPOINTS
              value: "{{ include "etcd-j.scheme" $ }}://{{ $name }}.{{ $.Release.Namespace }}.svc:{{ $.Values.ports.client }}"
            {{- if $.Values.tls.enabled }}
            - {name: ETCDCTL_CACERT, value: /etc/etcd-j/tls/ca.crt}
            - {name: ETCDCTL_CERT, value: /etc/etcd-j/tls/tls.crt}
            - {name: ETCDCTL_KEY, value: /etc/etcd-j/tls/tls.key}
            {{- end }}
            {{- with include "etcd-j.env" $ | trim }}
            {{- . | nindent 12 }}
            {{- end }}
          volumeMounts:
            {{- include "etcd-j.mounts" $ | nindent 12 }}
            {{- if $.Values.tls.enabled }}
            - {name: tls, mountPath: /etc/etcd-j/tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
        {{- include "etcd-j.volumes" $ | nindent 8 }}
        {{- if $.Values.tls.enabled }}
        - {name: tls, secret: {secretName: {{ include "etcd-j.tlsSecret" $ | quote }}}}
        {{- end }}
{{- end }}
