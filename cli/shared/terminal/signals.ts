/** The signals with which a user or a terminal ends a command. */
export const endingSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
