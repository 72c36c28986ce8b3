# Three members with a disk each:  kubectl apply -f docker/kubernetes/cluster.yaml
# Clients reach them at http://etcd-j:2379 within the namespace. For TLS and users see the operator's guide.
apiVersion: v1
kind: Service
metadata:
  name: etcd-j
spec:
  selector: {app: etcd-j}
  ports: [{name: client, port: 2379}]
---
# Gives each member a name of its own. They need it before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: etcd-j-members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd-j}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
# The ports ask for no login or certificate. So only this namespace reaches the client port, and only members the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcd-j
spec:
  podSelector: {matchLabels: {app: etcd-j}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}]
      from: [{podSelector: {}}]
    - ports: [{port: 2380}]
      from: [{podSelector: {matchLabels: {app: etcd-j}}}]
---
# Whoever drains nodes takes one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd-j
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: etcd-j}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd-j
spec:
  serviceName: etcd-j-members
  replicas: 3
  # A new cluster needs them all at once.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd-j}}
  template:
    metadata:
      labels: {app: etcd-j}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "2379"}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: etcd-j}}
      terminationGracePeriodSeconds: 30
      containers:
        - name: etcd-j
          image: etcd-j
          imagePullPolicy: IfNotPresent
          command:
            - etcd-j
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd-j
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD_NAME).etcd-j-members:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).etcd-j-members:2380
            - --initial-cluster=etcd-j-0=http://etcd-j-0.etcd-j-members:2380,etcd-j-1=http://etcd-j-1.etcd-j-members:2380,etcd-j-2=http://etcd-j-2.etcd-j-members:2380
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 1Gi}
          # The JVM's heap is sized when it starts.
          resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
          startupProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe:
            httpGet: {path: /readyz, port: client}
            periodSeconds: 2
            timeoutSeconds: 15
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd-j}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
