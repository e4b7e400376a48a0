all:
  vars:
    ansible_user: debian
    ansible_ssh_private_key_file: ~/.ssh/cluster
    ansible_become_password: !vault |
      $ANSIBLE_VAULT;1.1;AES256
      3031
  hosts:
    cp01: &controlPlane
      ansible_user: ops
      ansible_host: 203.0.113.1
      ip: 10.0.0.1
    cp02: { <<: *controlPlane, ansible_host: 203.0.113.2, ip: 10.0.0.2, etcd_member_name: etcd2 }
    cp03: { <<: *controlPlane, ansible_host: 203.0.113.3, ip: 10.0.0.3 }
    bastion: { ansible_host: jump.example.com, ansible_port: 2200 }
    nas:
  children:
    kube-master:
      hosts:
        cp[01:03]:
    etcd:
      children:
        kube-master:
    kube-node:
      hosts:
        cp03:
      children:
        gpu:
          vars: { ansible_user: cuda, ansible_port: 2222 }
          hosts:
            gpu-[a:b].example.com:
    calico-rr:
      hosts: {}
