# PostgreSQL as a single pod, which Velero backs up as a dump: kubeadm-ha/docs/operate/volume-backups.md. It needs the namespace `shop`,
# and there the Secret `postgres` with the key `password` and the label `app=postgres`. It meets the rules of the hardened profile.
apiVersion: v1
kind: Service
metadata: { name: postgres, namespace: shop, labels: { app: postgres } }
spec:
  selector: { app: postgres }
  ports: [{ port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: postgres, namespace: shop, labels: { app: postgres } }
spec:
  serviceName: postgres
  selector: { matchLabels: { app: postgres } }
  template:
    metadata:
      labels: { app: postgres }
      annotations:
        # The files of a running database are no backup. Velero gets the dump instead, and fails if the dump fails.
        backup.velero.io/backup-volumes-excludes: data,socket
        pre.hook.backup.velero.io/container: postgres
        pre.hook.backup.velero.io/timeout: 1h
        pre.hook.backup.velero.io/command: '["sh", "-ec", "pg_dump --format=custom --file=/dump/new app; mv /dump/new /dump/app.dump"]'
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # On an empty volume, this creates the database, from the dump if a restore has brought one. The server never sees half a database.
        - name: create
          image: &image docker.io/library/postgres:17
          command:
            - sh
            - -ec
            - |
              if [ -d /data/postgres ]; then exit; fi
              export PGDATA=/data/new
              rm -rf $PGDATA
              initdb --encoding=UTF8 --pwfile=/password/password --auth-local=trust --auth-host=scram-sha-256
              echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf
              pg_ctl start --options='-c listen_addresses='
              createdb app
              if [ -f /dump/app.dump ]; then pg_restore --exit-on-error --no-owner --no-acl --dbname=app /dump/app.dump; fi
              pg_ctl stop --timeout=3600
              mv $PGDATA /data/postgres
          securityContext:
            &restricted { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: &mounts
            - { name: data, mountPath: /data }
            - { name: dump, mountPath: /dump }
            - { name: socket, mountPath: /var/run/postgresql }
            - { name: password, mountPath: /password }
      containers:
        - name: postgres
          image: *image
          command: [postgres, -D, /data/postgres, -c, "listen_addresses=*"]
          readinessProbe: { exec: { command: [pg_isready] }, periodSeconds: 2, timeoutSeconds: 5 }
          # Without this, the server would wait for its clients to leave.
          lifecycle:
            {
              preStop:
                { exec: { command: [pg_ctl, stop, --mode=fast, --no-wait, -D, /data/postgres] } },
            }
          securityContext: *restricted
          volumeMounts: *mounts
      volumes:
        - { name: socket, emptyDir: {} }
        - { name: password, secret: { secretName: postgres } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
    - metadata: { name: dump }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
