import { task } from "./tasks";

const page = "operate/volume-backups.md";
const restore = /^velero restore create /;
const check = { ready: / rollout status /, query: / psql app / };

/** The procedures of docs/operate/volume-backups.md, which the scenario `volumes/backups` follows. */
export const volumeBackups = {
  install: task(page, "Install Velero", {
    commands: {
      folder: /^mkdir /,
      crds: /^velero install /,
      chart: /^helm package /,
      keyId: / bucket-key-id$/,
      key: / bucket-key$/,
      password: / backup-password$/,
      up: /^pulumi up/,
    },
    texts: { settings: /^config:\n/ },
  }),
  postgres: task(page, "Back up PostgreSQL", {
    commands: {
      namespace: /create namespace/,
      secret: /create secret/,
      label: /label secret/,
      apply: /^kubectl apply/,
      ready: check.ready,
      backup: /^velero backup create /,
    },
  }),
  choose: task(page, "Choose a backup that has the files", {
    commands: { list: / get podvolumebackups /, name: /^backup=/ },
  }),
  trial: task(page, "Try a backup in another namespace", {
    commands: { restore, ...check, remove: /delete namespace/ },
  }),
  deadNode: task(page, "After the death of a node", {
    commands: {
      declare: /out-of-service w1/,
      retain: /^kubectl patch pv/,
      remove: / delete statefulset/,
      restore,
      ...check,
      end: /out-of-service --end/,
    },
  }),
  allLost: task(page, "After the loss of all machines", { commands: { restore, ...check } }),
} as const;
