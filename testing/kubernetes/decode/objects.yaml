# An object of each kind that the API server and the rest of testing/kubernetes/kubernetes do not create.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: texts}
  data: {lines: "a\n\tb\n\n", terminal: "\e[2J\u202e", bool: "y", octal: "0o17", float: "1e3", empty: "", wide: "日本😀"}
  binaryData: {bytes: /wA=, none: ""}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: a}, automountServiceAccountToken: false}
- {apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {password: tea}}
- {apiVersion: v1, kind: Event, metadata: {name: a}, involvedObject: {kind: Pod, namespace: default, name: a}, reason: Seen}
- {apiVersion: v1, kind: LimitRange, metadata: {name: a}, spec: {limits: [{type: Container, max: {cpu: 2}}]}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: a, namespace: kube-public}, spec: {hard: {pods: 10}}}
- apiVersion: v1
  kind: Node
  metadata: {name: a}
  spec: {podCIDR: 10.1.0.0/24}
  status: {capacity: {memory: 1Gi}, conditions: [{type: Ready, status: "True"}], images: [{sizeBytes: 5000000000}]}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: a}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: a, volumeHandle: a}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: a}
  spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Gi}}}
- apiVersion: v1
  kind: PodTemplate
  metadata: {name: a}
  template: &template
    metadata: {labels: {app: a}}
    spec: &pod
      securityContext: {runAsUser: 0, supplementalGroups: [0, 7]}
      volumes: [{name: a, emptyDir: {}}, {name: b, projected: {sources: [{secret: {name: a, optional: false}}]}}]
      containers:
      - name: a
        image: a
        args: [""]
        env: [{name: A, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]
        resources: {limits: {cpu: 500m}}
        livenessProbe: {httpGet: {port: web}}
        readinessProbe: {grpc: {port: 80}}
- {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: *pod}
- {apiVersion: v1, kind: ReplicationController, metadata: {name: a}, spec: {replicas: 0, template: *template}}
- {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: a}, spec: {selector: {matchLabels: {app: a}}, template: *template}}
- {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: a}, revision: 0, data: {spec: {ratio: 0.5}}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: a}
  spec: &job {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}
- {apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: "* * * * *", jobTemplate: {spec: *job}}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: a}
  spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: a}, spec: {controller: example.com/a}}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: a}
  spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: a}, spec: {podSelector: {}, ingress: [{}]}}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: a}, handler: a}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: a}, value: -5}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: a}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: a}, rules: [{apiGroups: [""], resources: [pods], verbs: ["*"]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: a}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: a}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: a}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: a}, subjects: [{kind: User, name: a}]}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: a}, provisioner: a}
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: a}, spec: {}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: a}, spec: {drivers: [{name: a, nodeID: a}]}}
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {name: a}, storageClassName: a, capacity: 1Ti}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: a}, spec: {attacher: a, nodeName: a, source: {persistentVolumeName: a}}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: {name: a}, driverName: a, parameters: {iops: "1"}}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: a}, spec: {config: [{opaque: {driver: a, parameters: {mode: 1}}}]}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: a}
  spec: &claim {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: a}, spec: {spec: *claim}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: a}
  spec: {driver: a, nodeName: a, pool: {name: a, generation: 0, resourceSliceCount: 1}, devices: [{name: a, attributes: {cores: {int: 0}}}]}
# The webhooks and the policy match no request.
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  metadata: {name: a}
  webhooks: &webhooks
  - name: a.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: {url: "https://127.0.0.1:27482"}
    rules: &rules [{apiGroups: [none.example.com], apiVersions: [v1], operations: [CREATE], resources: [none]}]
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: a}, webhooks: *webhooks}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: a}
  spec: {matchConstraints: {resourceRules: *rules}, validations: [{expression: "true"}]}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: a}, spec: {policyName: a, validationActions: [Warn]}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.com}
  spec:
    group: example.com
    scope: Cluster
    names: {kind: Widget, plural: widgets}
    versions: &versions
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: safes.example.com}
  spec: {group: example.com, scope: Cluster, names: {kind: Safe, plural: safes}, versions: *versions}
- apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  metadata: {name: a}
  spec:
    signerName: example.com/a
    usages: [client auth]
    request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0bGNBTWhBSUE2S3Y1MG45bXUrMDdRS0xXdQppaXlVNHhSNy9tcUcvRlFqVER5WFB0NWdvQUF3QlFZREsyVndBMEVBdzJ3bG05dkNWMFZPbTMrSDNTdThNTExOClhCN29tN2tybVorWVZCQnA0YkJ6Z3N2T0MwQ1l6SlRwL1o3My9JZUlPMjNKUllVWExKR1hzL2RPa2tnS0NBPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
---
{apiVersion: example.com/v1, kind: Safe, metadata: {name: a}}
---
apiVersion: example.com/v1
kind: Widget
metadata: {name: a}
spec: {größe: [0.1, 1.5, 0.10000000149011612, -1, 9007199254740993, null, true, "", {}, []], text: "日本\e"}
