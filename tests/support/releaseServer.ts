import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

/** A stand-in for dl.k8s.io on the loopback interface. The product asks it if KUBEADM_HA_RELEASES_URL is its {@link url}. */
export class ReleaseServer {
  /** The answer for each minor version, such as "1.37". `null` never answers, and the others get 404. */
  answers: Record<string, string | null> = {};
  /** The minor versions that it was asked for. */
  asked: string[] = [];

  private readonly server: Server = createServer((request, response) => {
    const minorVersion = /^\/stable-(.*)\.txt$/.exec(request.url ?? "")?.[1] ?? "";
    this.asked.push(minorVersion);
    const answer = this.answers[minorVersion];
    if (answer !== null) response.writeHead(answer === undefined ? 404 : 200).end(answer);
  });

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** It does not keep the process alive. */
  async start(): Promise<void> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    this.server.unref();
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}
