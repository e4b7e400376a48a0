# Takes a Node, and gives its kubelet's version if that looks like v1.36.4. A kubelet can store any text there. For such a text, it gives
# NO_VERSION of nodes.sh.
def node_version: .status.nodeInfo.kubeletVersion // ""
  | if test("\\Av[0-9](\\.(0|[1-9][0-9]{0,3})){2}([-+][0-9A-Za-z.+_-]{1,64})?\\z") then . else "none" end;
