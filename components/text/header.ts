/** The first line of a generated configuration file. Scripts recognize such a file by its first three words (`is_ours`). */
export const header = "# Written by kubeadm-ha. Do not edit: a later run may overwrite this file.";
