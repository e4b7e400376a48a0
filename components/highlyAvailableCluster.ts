// Users' programs import the stack file's cluster from this path, and by this name.
export { StackFileCluster as HighlyAvailableCluster } from "./stackFileCluster";
