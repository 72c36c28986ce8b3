apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "etcd-j.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
  annotations:
    etcd-j/peer-url: {{ include "etcd-j.peerUrl" . | quote }}
    etcd-j/pod-checksum: {{ include "etcd-j.podChecksum" . | quote }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "etcd-j.name" . }}-members
  # A new cluster forms only when all its members run.
  podManagementPolicy: Parallel
  updateStrategy: {{- include "etcd-j.updateStrategy" . | nindent 4 }}
  selector:
    matchLabels: {{- include "etcd-j.selector" . | nindent 6 }}
  template: {{- include "etcd-j.memberPod" . | nindent 4 }}
  # The claims outlive their pods and the release, so that no mistake in `replicas` deletes data.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.storage.size }}}}
