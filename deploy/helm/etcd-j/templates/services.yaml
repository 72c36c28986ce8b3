apiVersion: v1
kind: Service
metadata:
  name: {{ include "etcd-j.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
spec:
  selector: {{- include "etcd-j.selector" . | nindent 4 }}
  ports:
    - {name: client, port: {{ .Values.ports.client }}, targetPort: client}
---
# Gives each pod a name. The members need these names before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "etcd-j.name" . }}-members
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "etcd-j.selector" . | nindent 4 }}
  ports:
    - {name: client, port: {{ .Values.ports.client }}}
    - {name: peer, port: {{ .Values.ports.peer }}}
    - {name: metrics, port: {{ .Values.ports.metrics }}}
