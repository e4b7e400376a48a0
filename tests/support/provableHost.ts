import type { Sandbox } from "./sandbox";

/**
 * Gives a host of a fake cluster what the proofs of nodes and clusters use besides kubectl: the sandbox image, a pod network whose pods
 * have an MTU of 1450, and a DNS that knows every name.
 */
export function makeProvable(host: Sandbox): void {
  host.write("/etc/containerd/config.toml", 'sandbox_image = "registry/pause:3.10.2"\n');
  host.write("/etc/cni/net.d/10-flannel.conflist", "");
  host.stub("host", 'echo "$5 has address 10.96.0.1"');
  host.stub("ping");
  host.stub("nsenter", 'exec "${@:4}"');
  host.stub(
    "ip",
    `case $* in
      '-json route get '*) echo '[{"dev":"eth0"}]' ;;
      '-json link show eth0') echo '[{"mtu":1450}]' ;;
      *) PATH=/usr/sbin:/usr/bin exec ip "$@" ;;
    esac`,
  );
}
