apiVersion: v2
name: velero
description: Velero with a daily backup of the applications and their volumes to an S3 bucket. kubeadm-ha/docs/operate/volume-backups.md explains it.
version: 1.0.0
appVersion: v1.18.5
