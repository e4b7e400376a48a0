import { PodHistory, type Pod } from "../e2e/support/applications/podHistory";

function pod(name: string, node: string, isReady = true, more: object = {}): Pod {
  return {
    metadata: { name, uid: name, resourceVersion: "1", labels: { app: "shop" }, ...more },
    spec: { nodeName: node },
    status: { conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
  };
}

it("an application that starts has had no outage", () => {
  const history = new PodHistory();
  history.replace([pod("a", "w1", false)], 1);
  history.record(pod("a", "w1"), false, 2);
  expect([history.outages(), history.fewestReady("shop", 2)]).toEqual([[], 1]);
});

it("a pod that is ending is not Ready, and has ended once", () => {
  const history = new PodHistory();
  history.replace([pod("a", "w1"), pod("b", "w2")], 1);
  history.record(pod("a", "w1", true, { deletionTimestamp: "now" }), false, 2);
  history.record(pod("b", "w2", false), false, 3);
  history.record(pod("a", "w1"), true, 4);
  history.record(pod("b", "w2"), false, 5);
  expect(history.outages()).toEqual([{ application: "shop", from: 3, until: 5 }]);
  expect(history.ended).toEqual([{ at: 2, application: "shop", uid: "a" }]);
  expect([1, 5].map((since) => history.fewestReady("shop", since))).toEqual([0, 1]);
  expect(history.outages(4)).toEqual([]);
});

it("a list that has other pods shows no outage between the old and the new ones", () => {
  const history = new PodHistory();
  history.replace([pod("a", "w1")], 1);
  history.replace([pod("b", "w2")], 2);
  expect([history.outages(), history.readyPods("shop")]).toEqual([[], ["w2"]]);
  expect([history.has([pod("b", "w2")]), history.has([pod("a", "w1")])]).toEqual([true, false]);
});
