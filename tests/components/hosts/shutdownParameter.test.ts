import { shutdownParameter } from "../../../components/render/hosts/preparation";

const byPriority = (...seconds: number[]) => ({
  shutdownGracePeriodByPodPriority: seconds.map((shutdownGracePeriodSeconds, priority) => ({
    priority,
    shutdownGracePeriodSeconds,
  })),
});

it.each([
  [{ shutdownGracePeriod: "2m30s", shutdownGracePeriodCriticalPods: "10s" }, "150"],
  [{ shutdownGracePeriod: "1500ms" }, "2"],
  [{ shutdownGracePeriod: "0s", ...byPriority(60, 20, 10) }, "90"],
])("%j delays a shutdown by %s seconds", (kubelet, seconds) => {
  expect(shutdownParameter(kubelet)).toEqual({ SHUTDOWN_SECONDS: seconds });
});

it.each([{}, { shutdownGracePeriod: "0s" }, byPriority()])("%j gives no parameter", (kubelet) => {
  expect(shutdownParameter(kubelet)).toStrictEqual({});
});
