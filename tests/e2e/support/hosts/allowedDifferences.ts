import type { Allowed } from "./hostDifferences";

/**
 * How a host may differ after `pulumi destroy` from its state before the first `pulumi up`. Any other difference fails the scenario.
 */
export const allowedDifferences: readonly Allowed[] = [
  {
    line: /file \/var\/log\/apt\/(eipp\.log\.xz|history\.log|term\.log) appeared/,
    why: "apt's history of installations and removals, which belongs to the administrator",
  },
  {
    line: /file \/var\/log\/(dpkg|alternatives)\.log appeared/,
    why: "the logs of dpkg and update-alternatives, likewise",
  },
  {
    line: /file \/etc\/(passwd|group|shadow|gshadow)- changed: .*/,
    why: "backups of these files by useradd and userdel; the files themselves have not changed",
  },
  {
    line: /file \/var\/cache\/apt\/(src)?pkgcache\.bin appeared/,
    why: "apt's cache, which every apt command creates",
  },
  {
    line: /file \/var\/(cache\/apt\/archives|lib\/apt\/lists)\/partial changed: d 700 root:root -> d 700 _apt:root/,
    why: "apt changes the owner to its download user at the first download",
  },
  {
    line: /file \/var\/lib\/apt\/lists\/(auxfiles|\S+_(InRelease|Packages)) appeared/,
    why: "apt's indexes, also of our package source; the next `apt-get update` removes those that are not needed any more",
  },
  {
    line: /file \/var\/cache\/ldconfig\/aux-cache appeared/,
    why: "ldconfig's cache, which every installation of a library creates",
  },
  {
    line: /file \/var\/lib\/ucf\/hashfile\.\d appeared/,
    why: "ucf's backups of its list, which has not changed; a library of keepalived uses ucf",
  },
  {
    line: /file \/run\/adduser appeared/,
    why: "adduser's lock, which is in memory until the next boot",
  },
  {
    line: /mount \/var\/lib\/kubelet changed: ext4 -> ext4 ext4/,
    why: "the kubelet bind-mounts its folder where mounts are not shared, which is only the case in containers",
  },
  {
    line: /unit network-(online|pre)\.target appeared/,
    why: "systemd keeps these targets active until the next boot",
  },
  {
    line: /sysctl net\.ipv4\.ip_forward changed: 0 -> 1/,
    why: "another program may need it now; the original value returns at the next boot (docs/operate/releasing.md#delete-a-cluster)",
  },
];
