{{- $backupKey := and .Values.backup.url .Values.backup.encryptionKeySecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "etcd-j.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "etcd-j.labels" . | nindent 4 }}
  annotations:
    etcd-j/peer-url: {{ include "etcd-j.peerUrl" . | quote }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "etcd-j.name" . }}-members
  # A new cluster forms only when all its members run.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "etcd-j.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "etcd-j.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "etcd-j.name" . }}
      # A Service whose name starts with "etcd" would add variables that look like flags.
      enableServiceLinks: false
      # A surplus member keeps voting until it is removed, for at most 45 s.
      terminationGracePeriodSeconds: 60
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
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
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.spread.zones "required") }}
          labelSelector:
            matchLabels: {{- include "etcd-j.selector" . | nindent 14 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "etcd-j.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "etcd-j.selector" . | nindent 20 }}
          {{- end }}
      containers:
        - name: etcd-j
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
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
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if and .Values.backup.url .Values.backup.s3.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote .Values.backup.s3.credentialsSecret }}}
          {{- end }}
          ports:
            - {name: client, containerPort: {{ .Values.ports.client }}}
            - {name: peer, containerPort: {{ .Values.ports.peer }}}
            - {name: metrics, containerPort: {{ .Values.ports.metrics }}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd-j}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/etcd-j/tls, readOnly: true}
            {{- end }}
            {{- if .Values.auth.enabled }}
            - {name: auth, mountPath: /etc/etcd-j/auth, readOnly: true}
            - {name: passwords, mountPath: /etc/etcd-j/passwords, readOnly: true}
            {{- end }}
            {{- if $backupKey }}
            - {name: backup-key, mountPath: /etc/etcd-j/backup, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if .Values.tls.enabled }}
        - {name: tls, secret: {secretName: {{ include "etcd-j.tlsSecret" . | quote }}}}
        {{- end }}
        {{- if .Values.auth.enabled }}
        - {name: auth, configMap: {name: {{ include "etcd-j.name" . }}-auth}}
        - {name: passwords, secret: {secretName: {{ quote .Values.auth.existingSecret }}}}
        {{- end }}
        {{- if $backupKey }}
        - {name: backup-key, secret: {secretName: {{ quote $backupKey }}}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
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
