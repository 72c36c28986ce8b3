# A patch for kubeadm's etcd pod. Set the image, and give kubeadm this file's folder as --patches.
# The tag must be a version, because `kubeadm upgrade` compares it with etcd's.
spec:
  # Root owns the data and the keys.
  securityContext:
    runAsUser: 0
    runAsGroup: 0
  containers:
    - name: etcd
      image: IMAGE
