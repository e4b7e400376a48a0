# The bucket, which must exist. Leave `url` empty for Amazon S3.
bucket: ""
region: us-east-1
url: ""
# The keys of the bucket, and the password that encrypts the volumes' files. The password cannot be changed after the first backup.
accessKeyId: ""
secretAccessKey: ""
password: ""

# When the backup begins, in UTC, and for how long it is kept.
schedule: "0 2 * * *"
keep: 720h
# All other namespaces are backed up.
excludedNamespaces: [kube-flannel, kube-node-lease, kube-public, kube-system, velero]

# The agent must run on each node with volumes. List the taints of these nodes here.
agentTolerations: []

image: docker.io/velero/velero:v1.18.5
pluginImage: docker.io/velero/velero-plugin-for-aws:v1.14.3
