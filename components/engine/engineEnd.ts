/**
 * Calls `act` when the connection to Pulumi's engine ends. The process of an inline program outlives a failed run, and gets no other
 * sign that the run is over.
 *
 * @param engine the result of `pulumi.runtime.getEngine()`. That it is a gRPC client with a channel is no public part of the SDK.
 */
export function whenEngineEnds(engine: object, act: () => void): void {
  const client = engine as { getChannel(): { getConnectivityState(connects: boolean): number } };
  // gRPC's states TRANSIENT_FAILURE and SHUTDOWN.
  const closedStates = [3, 4];
  const timer = setInterval(() => {
    // `true` makes an idle channel connect, and so find out that the engine is gone.
    if (!closedStates.includes(client.getChannel().getConnectivityState(true))) return;
    clearInterval(timer);
    act();
  }, 500).unref();
}
