name: Bug report
description: kubeadm-ha fails, or does something other than the manual says.
body:
  - type: markdown
    attributes:
      value: |
        Do not report a vulnerability here: `SECURITY.md` says how to report it privately.
        **Never attach Pulumi's state, a kubeconfig, a backup, a private key or your passphrase.**
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Name the command that you ran, and what you had changed in the stack file.
    validations:
      required: true
  - type: textarea
    id: output
    attributes:
      label: The command's output
      description: Include the whole error message, with its `fix:` line.
      render: text
  - type: textarea
    id: support
    attributes:
      label: The archive of `kubeadm-ha support`
      description: |
        Run `npx kubeadm-ha support --output fault.tar.gz` in your project, and attach the file here. The command changes nothing, and also works after a first run that has failed.
        It reads no keys, kubeconfigs or Secrets, but **the archive has your host names and addresses**, so look through it first.
        If you cannot create or share the archive, say so.
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: Give the output of `npx kubeadm-ha --version`, `pulumi version` and `node --version`, and name the hosts' operating system.
    validations:
      required: true
