# Rules for Prometheus. They need the metrics of Velero's server (port 8085 of its pod), and the last rule those of kube-state-metrics.
groups:
  - name: velero
    rules:
      - alert: VolumeBackupFailed
        expr: velero_backup_last_status{schedule="daily"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last backup has failed, or lacks a part. Run `velero backup get`.
      - alert: VolumeBackupLate
        expr: absent(time() - velero_backup_last_successful_timestamp{schedule="daily"} < 26 * 3600)
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: No backup has been completed for 26 hours, or Velero does not answer.
      # Velero leaves out the volumes of a pod that does not run, and still calls the backup Completed.
      - alert: VolumeBackupSkipped
        expr: increase(velero_backup_warning_total{schedule="daily"}[24h]) > 0
        labels: { severity: warning }
        annotations:
          summary: The last backup has warnings, so it may have skipped a volume. Run `velero backup describe --details`.
      # It does not even warn of a claim without a pod, or of a pod that is Terminating on a dead node.
      - alert: VolumeBackupSkipped
        expr: |
          kube_persistentvolumeclaim_status_phase{phase="Bound"} == 1
          unless on (namespace, persistentvolumeclaim)
          (kube_pod_spec_volumes_persistentvolumeclaims_info and on (namespace, pod) kube_pod_status_ready{condition="true"} == 1)
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: No Ready pod has the claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }}, so backups may skip its data.
