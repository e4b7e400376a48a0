import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

const marker = "/var/lib/kubeadm-ha/stood-down";

/** Prints `SERVICE STATE` for each service that the host stops when it stands down. */
const serviceStates = `for file in /usr/local/lib/systemd/system/*.service.d/kubeadm-ha-roster.conf; do
  unit=$(basename "\${file%.d/*}"); echo "$unit $(systemctl is-active "$unit")"
done`;

async function expectServices(suite: Suite, host: string, state: string): Promise<void> {
  const lines = (await suite.outputOf(host, serviceStates)).split("\n");
  for (const line of lines) expect(line).toMatch(new RegExp(`^[a-z]+\\.service (${state})$`));
}

/** Waits until the host has stood down: its services are stopped, it has no virtual IP, and neither etcd nor the API listens. */
export async function expectStoodDown(suite: Suite, host: string): Promise<void> {
  await eventually(60, async () => {
    expect(await suite.outputOf(host, `head -n 1 ${marker}`)).toMatch(/^(removed|restored)$/);
    await expectServices(suite, host, "inactive|failed");
    const listeners = "ss -Hltn '( sport = :6443 or sport = :2379 or sport = :10250 )'";
    expect(await suite.outputOf(host, listeners)).toBe("");
    const addresses = await suite.outputOf(host, "ip -4 -oneline address show");
    expect(addresses).not.toMatch(/ 198\.18\.\d+\.\d+\/32 /);
  });
}

/** Expects that the host has not stood down, that its services run, and that it goes on checking the roster. */
export async function expectServing(suite: Suite, host: string): Promise<void> {
  await eventually(60, () => expectServices(suite, host, "active"));
  expect(await suite.outputOf(host, `cat ${marker} 2>/dev/null || true`)).toBe("");
  expect(await suite.outputOf(host, "systemctl is-active kubeadm-ha-roster.timer")).toBe("active");
}
